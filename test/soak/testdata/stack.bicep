// This is the template of every stack and DeploymentTemplate. It grows and shrinks with the parameter parts.
extension radius
extension kubernetes with {
  namespace: namespace
  kubeConfig: ''
}

param environment string
param namespace string
param name string
param driver string
param serial string
param parts int

@secure()
param secret string

resource app 'Applications.Core/applications@2023-10-01-preview' = {
  name: name
  properties: { environment: environment }
}

resource thing 'Soak.Tests/things@2023-10-01-preview' = {
  name: name
  properties: {
    application: app.id
    environment: environment
    recipe: { name: driver }
    serial: serial
    parts: parts
    token: '${secret}-${serial}'
  }
}

resource web 'Applications.Core/containers@2023-10-01-preview' = if (parts > 1) {
  name: '${name}-web'
  properties: {
    application: app.id
    container: { image: 'example.test/web:${serial}', ports: { http: { containerPort: 8080 } } }
    connections: { db: { source: thing.id } }
  }
}

resource extra 'Soak.Tests/things@2023-10-01-preview' = if (parts > 2) {
  name: '${name}-extra'
  properties: {
    application: app.id
    environment: environment
    recipe: { name: 'bicep' }
    serial: serial
    parts: 1
    token: '${secret}-${serial}'
  }
}

resource own 'core/ConfigMap@v1' = [
  for i in range(0, parts): {
    metadata: { name: '${name}-own-${i}' }
    data: { serial: serial }
  }
]
