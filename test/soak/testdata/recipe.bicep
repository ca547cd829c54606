// The module and the chart beside this file create the same objects and return the same result.
param context object

@secure()
param generated string = newGuid()

extension kubernetes with {
  namespace: context.runtime.kubernetes.namespace
  kubeConfig: ''
}

resource parts 'core/ConfigMap@v1' = [
  for i in range(0, context.resource.properties.parts): {
    metadata: { name: '${context.resource.name}-${i}' }
    data: { serial: context.resource.properties.serial }
  }
]

resource secret 'core/Secret@v1' = {
  metadata: {
    name: context.resource.name
    annotations: { 'radapp.io/keep': 'password' }
  }
  stringData: { token: context.resource.properties.token, password: 'hush-${generated}' }
}

@secure()
output result object = {
  values: { applied: context.resource.properties.serial }
  secrets: { password: base64ToString(secret.data.password) }
}
