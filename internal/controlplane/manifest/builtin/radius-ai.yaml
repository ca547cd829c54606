namespace: Radius.AI
types:
  models:
    description: A hosted language model; its key is a secret of the recipe.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            model: {type: string, default: gpt-5-mini, description: Which model is deployed.}
            endpoint: {type: string, readOnly: true, description: Address that requests go to.}
            secrets: &apiKey
              type: object
              readOnly: true
              properties: {name: {type: string, readOnly: true}, apiKey: {type: string, readOnly: true}}
          required: [environment]
  search:
    description: A search service; its key is a secret of the recipe.
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            endpoint: {type: string, readOnly: true, description: Address that requests go to.}
            secrets: *apiKey
          required: [environment]
