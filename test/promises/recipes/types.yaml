namespace: Promises.Tests
types:
  things:
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            version: {type: string}
            options: {type: array, items: {type: string}}
            token: {type: string, x-radius-sensitive: true}
            attempt: {type: integer}
            applied: {type: string, readOnly: true}
            host: {type: string, readOnly: true}
          required: [environment]
