metadata: {description: "A MySQL server with one database and optional read replicas."}
parameters:
  image: {defaultValue: "[concat('docker.io/library/mysql:', coalesce(tryGet(parameters('context').resource, 'properties', 'version'), '8.4'))]"}
variables:
  product: mysql
  port: 3306
  memory: {S: 512Mi}
  fixedPrimary: true
  suppliedPassword: "[coalesce(tryGet(variables('properties'), 'password'), '')]"
  settings:
    DATABASE: "[coalesce(tryGet(variables('properties'), 'database'), 'mysql_db')]"
    USERNAME: "[coalesce(tryGet(variables('properties'), 'username'), 'admin')]"
  serverProblems:
    - >-
      [if(and(variables('replicated'), equals(tryGet(variables('properties'), 'version'), '5.7')),
      'This recipe cannot replicate MySQL 5.7: set replicas to 1, or use version 8.0 or newer.', '')]
  values: {database: "[variables('settings').DATABASE]", username: "[variables('settings').USERNAME]"}
outputs:
  result:
    value:
      secrets: &secrets
        password: "[base64ToString(reference('secret').data.password)]"
        url: &url >-
          [format('mysql://{0}:{1}@{2}:3306/{3}', uriComponent(variables('settings').USERNAME),
          uriComponent(base64ToString(reference('secret').data.password)), variables('host'), uriComponent(variables('settings').DATABASE))]
        connectionString: *url
resources: {connection: {properties: {stringData: *secrets}}}
