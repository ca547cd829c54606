# A CloudResource is a request to the installation's cloud provider; see docs/reference/cloud-protocol.md. A test checks this
# schema against the Go types in api/ankka/v1alpha1.
#
# The schema rejects only malformed requests. The provider validates the kind and parameters, so that project members
# can read the reason for a rejection in the status.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: cloudresources.ankka.thinkmorestupidless.com
  labels:
    app.kubernetes.io/part-of: radial
    app.kubernetes.io/managed-by: ankka
spec:
  group: ankka.thinkmorestupidless.com
  names:
    kind: CloudResource
    listKind: CloudResourceList
    plural: cloudresources
    singular: cloudresource
    shortNames: [cres]
    categories: [ankka]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Kind, type: string, jsonPath: .spec.kind}
        - {name: Provider, type: string, jsonPath: .spec.provider}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Detail, type: string, priority: 1, jsonPath: .status.detail}
      schema:
        openAPIV3Schema:
          description: >-
            CloudResource requests one resource from the installation's cloud provider. The requester writes the spec
            and the provider the status. It is deleted with its owner, which deletes nothing in the cloud.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: "self.metadata.name.contains('.') == (!has(self.spec.subject.service) || self.spec.subject.service == '')"
              message: >-
                a service's request must be named <service>-<suffix>, without a dot, and a project's request (no
                subject.service) <project>.<suffix>
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              description: The requested resource.
              type: object
              required: [provider, kind, subject]
              x-kubernetes-validations:
                - rule: "self.kind == 'bucket-credential' || !has(self.credentialGeneration) || self.credentialGeneration == 0"
                  message: credentialGeneration is only allowed for kind bucket-credential
                  fieldPath: .credentialGeneration
                - rule: "self.kind != 'bucket-credential' || has(self.credentialGeneration) && self.credentialGeneration >= 1"
                  message: kind bucket-credential needs a credentialGeneration of at least 1
                - rule: >-
                    !has(oldSelf.credentialGeneration) ||
                    has(self.credentialGeneration) && self.credentialGeneration >= oldSelf.credentialGeneration
                  message: credentialGeneration cannot decrease
              properties:
                provider:
                  description: The installation's cloud provider. A provider ignores requests for other providers.
                  type: string
                  minLength: 1
                  maxLength: 63
                kind:
                  description: >-
                    One of identity, secret-access, secret-sync, bucket, bucket-credential and wrapping-key. A provider
                    reports Failed for a kind that it does not implement.
                  type: string
                  minLength: 1
                  maxLength: 63
                  x-kubernetes-validations:
                    - {rule: self == oldSelf, message: kind is immutable}
                subject:
                  description: The service that the resource is for, or the project if service is empty.
                  type: object
                  required: [project]
                  x-kubernetes-validations:
                    - {rule: self == oldSelf, message: subject is immutable}
                  properties:
                    project: {type: string, minLength: 1, maxLength: 63, description: The project whose namespace contains the request.}
                    service: {type: string, maxLength: 63, description: 'The service, workload or Recipe that owns the request.'}
                credentialGeneration:
                  description: Raise it to request a new credential. Only for kind bucket-credential; starts at 1.
                  type: integer
                  format: int64
                  minimum: 0
                parameters:
                  description: String parameters. Each kind has a fixed set of keys.
                  type: object
                  nullable: true
                  maxProperties: 64
                  additionalProperties: {type: string, maxLength: 65536}
            status:
              description: The provider's response. It applies to the current spec only if observedGeneration equals the generation.
              type: object
              properties:
                observedGeneration:
                  description: The metadata.generation that the status describes. Absent until a provider has read the request.
                  type: integer
                  format: int64
                  minimum: 0
                phase:
                  description: >-
                    Waiting while the provider is working, Ready once the outputs are set, Recovered if it is ready and
                    the resource already existed, or Failed if the request cannot be fulfilled.
                  type: string
                  enum: [Waiting, Ready, Recovered, Failed]
                detail:
                  description: >-
                    The provider's message for project members. It never contains a secret. Readers must truncate and
                    sanitize it.
                  type: string
                recovered: {type: boolean, description: Whether the resource existed before the request.}
                account: {type: string, description: The account in which the resource was created. It is never moved.}
                location: {type: string, description: The installation's location when the resource was created.}
                providerVersion: {type: string, description: 'Name and version of the provider, such as radial-provider-gcp 0.1.0.'}
                credentialGeneration:
                  description: The generation whose credential is in the Secret.
                  type: integer
                  format: int64
                  minimum: 0
                credentialReportedAt:
                  description: When the credential was reported. The previous credential's grace period starts then.
                  type: string
                  format: date-time
                outputs:
                  description: String results, none of them secret. Each kind has a fixed set of keys.
                  type: object
                  maxProperties: 64
                  additionalProperties: {type: string, maxLength: 65536}
                reportedAt:
                  description: When phase or detail last changed.
                  type: string
                  format: date-time
                checkedAt:
                  description: When the provider last checked the resource.
                  type: string
                  format: date-time
                credentials:
                  description: >-
                    The provider's journal of unrevoked credentials. It contains ids, never keys.
                  type: array
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    type: object
                    required: [id, state, since]
                    properties:
                      id: {type: string, minLength: 1, maxLength: 512, description: The credential's id in the cloud. It grants no access.}
                      generation:
                        type: integer
                        format: int64
                        minimum: 0
                        description: The credentialGeneration that it was issued for, or 0 if it belongs to an older request.
                      state:
                        description: >-
                          Offered if it may be in the Secret, InPlace if it is, Retiring if it was replaced and will be
                          revoked after the grace period, or Unused if it never reached a Secret and will be revoked
                          immediately.
                        type: string
                        enum: [Offered, InPlace, Retiring, Unused]
                      since: {type: string, format: date-time, description: When it entered this state. The grace period starts then.}
