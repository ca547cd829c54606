# Organizations, projects and services of an installation that runs them; see docs/cloud/control-plane.md.
# An organization stands at the plane, a project and its services in resource group ankka-<project>.
namespace: Radial.Services
types:
  organizations:
    description: Who works together, as members or owners. Projects belong to one.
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
              description: At least one is an owner.
              items:
                type: object
                properties:
                  principal:
                    type: object
                    properties:
                      kind: {type: string, enum: [user, group, serviceAccount]}
                      name: {type: string, minLength: 1, maxLength: 512, description: 'The name of a user or a group, or namespace/name of a ServiceAccount.'}
                    required: [kind, name]
                  role: {type: string, enum: [owner, member]}
                required: [principal, role]
          required: [members]

  projects:
    description: What services stand in, with namespace and secrets of its own. It names no account and no location, of which the installation has one each.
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
              description: The project's secrets by name; never a value.
              items:
                type: object
                properties:
                  name: {type: string, minLength: 1, maxLength: 63}
                  entries: {type: array, maxItems: 256, items: {type: string, minLength: 1, maxLength: 253}}
                  entryGeneration: {type: integer, minimum: 0, description: Raised whenever a value changes.}
                required: [name]
            backups: {type: boolean, description: The project has a database to back up.}
            keyring: {type: boolean, description: The project has a keyring.}
            namespace: {type: string, readOnly: true}
            observed: {type: object, readOnly: true, description: What the operator reports.}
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
            http: {type: boolean, description: Instances serve HTTP on port.}
            port: {type: integer, minimum: 1, maximum: 65535}
            database: {type: string, maxLength: 63}
            provisionObjectStorage: {type: boolean, description: Asks for a bucket of the service's own.}
            exposeObjectStorage: {type: boolean, description: Lets browsers of objectStorageOrigins reach it.}
            objectStorageOrigins: {type: array, maxItems: 64, items: {type: string, minLength: 1, maxLength: 512}}
            objectStorageVersioning: {type: boolean}
            objectStorageSoftDeleteDays: {type: integer, minimum: 0, maximum: 36500}
            objectStorageVersionAgeDays: {type: integer, minimum: 1, maximum: 36500}
            instances:
              type: object
              description: What an instance gets, and how many there are.
              properties:
                cpu: {type: string, maxLength: 32}
                memory: {type: string, maxLength: 32}
                autoscaling:
                  type: object
                  properties:
                    minInstances: {type: integer, minimum: 1, maximum: 10000}
                    maxInstances: {type: integer, minimum: 1, maximum: 10000}
            paused: {type: boolean, description: Keeps the service at no instances.}
            restarts: {type: integer, minimum: 0, description: Raised to replace the instances.}
            generation: {type: integer, readOnly: true, description: How often what the operator is to run has changed.}
            observed: {type: object, readOnly: true, description: What the operator reports.}
          required: [image]

  buckets:
    description: A bucket that a service, or a project for its backups, was given. The control plane keeps it from what the operator reports.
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
            credential: {type: string, description: The name of the credential that reaches it.}

  credentials:
    description: What a service, or a project for its backups, reaches its bucket by; never the values. The control plane keeps it from what the operator reports.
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
    description: Ids of organizations and projects that were, which no other gets.
    capabilities: [SynchronousProvisioning, ManualResourceProvisioning]
    apiVersions:
      2026-10-01-preview:
        schema: {type: object, properties: {}}
