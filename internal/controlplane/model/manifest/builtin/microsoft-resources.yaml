# Deployments of ARM templates, compatible with Azure Resource Manager clients. Package deployment serves
# their routes, so these schemas only document the PUT body and are not used for validation.
namespace: Microsoft.Resources
types:
  deployments:
    description: A template deployment, with its resources and outputs.
    capabilities: [SynchronousProvisioning]
    defaultApiVersion: 2025-04-01
    apiVersions:
      2020-10-01: &deployment
        schema:
          type: object
          properties:
            mode: {type: string, enum: [Incremental], description: Resources that are not in the template are left unchanged.}
            template: {type: object, description: The inline template. Use either this or templateLink.}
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
    description: A stored template and the resources that it manages. Resources removed from the template are deleted or detached.
    capabilities: [ManualResourceProvisioning]
    defaultApiVersion: 2025-07-01
    apiVersions:
      2022-08-01-preview: &stack
        schema:
          type: object
          properties:
            template: {type: object, description: The inline template. Use either this or templateLink.}
            templateLink: {type: object, description: 'Where the server fetches the template from: {uri, contentVersion}.'}
            parameters: {type: object, description: 'Values by name: {name: {value}}.'}
            extensionConfigs: {type: object, description: 'Configurations of extensions: {alias: {entry: {value}}}.'}
            actionOnUnmanage: {type: object, description: 'Action for resources that are no longer managed: {resources: delete or detach}.'}
            denySettings: {type: object, description: 'Actions denied to other principals: {mode, excludedPrincipals, excludedActions}.'}
            description: {type: string, maxLength: 4096}
            bypassStackOutOfSyncError: {type: boolean}
      2024-03-01: *stack
      2025-07-01: *stack
