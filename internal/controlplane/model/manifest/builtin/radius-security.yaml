namespace: Radius.Security
types:
  secrets:
    description: Named secret values.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            kind:
              type: string
              enum: [generic, certificate-pem, certificate-pkcs12, basicAuthentication, awsIRSA, azureWorkloadIdentity]
              description: The kind of secret. Defaults to generic.
            data:
              type: object
              additionalProperties:
                type: object
                properties:
                  encoding: {type: string, enum: [string, base64], description: Encoding of the value. Defaults to string.}
                  value: {type: string, x-radius-sensitive: true}
                required: [value]
          required: [environment, data]
