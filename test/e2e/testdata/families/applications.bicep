extension radius

param environment string
param name string
param namespace string = ''
param suffix string = ''
param port int = 9090
// A storage account of this name gives web a role. Without one, web has no cloud identity.
param account string = ''

resource app 'Applications.Core/applications@2023-10-01-preview' = {
  name: name
  properties: {
    environment: environment
    extensions: empty(namespace) ? [] : [{ kind: 'kubernetesNamespace', namespace: namespace }]
  }
}

resource files 'Applications.Core/extenders@2023-10-01-preview' = if (!empty(account)) {
  name: empty(account) ? 'none' : account
  properties: { environment: environment, application: app.id }
}

resource api 'Applications.Core/containers@2023-10-01-preview' = {
  name: 'api${suffix}'
  properties: {
    application: app.id
    container: { image: 'example.test/api:1', ports: { http: { containerPort: port } } }
  }
}

resource web 'Applications.Core/containers@2023-10-01-preview' = {
  name: 'web${suffix}'
  properties: {
    application: app.id
    container: { image: 'example.test/web:1', ports: { http: { containerPort: 8080 } } }
    connections: union({ api: { source: 'http://${api.name}:${port}' } }, empty(account) ? {} : { files: { source: files!.id } })
  }
}
