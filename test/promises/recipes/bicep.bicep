// The module and the chart beside this file create the same objects and return the same result.
param context object
param note string = 'none'

@secure()
param generated string = newGuid()

extension kubernetes with {
  namespace: context.runtime.kubernetes.namespace
  kubeConfig: ''
}

var name = context.resource.name
var properties = context.resource.properties

resource settings 'core/ConfigMap@v1' = {
  metadata: { name: name, labels: { version: properties.version }, annotations: { version: properties.version } }
  data: { version: properties.version, note: note }
}

resource extra 'core/Secret@v1' = if (contains(properties.options, 'extra')) {
  metadata: { name: '${name}-extra', annotations: { 'radapp.io/keep': 'generated' } }
  stringData: { generated: 'hush-extra-${generated}' }
}

resource secret 'core/Secret@v1' = {
  metadata: { name: '${name}-login', annotations: { 'radapp.io/keep': 'generated' } }
  stringData: { token: properties.token, generated: 'hush-${generated}' }
}

resource service 'core/Service@v1' = {
  metadata: { name: name }
  spec: { selector: { app: name }, ports: [{ port: 5432 }] }
}

resource volume 'core/PersistentVolumeClaim@v1' = if (!contains(properties.options, 'stateless')) {
  metadata: {
    name: '${name}-data'
    annotations: contains(properties.options, 'keep') ? { 'helm.sh/resource-policy': 'keep' } : {}
  }
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
}

resource broken 'core/ConfigMap@v1' = if (contains(properties.options, 'broken')) {
  metadata: { name: '${name}_Broken' }
}

@secure()
output result object = {
  values: { applied: properties.version, host: service.spec.clusterIP }
  secrets: { password: base64ToString(secret.data.generated) }
}
