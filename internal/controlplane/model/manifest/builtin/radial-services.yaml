# Organizations, projects and services for installations that host services; see docs/services/run-a-service.md.
# An organization is scoped to the plane. A project and its services are in resource group ankka-<project>.
namespace: Radial.Services
types:
  organizations:
    description: A team of members and owners. Every project belongs to an organization.
    capabilities: [ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema:
          type: object
          properties:
            displayName: {type: string, maxLength: 256}
            members:
              type: array
              maxItems: 1000
              description: The members of the organization. At least one must be an owner.
              items:
                type: object
                properties:
                  principal:
                    type: object
                    properties:
                      kind: {type: string, enum: [user, group, serviceAccount]}
                      name:
                        type: string
                        minLength: 1
                        maxLength: 512
                        description: 'The name of a user or a group, or namespace/name of a ServiceAccount.'
                    required: [kind, name]
                  role: {type: string, enum: [owner, member]}
                required: [principal, role]
          required: [members]

  projects:
    description: A group of services with its own namespace and secrets. It uses the installation's cloud account and location.
    capabilities: [ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema:
          type: object
          properties:
            organization: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$'}
            displayName: {type: string, maxLength: 256}
            secrets:
              type: array
              maxItems: 256
              description: The project's secrets, keyed by name. Values are never included.
              items:
                type: object
                properties:
                  name: {type: string, minLength: 1, maxLength: 63}
                  entries: {type: array, maxItems: 256, items: {type: string, minLength: 1, maxLength: 253}}
                  entryGeneration: {type: integer, minimum: 0, description: Incremented whenever a value changes.}
                required: [name]
            backups: {type: boolean, description: Whether the project has a database to back up.}
            keyring: {type: boolean, description: Whether the project has a keyring.}
            namespace: {type: string, readOnly: true}
            observed: {type: object, readOnly: true, description: The status that the operator reports.}
          required: [organization]

  services:
    description: A service that the operator runs in its project's namespace.
    capabilities: [ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema:
          type: object
          properties:
            image: {type: string, minLength: 1, maxLength: 1024}
            env:
              type: array
              maxItems: 512
              items:
                type: object
                properties:
                  name: {type: string, minLength: 1, maxLength: 256}
                  value: {type: string, maxLength: 65536}
                  secretKeyRef:
                    type: object
                    properties:
                      name: {type: string, minLength: 1, maxLength: 253}
                      key: {type: string, minLength: 1, maxLength: 253}
                    required: [name, key]
                required: [name]
            labels: {type: object, additionalProperties: {type: string, maxLength: 63}}
            annotations: {type: object, additionalProperties: {type: string, maxLength: 65536}}
            http: {type: boolean, description: Whether instances serve HTTP on the port.}
            port: {type: integer, minimum: 1, maximum: 65535}
            database: {type: string, maxLength: 63}
            provisionObjectStorage: {type: boolean, description: Requests a dedicated bucket for the service.}
            exposeObjectStorage: {type: boolean, description: Allows browser access to the bucket from objectStorageOrigins.}
            objectStorageOrigins: {type: array, maxItems: 64, items: {type: string, minLength: 1, maxLength: 512}}
            objectStorageVersioning: {type: boolean}
            objectStorageSoftDeleteDays: {type: integer, minimum: 0, maximum: 36500}
            objectStorageVersionAgeDays: {type: integer, minimum: 1, maximum: 36500}
            instances:
              type: object
              description: The size and number of instances.
              properties:
                cpu: {type: string, maxLength: 32}
                memory: {type: string, maxLength: 32}
                autoscaling:
                  type: object
                  properties:
                    minInstances: {type: integer, minimum: 1, maximum: 10000}
                    maxInstances: {type: integer, minimum: 1, maximum: 10000}
            paused: {type: boolean, description: Scales the service to zero instances.}
            restarts: {type: integer, minimum: 0, description: Increment this to replace the instances.}
            generation: {type: integer, readOnly: true, description: Incremented whenever the desired state changes.}
            observed: {type: object, readOnly: true, description: The status that the operator reports.}
          required: [image]

  buckets:
    description: The bucket of a service or of a project's backups. It is derived from the operator's status.
    capabilities: [SynchronousProvisioning, ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema:
          type: object
          properties:
            purpose: {type: string}
            phase: {type: string}
            detail: {type: string}
            bucket: {type: string}
            endpoint: {type: string}
            region: {type: string}
            location: {type: string}
            recovered: {type: boolean}
            credential: {type: string, description: The name of the credential for the bucket.}

  credentials:
    description: The credential for a service or backup bucket, without its values. It is derived from the operator's status.
    capabilities: [SynchronousProvisioning, ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema:
          type: object
          properties:
            phase: {type: string}
            detail: {type: string}
            secretName: {type: string}
            generation: {type: integer}
            reportedAt: {type: string}

  retiredNames:
    description: The ID of a deleted organization or project, which cannot be reused.
    capabilities: [SynchronousProvisioning, ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema: {type: object, properties: {}}
