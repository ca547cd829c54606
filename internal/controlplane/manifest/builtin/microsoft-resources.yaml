# Deployments of ARM templates, as the clients of Azure Resource Manager know them. Their routes are the
# control plane's own (package deployment): the schema says what a PUT holds, and checks nothing.
namespace: Microsoft.Resources
types:
  deployments:
    description: Runs of templates, with what they made and answered.
    capabilities: [SynchronousProvisioning]
    defaultApiVersion: 2025-04-01
    apiVersions:
      2020-10-01: &deployment
        schema:
          type: object
          properties:
            mode: {type: string, enum: [Incremental], description: What the template does not name stays as it is.}
            template: {type: object, description: The template; or templateLink.}
            templateLink: {type: object, description: 'Where the server fetches the template from: {uri, contentVersion}.'}
            parameters: {type: object, description: 'Values by name: {name: {value}}.'}
            extensionConfigs: {type: object, description: 'Configurations of extensions: {alias: {entry: {value}}}.'}
            providerConfig: {type: object, description: 'The scopes that a Radius client sends: {radius: {type, value: {scope}}}.'}
            expressionEvaluationOptions: {type: object}
      2021-04-01: *deployment
      2022-09-01: *deployment
      2023-07-01: *deployment
      2024-03-01: *deployment
      2024-07-01: *deployment
      2024-11-01: *deployment
      2025-03-01: *deployment
      2025-04-01: *deployment

  deploymentStacks:
    description: Templates that are kept, with what they made; what they no longer ask for is deleted or let go.
    capabilities: [ManualResourceProvisioning]
    defaultApiVersion: 2025-07-01
    apiVersions:
      2022-08-01-preview: &stack
        schema:
          type: object
          properties:
            template: {type: object, description: The template; or templateLink.}
            templateLink: {type: object, description: 'Where the server fetches the template from: {uri, contentVersion}.'}
            parameters: {type: object, description: 'Values by name: {name: {value}}.'}
            extensionConfigs: {type: object, description: 'Configurations of extensions: {alias: {entry: {value}}}.'}
            actionOnUnmanage: {type: object, description: 'What becomes of resources that are no longer managed: {resources: delete or detach}.'}
            denySettings: {type: object, description: 'What others may not do: {mode, excludedPrincipals, excludedActions}.'}
            description: {type: string, maxLength: 4096}
            bypassStackOutOfSyncError: {type: boolean}
      2024-03-01: *stack
      2025-07-01: *stack
