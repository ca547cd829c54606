namespace: Twin.Tests
types:
  databases:
    apiVersions:
      2023-10-01-preview:
        schema:
          type: object
          properties:
            size: {type: string, enum: [XS, S, M, L]}
            growing: {type: boolean}
            host: {type: string, readOnly: true}
            capacity: {type: string, readOnly: true}
          required: [environment]
