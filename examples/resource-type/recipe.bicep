param context object

@secure()
param generated string = newGuid()

extension kubernetes with {
  namespace: context.runtime.kubernetes.namespace
  kubeConfig: ''
}

var properties = context.resource.properties
var name = 'tokens-${uniqueString(context.resource.id)}'

resource secret 'core/Secret@v1' = {
  metadata: {
    name: name
    annotations: { 'radapp.io/keep': 'token', 'acme.example/audience': properties.audience }
  }
  stringData: { token: properties.?initialToken ?? generated }
}

@secure()
output result object = {
  values: { secretName: name }
  secrets: { token: base64ToString(secret.data.token) }
}
