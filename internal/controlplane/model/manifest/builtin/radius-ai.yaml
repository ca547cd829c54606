namespace: Radius.AI
types:
  models:
    description: A hosted language model. The recipe returns its key as a secret.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            model: {type: string, default: gpt-5-mini, description: The model to deploy.}
            endpoint: {type: string, readOnly: true, description: Address of the API endpoint.}
            secrets: &apiKey
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, apiKey: {type: string, readOnly: true}}
          required: [environment]
  search:
    description: A search service. The recipe returns its key as a secret.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            endpoint: {type: string, readOnly: true, description: Address of the API endpoint.}
            secrets: *apiKey
          required: [environment]
