metadata: {description: "A MongoDB replica set with one user."}
parameters:
  image: {defaultValue: "docker.io/library/mongo:7.0"}
  username: {type: string, defaultValue: "admin", metadata: {description: Name of the administrator.}}
variables:
  product: mongodb
  port: 27017
  memory: {S: 512Mi}
  settings:
    DATABASE: "[coalesce(tryGet(variables('properties'), 'database'), 'mongo_db')]"
    USERNAME: "[parameters('username')]"
  serverProblems:
    - "[if(equals(mod(parameters('replicas'), 2), 0), 'The servers need a majority to elect a leader: set replicas to an odd number.', '')]"
  values:
    endpoint: "[concat(variables('host'), ':27017')]"
    database: "[variables('settings').DATABASE]"
    username: "[parameters('username')]"
outputs:
  result:
    value:
      secrets: &secrets
        password: "[base64ToString(reference('secret').data.password)]"
        connectionString: >-
          [format('mongodb://{0}:{1}@{2}:27017/{3}?authSource=admin&replicaSet={4}', uriComponent(parameters('username')),
          uriComponent(base64ToString(reference('secret').data.password)), variables('host'),
          uriComponent(variables('settings').DATABASE), variables('name'))]
resources: {connection: {properties: {stringData: *secrets}}}
