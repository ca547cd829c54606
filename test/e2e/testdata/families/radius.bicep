extension radius

param environment string
param name string
param namespace string = ''
param suffix string = ''
param port int = 9090
param webPort int = 8080
// A storage account of this name gives web a role. Without one, web has no cloud identity.
param account string = ''

resource app 'Radius.Core/applications@2025-08-01-preview' = {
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

resource api 'Radius.Compute/containers@2025-08-01-preview' = {
  name: 'api${suffix}'
  properties: {
    environment: environment
    application: app.id
    containers: { api: { image: 'example.test/api:1', ports: { http: { containerPort: port } } } }
  }
}

resource web 'Radius.Compute/containers@2025-08-01-preview' = {
  name: 'web${suffix}'
  properties: {
    environment: environment
    application: app.id
    containers: { web: { image: 'example.test/web:1', ports: { http: { containerPort: webPort } } } }
    connections: union({ api: { source: api.id } }, empty(account) ? {} : { files: { source: files!.id } })
  }
}
