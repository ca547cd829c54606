# The resources that the tests of radial env export write, in this order. Each text with "canary" is a secret.
- id: Radius.Core/bicepSettings/registries
  properties:
    registryAuthentications: {registry.example.com: {authenticationMethod: AwsIrsa, awsIamRoleArn: "arn:aws:iam::1:role/pull"}}
- id: Radius.Core/terraformSettings/modules
  properties:
    env: {HTTP_PROXY: "http://proxy.example.com", http_proxy: "http://other.example.com"}
    providers: {postgresql: [{host: db.example.com, port: 5432}]}
    terraformrc: {providerInstallation: {networkMirror: {url: "https://mirror.example.com/", include: ["*/*"]}}}
- id: Radius.Core/recipePacks/base
  properties:
    recipes:
      Applications.Core/extenders:
        kind: template
        source: $RECIPE
        connectionSecrets: true
        lockedParameters: [password]
        parameters: {password: canary-of-pack, settings: {mode: fast}}
- id: Radius.Core/environments/new-family
  properties:
    providers: {kubernetes: {namespace: new-family}}
    recipePacks: [$GROUP/providers/Radius.Core/recipePacks/base]
    recipeParameters: {Applications.Core/extenders: {settings: {mode: slow, token: canary-of-override}}}
    bicepSettings: $GROUP/providers/Radius.Core/bicepSettings/registries
    terraformSettings: $GROUP/providers/Radius.Core/terraformSettings/modules
    deletionPolicy: Retain
    recovery: {window: 48h}
    approval: Destructive
- id: Applications.Core/environments/old-family
  location: westeurope
  tags: {owner: platform, cost centre: "0042"}
  properties:
    compute: {kind: kubernetes, namespace: old-family}
    allowedNamespaces: [shop, east/*, billing]
    allowedRoles: [{role: Reader}]
    oidcIssuers: {local: "https://issuer.example.com/"}
    defaultGroup: default
    extensions: [{kind: kubernetesMetadata, labels: {tier: gold}}]
    drift: {mode: report, ignore: [{paths: [/spec/replicas], target: {kind: Deployment}}]}
    lockedParameters: {"*": [image]}
    rules: [{resourceTypes: [Radius.Data/*], rule: "!resource.name.startsWith('tmp')", message: "it's temporary"}]
    recipePacks: [base]
    recipes:
      Applications.Core/extenders:
        default:
          templateKind: template
          templatePath: $RECIPE
          secretParameters: [list]
          parameters:
            password: canary-of-recipe
            list: [canary-in-list, 1]
            settings:
              token: canary-in-object
              copy: [{name: x, count: 1, input: a}]
              "[brackets]": "[concat('a')]"
              "": "${a} \\ ' \"\ttab\r\nline \u202e é 😀"
              numbers: [0, -7, 1.5, 9007199254740993, 18446744073709551615, -9223372036854775808]
              empty: [{}, [], "", null, false, {a: null}]
              "true": null
    approval: All
