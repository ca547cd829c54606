// This recipe writes another resource, whose own recipe creates the objects.
extension radius

param context object
param note string = 'none'

resource inner 'Promises.Tests/things@2023-10-01-preview' = {
  name: '${context.resource.name}-inner'
  properties: {
    environment: context.environment.id
    recipe: { name: 'bicep', parameters: { note: note } }
    version: context.resource.properties.version
    options: context.resource.properties.options
    token: context.resource.properties.token
  }
}

output result object = {
  values: { applied: inner.properties.applied, host: inner.properties.host }
}
