metadata: {description: "A MySQL server with one database and optional read replicas."}
parameters:
  unprivilegedOwner:
    type: bool
    defaultValue: false
    metadata: {description: "Whether the user of a new database owns only that database, and is no superuser."}
  settings:
    type: object
    defaultValue: {}
    metadata: {description: "Values for max_connections, innodb_buffer_pool_size, sort_buffer_size and tmp_table_size."}
variables:
  product: mysql
  release: "[coalesce(tryGet(variables('properties'), 'version'), '8.4')]"
  officialImage: "[concat('docker.io/library/mysql:', variables('release'))]"
  pin: "" # MySQL has its own collations, so its data does not depend on the distribution.
  unprivileged: "[parameters('unprivilegedOwner')]"
  port: 3306
  sizesCache: true
  memory: {S: 512Mi}
  fixedPrimary: true
  twoPasswords: "[or(equals(variables('version'), 0), greaterOrEquals(variables('version'), 80014))]" # since 8.0.14
  suppliedPassword: "[coalesce(tryGet(variables('properties'), 'password'), '')]"
  settings:
    DATABASE: "[coalesce(tryGet(variables('properties'), 'database'), 'mysql_db')]"
    USERNAME: "[coalesce(tryGet(variables('properties'), 'username'), 'admin')]"
  wantedSettings: "[parameters('settings')]"
  settingRules:
    max_connections: {kind: count, min: 20, max: 10000}
    innodb_buffer_pool_size: {kind: size, min: 32, max: 1048576}
    sort_buffer_size: {kind: size, min: 1, max: 1024}
    tmp_table_size: {kind: size, min: 1, max: 16384}
  firstMajor: 5
  lastMinor: {"5": 7, "8": 4}
  oldestOpened: >-
    [if(less(variables('series'), 801), 50700, if(equals(variables('major'), 8), 80000, if(equals(variables('major'), 9), 80400, 90700)))]
  # Patch releases can be downgraded since 8.0.34.
  newestOpened: "[if(contains(range(80000, 34), variables('version')), variables('version'), add(mul(variables('series'), 100), 99))]"
  versionRule: MySQL cannot be downgraded, and an upgrade cannot skip 8.0, 8.4 or another long-term release
  username: "[variables('settings').USERNAME]"
  database: "[variables('settings').DATABASE]"
  serverProblems:
    - >-
      [if(and(variables('unprivileged'),
      greater(length(replace(replace(replace(variables('database'), '\', '..'), '_', '..'), '%', '..')), 64)),
      'With unprivilegedOwner, set database to at most 64 characters, in which each _, % and backslash counts twice.', '')]
    - >-
      [if(and(variables('unprivileged'), equals(variables('settings').USERNAME, 'radial_admin')),
      'The user name radial_admin is reserved: set another username.', '')]
    - >-
      [if(or(greater(length(variables('username')), 32), not(equals(trim(variables('username')), variables('username'))),
      and(startsWith(variables('username'), ''''), endsWith(variables('username'), '''')),
      equals(variables('username'), 'radial_replication')),
      'MySQL refuses this user name: set username to at most 32 characters without spaces or quotes around them,
      and not to radial_replication.', '')]
    - >-
      [if(or(greater(length(variables('database')), 64), empty(trim(skip(variables('database'), sub(length(variables('database')), 1)))),
      contains(createArray('information_schema', 'performance_schema'), toLower(variables('database')))),
      'MySQL refuses this name: set database to 1 to 64 characters that do not end with a space,
      and not to one of the server''s schemas.', '')]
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
