extension radius

param environment string
param image string = 'ghcr.io/radius-project/samples/demo:latest'

resource shop 'Applications.Core/applications@2023-10-01-preview' = {
  name: 'shop'
  properties: { environment: environment }
}

resource cache 'Applications.Datastores/redisCaches@2023-10-01-preview' = {
  name: 'cache'
  properties: { application: shop.id, environment: environment }
}

resource web 'Applications.Core/containers@2023-10-01-preview' = {
  name: 'web'
  properties: {
    application: shop.id
    container: { image: image }
    connections: { redis: { source: cache.id } }
  }
}
