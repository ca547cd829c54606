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
            role: {type: string, enum: [Reader, Approver, Operator, Contributor, Owner, Controller]}
            scope:
              type: string
              description: >-
                The plane, group or resource that the role applies to. It defaults to the assignment's own scope and
                must be within that scope.
            cluster:
              type: string
              minLength: 1
              maxLength: 63
              description: For the role Controller, the cluster whose objects it may write resources for.
          required: [principal, role]
