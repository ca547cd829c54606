# Who may do what. An assignment gives a principal a role where it stands and below; see docs/authentication.md.
namespace: System.Authorization
types:
  roleAssignments:
    description: Gives a user, a group, a ServiceAccount or a namespace a role at and below a scope.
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
                  description: The name of a user or a group, namespace/name of a ServiceAccount, or namespace or cluster/namespace of a namespace.
              required: [kind, name]
            role: {type: string, enum: [Reader, Contributor, Owner, Controller]}
            scope:
              type: string
              description: The plane, group or resource that the role is for; absent, the scope the assignment stands in. It may not lie outside that.
            cluster:
              type: string
              minLength: 1
              maxLength: 63
              description: For the role Controller, the cluster whose objects it may write resources for.
          required: [principal, role]
