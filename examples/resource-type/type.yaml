namespace: Acme.Security
types:
  tokens:
    description: A token with which workloads authenticate to each other.
    apiVersions:
      2026-01-01-preview:
        schema:
          type: object
          required: [environment]
          properties:
            audience:
              description: Who accepts the token.
              type: string
              default: internal
            initialToken:
              description: A token that you already use. Without one, the recipe generates it.
              type: string
              minLength: 16
              x-radius-sensitive: true
            secretName:
              description: Name of the Secret that has the token.
              type: string
              readOnly: true
