metadata: {description: "A MongoDB replica set with one user."}
parameters:
  unprivilegedOwner:
    type: bool
    defaultValue: false
    metadata: {description: "Whether the user of a new database owns only that database, and is no superuser."}
  username: {type: string, defaultValue: "admin", metadata: {description: Name of the administrator.}}
variables:
  product: mongodb
  officialImage: "docker.io/library/mongo:7.0"
  pin: -jammy
  unprivileged: "[parameters('unprivilegedOwner')]"
  port: 27017
  sizesCache: true
  memory: {S: 512Mi}
  settings:
    DATABASE: "[coalesce(tryGet(variables('properties'), 'database'), 'mongo_db')]"
    USERNAME: "[parameters('username')]"
  firstMajor: 4
  lastMinor: {"4": 4, "5": 0, "6": 0, "7": 0}
  oldestOpened: "[mul(sub(variables('major'), if(equals(variables('minor'), 0), 1, 0)), 10000)]"
  versionRule: MongoDB cannot be downgraded, and an upgrade cannot skip a release such as 7.0 or 8.0
  serverProblems:
    - >-
      [if(and(variables('unprivileged'), equals(variables('settings').USERNAME, 'radial_admin')),
      'The user name radial_admin is reserved: set another username.', '')]
    - "[if(empty(parameters('username')), 'MongoDB needs a user name: set username.', '')]"
    - >-
      [if(or(greater(text.bytes(variables('settings').DATABASE), 63), not(empty(filter(createArray(' ', '.', '/', '\', '"', '$'),
      lambda('c', contains(variables('settings').DATABASE, lambdaVariables('c'))))))),
      'MongoDB refuses this name: set database to at most 63 bytes without spaces, dots, slashes, double quotes or $.', '')]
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
