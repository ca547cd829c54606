# An AnkkaProject describes a project to the operator. The cloud account is set per installation, not here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ankkaprojects.ankka.thinkmorestupidless.com
  labels:
    app.kubernetes.io/part-of: radial
    app.kubernetes.io/managed-by: ankka
spec:
  group: ankka.thinkmorestupidless.com
  names:
    kind: AnkkaProject
    listKind: AnkkaProjectList
    plural: ankkaprojects
    singular: ankkaproject
    shortNames: [aproj]
    categories: [ankka]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Organization, type: string, jsonPath: .spec.organization}
        - {name: Status, type: string, jsonPath: .status.lifecycle}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Detail, type: string, priority: 1, jsonPath: .status.detail}
      schema:
        openAPIV3Schema:
          description: AnkkaProject is a project. The control plane applies the spec, and the operator requests its cloud resources.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - {rule: self.metadata.name == self.spec.projectId, message: metadata.name must equal spec.projectId}
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [projectId]
              x-kubernetes-validations:
                - rule: >-
                    !has(oldSelf.backupCredentialGeneration) ||
                    has(self.backupCredentialGeneration) && self.backupCredentialGeneration >= oldSelf.backupCredentialGeneration
                  message: backupCredentialGeneration cannot decrease; raise it to get a new credential
              properties:
                projectId:
                  type: string
                  maxLength: 57
                  pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
                  x-kubernetes-validations:
                    - rule: "!(self in ['platform', 'local', 'cloud-provider'])"
                      message: the id is reserved for the platform; choose another
                organization: {type: string, maxLength: 63}
                displayName: {type: string, maxLength: 256}
                secrets:
                  description: The project's secrets, without their values.
                  type: array
                  nullable: true
                  maxItems: 256
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
                        x-kubernetes-validations:
                          - rule: "!self.endsWith('-storage') && !self.endsWith('-cloud-secret')"
                            message: names that end in -storage or -cloud-secret are reserved for the platform
                      entries:
                        type: array
                        nullable: true
                        maxItems: 256
                        x-kubernetes-list-type: set
                        items: {type: string, minLength: 1, maxLength: 253}
                      entryGeneration: {type: integer, format: int64, minimum: 0}
                backups: {type: boolean, description: The project has a database to back up.}
                backupCredentialGeneration:
                  description: Raised to get a new credential for the backup bucket; absent means 1.
                  type: integer
                  format: int64
                  minimum: 1
                keyring: {type: boolean, description: The project has a keyring.}
            status:
              description: The observed state, written by the operator.
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                lifecycle: {type: string, enum: [UpdateInProgress, Ready, Failed]}
                detail: {type: string, maxLength: 4096}
                lastTransitionTime: {type: string, format: date-time}
                identity:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                    identity: {type: string}
                secrets:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: {type: string}
                      phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                      detail: {type: string, maxLength: 4096}
                      secretName: {type: string}
                      entryGeneration: {type: integer, format: int64}
                backups:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Provisioned, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                    bucket: {type: string}
                    endpoint: {type: string}
                    region: {type: string}
                    secretName: {type: string}
                    credentialGeneration: {type: integer, format: int64}
                    recovered: {type: boolean}
                keyring:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                    key: {type: string}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      observedGeneration: {type: integer, format: int64, minimum: 0}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, maxLength: 1024, minLength: 1}
                      message: {type: string, maxLength: 32768}
