namespace: Radial.Core
types:
  identities:
    description: The cloud identity of a ServiceAccount, with the roles that its workloads need. Only the server writes it.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            cluster: {type: string, description: Cluster of the ServiceAccount.}
            namespace: {type: string, description: Namespace of the ServiceAccount.}
            serviceAccount: {type: string, description: Name of the ServiceAccount.}
            issuer: {type: string, description: Issuer of the ServiceAccount's tokens.}
            grants:
              type: array
              description: All roles that the identity is to have. The environment allows each of them.
              items:
                type: object
                properties:
                  role: {type: string}
                  scope: {type: string}
                required: [role, scope]
            principal: {type: string, readOnly: true, description: Name of the identity in its cloud.}
            annotations:
              type: object
              readOnly: true
              description: Annotations that bind the ServiceAccount to the identity.
              additionalProperties: {type: string}
          required: [environment]
