namespace: Radius.Storage
types:
  objectStorage:
    description: An object storage container. The recipe returns its keys as secrets.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            containerName: {type: string, default: data, description: Name of the container or bucket.}
            endpoint: {type: string, readOnly: true, description: Address of the service.}
            accountName: {type: string, readOnly: true, description: Account that the container belongs to.}
            secrets:
              type: object
              readOnly: true
              properties:
                name: {type: string, readOnly: true}
                connectionString: {type: string, readOnly: true}
                accountKey: {type: string, readOnly: true}
          required: [environment]
