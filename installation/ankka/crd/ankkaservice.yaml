# An AnkkaService describes a project's service to the operator.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: ankkaservices.ankka.thinkmorestupidless.com
  labels:
    app.kubernetes.io/part-of: radial
    app.kubernetes.io/managed-by: ankka
spec:
  group: ankka.thinkmorestupidless.com
  names:
    kind: AnkkaService
    listKind: AnkkaServiceList
    plural: ankkaservices
    singular: ankkaservice
    shortNames: [asvc]
    categories: [ankka]
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Status, type: string, jsonPath: .status.lifecycle}
        - {name: Ready, type: integer, jsonPath: .status.readyInstances}
        - {name: Desired, type: integer, jsonPath: .status.desiredInstances}
        - {name: Gen, type: integer, jsonPath: .spec.generation}
        - {name: Image, type: string, jsonPath: .spec.image}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Detail, type: string, priority: 1, jsonPath: .status.detail}
      schema:
        openAPIV3Schema:
          description: AnkkaService is a service of a project. The control plane applies the spec, and the operator runs it.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - {rule: self.metadata.name == self.spec.serviceName, message: metadata.name must equal spec.serviceName}
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [projectId, serviceName, generation, image]
              x-kubernetes-validations:
                - rule: >-
                    !has(oldSelf.storageCredentialGeneration) ||
                    has(self.storageCredentialGeneration) && self.storageCredentialGeneration >= oldSelf.storageCredentialGeneration
                  message: storageCredentialGeneration cannot decrease; raise it to get a new credential
                - rule: >-
                    !has(self.exposeObjectStorage) || !self.exposeObjectStorage ||
                    has(self.provisionObjectStorage) && self.provisionObjectStorage
                  message: exposeObjectStorage needs provisionObjectStorage
              properties:
                projectId:
                  type: string
                  maxLength: 57
                  pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
                  x-kubernetes-validations:
                    - {rule: self == oldSelf, message: projectId is immutable}
                serviceName:
                  type: string
                  maxLength: 63
                  pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
                generation:
                  description: The control plane's revision of the descriptor.
                  type: integer
                  format: int64
                  minimum: 0
                image: {type: string, minLength: 1, maxLength: 1024}
                paused: {type: boolean, description: Scales the service to zero instances.}
                restarts: {type: integer, format: int64, minimum: 0, description: Raised to replace the instances.}
                env:
                  description: The container's environment variables, excluding those that the platform sets.
                  type: array
                  nullable: true
                  maxItems: 512
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    x-kubernetes-validations:
                      - rule: "has(self.secretName) == has(self.secretKey) && !(has(self.secretName) && has(self.value))"
                        message: a variable must have either a value or both secretName and secretKey
                    properties:
                      name: {type: string, minLength: 1, maxLength: 256}
                      value: {type: string, maxLength: 65536}
                      secretName: {type: string, minLength: 1, maxLength: 253}
                      secretKey: {type: string, minLength: 1, maxLength: 253}
                labels:
                  type: object
                  nullable: true
                  maxProperties: 64
                  additionalProperties: {type: string, maxLength: 63}
                annotations:
                  type: object
                  nullable: true
                  maxProperties: 64
                  additionalProperties: {type: string, maxLength: 65536}
                http: {type: boolean, description: Instances serve HTTP on port.}
                port: {type: integer, format: int32, minimum: 1, maximum: 65535}
                database: {type: string, maxLength: 63, description: 'How the service stores its data; "none" or absent for no database.'}
                provisionObjectStorage: {type: boolean, description: Requests a dedicated bucket for the service.}
                exposeObjectStorage: {type: boolean, description: Allows browsers to access the bucket from objectStorageOrigins.}
                objectStorageOrigins:
                  type: array
                  nullable: true
                  maxItems: 64
                  x-kubernetes-list-type: set
                  items: {type: string, minLength: 1, maxLength: 512}
                objectStorageVersioning: {type: boolean, description: Keeps replaced and removed objects as versions.}
                objectStorageSoftDeleteDays: {type: integer, format: int64, minimum: 0, maximum: 36500}
                objectStorageVersionAgeDays: {type: integer, format: int64, minimum: 1, maximum: 36500}
                storageCredentialGeneration:
                  description: >-
                    Raise it to get a new storage credential; absent means 1. The control plane never changes this
                    field.
                  type: integer
                  format: int64
                  minimum: 1
                resources:
                  type: object
                  nullable: true
                  properties:
                    cpu: {type: string, maxLength: 32, pattern: '^[0-9]+(\.[0-9]+)?m?$'}
                    memory: {type: string, maxLength: 32, pattern: '^[0-9]+(\.[0-9]+)?([kMGT]|[KMGT]i)?$'}
                    autoscaling:
                      type: object
                      nullable: true
                      x-kubernetes-validations:
                        - rule: "!has(self.maxInstances) || self.maxInstances >= (has(self.minInstances) ? self.minInstances : 1)"
                          message: maxInstances must be at least minInstances
                      properties:
                        minInstances: {type: integer, format: int32, minimum: 1, maximum: 10000}
                        maxInstances: {type: integer, format: int32, minimum: 1, maximum: 10000}
            status:
              description: The observed state, written by the operator.
              type: object
              properties:
                generation: {type: integer, format: int64}
                observedGeneration: {type: integer, format: int64}
                lifecycle:
                  type: string
                  enum: [NotDeployed, UpdateInProgress, Ready, PartiallyReady, Unavailable, Paused, Failed]
                detail: {type: string, maxLength: 4096}
                lastTransitionTime: {type: string, format: date-time}
                readyInstances: {type: integer, format: int32}
                desiredInstances: {type: integer, format: int32}
                identity:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                    identity: {type: string}
                objectStorage:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Provisioned, Recovered, Supplied, Failed]}
                    detail: {type: string, maxLength: 4096}
                    bucket: {type: string}
                    endpoint: {type: string}
                    region: {type: string}
                    location: {type: string}
                    recovered: {type: boolean}
                storageCredential:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                    secretName: {type: string}
                    generation: {type: integer, format: int64, description: The generation of the credential in the Secret.}
                    reportedAt: {type: string, format: date-time}
                secretAccess:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
                projectSecrets:
                  type: object
                  properties:
                    phase: {type: string, enum: [Waiting, Ready, Recovered, Failed]}
                    detail: {type: string, maxLength: 4096}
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
