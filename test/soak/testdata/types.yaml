namespace: Soak.Tests
types:
  things:
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            serial: {type: string}
            parts: {type: integer}
            token: {type: string, x-radius-sensitive: true}
            applied: {type: string, readOnly: true}
          required: [environment]
