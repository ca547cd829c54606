# Dapr components. A metadata entry holds either a value or a reference to a secret in a secret store.
namespace: Applications.Dapr
types:
  pubSubBrokers:
    description: A Dapr component for publishing and subscribing.
    aliases: [Applications.Link/daprPubSubBrokers]
    apiVersions: &component
      2023-10-01-preview:
        schema:
          type: object
          properties:
            componentName: {type: string, readOnly: true}
            type: {type: string, description: 'The component type, such as pubsub.redis.'}
            version: {type: string, description: 'The component version, such as v1.'}
            metadata:
              type: object
              additionalProperties:
                type: object
                properties:
                  value: {type: string}
                  secretKeyRef:
                    type: object
                    properties: {name: {type: string}, key: {type: string}}
                    required: [name, key]
            auth:
              type: object
              properties: {secretStore: {type: string}}
            scopes: {type: array, items: {type: string}}
          required: [environment]
  stateStores:
    description: A Dapr component for state.
    aliases: [Applications.Link/daprStateStores]
    apiVersions: *component
  secretStores:
    description: A Dapr component for secrets.
    aliases: [Applications.Link/daprSecretStores]
    apiVersions: *component
  configurationStores:
    description: A Dapr component for configuration.
    aliases: [Applications.Link/daprConfigurationStores]
    apiVersions: *component
