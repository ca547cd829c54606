# A role assignment grants a principal a role at and below its scope; see docs/operate/access.md.
namespace: System.Authorization
types:
  roleAssignments:
    description: Grants a user, a group, a ServiceAccount or a namespace a role at and below a scope.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            principal:
              type: object
              properties:
                kind: {type: string, enum: [user, group, serviceAccount, namespace]}
                name:
                  type: string
                  minLength: 1
                  maxLength: 512
                  description: A user or group name, namespace/name for a ServiceAccount, or [cluster/]name for a namespace.
              required: [kind, name]
            role: {type: string, enum: [GraphReader, Reader, Approver, Operator, Contributor, Owner, Controller]}
            scope:
              type: string
              description: >-
                The installation, group or resource that the role applies to. It defaults to the assignment's own scope and
                must be within that scope.
            cluster:
              type: string
              minLength: 1
              maxLength: 63
              description: For the role Controller, the cluster whose objects it may write resources for.
          required: [principal, role]
  teams:
    description: Gives its members their roles, and keeps its namespace among those that may use its environment.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            environmentId: {type: string, description: The environment that the team uses. Its members may read it.}
            namespace:
              type: string
              maxLength: 127
              pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$'
              description: The team's namespace, as <namespace> or <cluster>/<namespace>.
            namespacePrefix:
              type: string
              maxLength: 126
              pattern: '^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[a-z0-9][-a-z0-9]*$'
              description: In place of a namespace, the prefix of the namespaces of the team's pull requests, as <prefix> or <cluster>/<prefix>.
            applicationName:
              type: string
              maxLength: 63
              pattern: '^[A-Za-z0-9][-A-Za-z0-9._]*$'
              description: The application of the namespace's Recipes. In a shared environment, it defaults to the namespace's name.
            members:
              type: array
              items: {type: string, maxLength: 530}
              description: The members, as user:<name>, group:<name> or serviceAccount:<namespace>/<name>.
            ownEnvironment:
              type: boolean
              description: Makes the members Contributors of the team's group, which must be the environment's default group.
            inheritsDeletedData:
              type: boolean
              description: Lets the members recover what was deleted before the team was created.
          required: [environmentId, members]
