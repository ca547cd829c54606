metadata: {description: "A server of Neo4j Community Edition."}
variables:
  product: neo4j
  officialImage: "docker.io/library/neo4j:5.26-community"
  port: 7687
  user: 7474
  manualRotation: "Neo4j reads its Secret only at the first start: run ALTER CURRENT USER SET PASSWORD, and then change the Secret"
  memory: {S: 1Gi}
  database: "[toLower(coalesce(tryGet(variables('properties'), 'database'), 'neo4j'))]"
  suppliedSecrets:
    USERNAME: {name: "[variables('properties').secretName]", key: USERNAME}
    PASSWORD: {name: "[variables('properties').secretName]", key: PASSWORD}
  settings: {DATABASE: "[variables('database')]"}
  serverProblems:
    - "[if(variables('replicated'), 'Neo4j Community Edition cannot replicate: set replicas to 1.', '')]"
    - >-
      [if(or(less(length(variables('database')), 3), greater(length(variables('database')), 63),
      contains('.-', take(variables('database'), 1)), not(empty(filter(range(0, min(63, length(variables('database')))), lambda('i',
      not(contains('abcdefghijklmnopqrstuvwxyz0123456789.-', substring(variables('database'), lambdaVariables('i'), 1)))))))),
      'The property database must have 3 to 63 letters, digits, dots or hyphens, and start with a letter or digit.', '')]
  values: {database: "[variables('database')]"}
outputs:
  result:
    value:
      secrets: &secrets {}
resources: {connection: {properties: {stringData: *secrets}}}
