# The types of operators and applications, as the clients of the 2025-08-01-preview API know them.
namespace: Radius.Core
types:
  environments:
    description: Where applications run, which recipe packs provision their dependencies, and who may use it.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            recipePacks: {type: array, items: {type: string, minLength: 1}}
            recipeParameters:
              type: object
              description: Parameters for the recipes of a type, by type.
              additionalProperties: {type: object}
            providers:
              type: object
              properties:
                azure:
                  type: object
                  properties:
                    subscriptionId: {type: string}
                    resourceGroupName: {type: string}
                    identity: {type: object}
                  required: [subscriptionId]
                kubernetes:
                  type: object
                  properties:
                    cluster: {type: string, description: The member cluster that workloads run on; local when absent.}
                    namespace: {type: string, minLength: 1, maxLength: 63}
                  required: [namespace]
                aws:
                  type: object
                  properties: {accountId: {type: string}, region: {type: string}}
                  required: [accountId, region]
            compute:
              type: object
              properties:
                cluster: {type: string, description: The member cluster that workloads run on; local when absent.}
            allowedNamespaces:
              type: array
              description: >-
                The namespaces whose objects may use the environment: * for any, <namespace> on cluster local,
                <cluster>/<namespace>, or <cluster>/*. Absent: none.
                Containers run only in its own namespace and in those named here without *.
              items: {type: string, pattern: '^(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?|[a-z0-9]([-a-z0-9.]*[a-z0-9])?/(\*|[a-z0-9]([-a-z0-9]*[a-z0-9])?))$'}
            terraformSettings: {type: string}
            bicepSettings: {type: string}
            simulated: {type: boolean}

  applications:
    description: What belongs together, and is shown, deployed and removed together.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties: {}
          required: [environment]

  recipePacks:
    description: Recipes that environments share, by the type they provision.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            recipes:
              type: object
              additionalProperties:
                type: object
                properties:
                  kind: {type: string, enum: [bicep, template, terraform]}
                  source: {type: string, minLength: 1}
                  plainHttp: {type: boolean}
                  parameters: {type: object}
                  outputs: {type: object, description: The outputs of the module that become properties and secrets.}
                required: [kind, source]
            referencedBy: {type: array, readOnly: true, items: {type: string}}
          required: [recipes]

  terraformSettings:
    description: How Terraform recipes find and authenticate to registries and providers.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            terraformrc:
              type: object
              properties:
                providerInstallation:
                  type: object
                  properties:
                    networkMirror:
                      type: object
                      properties: {url: {type: string}, include: &names {type: array, items: {type: string}}, exclude: *names}
                      required: [url]
                    direct:
                      type: object
                      properties: {include: *names, exclude: *names}
                credentials:
                  type: object
                  additionalProperties:
                    type: object
                    properties: {secret: {type: string}}
                    required: [secret]
            env: {type: object, additionalProperties: {type: string}}
            referencedBy: {type: array, readOnly: true, items: {type: string}}

  bicepSettings:
    description: How recipes from OCI registries authenticate.
    capabilities: [SynchronousProvisioning]
    apiVersions:
      2025-08-01-preview:
        schema:
          type: object
          properties:
            registryAuthentications:
              type: object
              additionalProperties:
                type: object
                properties:
                  authenticationMethod: {type: string, enum: [BasicAuth, AzureWI, AwsIrsa]}
                  basicAuthSecretId: {type: string}
                  azureWiClientId: {type: string}
                  azureWiTenantId: {type: string}
                  awsIamRoleArn: {type: string}
                required: [authenticationMethod]
            referencedBy: {type: array, readOnly: true, items: {type: string}}
