extension radius

param environment string
param withCache bool

resource cache 'Applications.Datastores/redisCaches@2023-10-01-preview' = if (withCache) {
  name: 'cache'
  properties: { environment: environment }
}
