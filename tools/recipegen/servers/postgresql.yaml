metadata: {description: "A PostgreSQL server with one database and optional read replicas."}
parameters:
  unprivilegedOwner:
    type: bool
    defaultValue: false
    metadata: {description: "Whether the user of a new database owns only that database, and is no superuser."}
  settings:
    type: object
    defaultValue: {}
    metadata: {description: "Values for max_connections, shared_buffers, effective_cache_size, work_mem and maintenance_work_mem."}
variables:
  product: postgresql
  officialImage: "docker.io/library/postgres:17"
  pin: -trixie
  unprivileged: "[parameters('unprivilegedOwner')]"
  sortsByLibrary: true
  # OpenShift adds the user to /etc/passwd.
  alpineProblem: >-
    [if(parameters('openShift'), '',
    'The Alpine images of PostgreSQL start as this recipe''s user only through their entrypoint: set image to a Debian variant.')]
  port: 5432
  sizesCache: true
  memory: {S: 256Mi, M: 1Gi, L: 2Gi}
  fixedPrimary: true
  sharedMemory: true
  startedCommand: pg_isready -q -h 127.0.0.1 -U postgres
  suppliedPassword: "[coalesce(tryGet(variables('properties'), 'password'), '')]"
  settings:
    DATABASE: "[coalesce(tryGet(variables('properties'), 'database'), 'postgres_db')]"
    USERNAME: "[coalesce(tryGet(variables('properties'), 'username'), 'postgres')]"
    INIT_SQL: "[coalesce(tryGet(variables('properties'), 'initSql'), '')]"
    PGDATA: /data/postgresql
    PGHOST: /tmp
  wantedSettings: "[parameters('settings')]"
  settingRules:
    max_connections: {kind: count, min: 20, max: 10000}
    shared_buffers: {kind: size, min: 16, max: 1048576}
    effective_cache_size: {kind: size, min: 16, max: 1048576}
    work_mem: {kind: size, min: 1, max: 16384}
    maintenance_work_mem: {kind: size, min: 1, max: 65536}
  byteUnit: B
  firstMajor: 10
  oldestOpened: "[mul(variables('major'), 10000)]"
  newestOpened: "[add(variables('oldestOpened'), 9999)]"
  versionRule: PostgreSQL opens only the data of its own major version
  serverProblems:
    - >-
      [if(and(variables('unprivileged'), equals(variables('settings').USERNAME, 'radial_admin')),
      'The user name radial_admin is reserved: set another username.', '')]
    # The start script uses \getenv. In an image with another name, a low tag may count its owner's builds.
    - >-
      [if(and(contains(range(10, 5), variables('major')),
      or(contains(variables('image'), 'postg'), contains(variables('image'), concat('pg', string(variables('major')))))),
      'This recipe needs PostgreSQL 15 or newer: set image to such a version.', '')]
    - >-
      [if(or(contains(createArray('', 'public', 'none', 'radial_replication'), variables('settings').USERNAME),
      equals(take(variables('settings').USERNAME, 3), 'pg_')),
      'PostgreSQL reserves this user name: set username to another than public, none, radial_replication or one that starts with pg_.', '')]
    - >-
      [if(contains(createArray('', 'template0'), variables('settings').DATABASE),
      'PostgreSQL accepts no connections to this database: set database to another name.', '')]
    # The server shortens longer names. If that splits a character, clients no longer find the user or the database.
    - >-
      [if(empty(filter(createArray(variables('settings').USERNAME, variables('settings').DATABASE), lambda('name',
      and(greater(text.bytes(lambdaVariables('name')), 63),
      not(contains(map(range(1, 63), lambda('n', text.bytes(take(lambdaVariables('name'), lambdaVariables('n'))))), 63)))))),
      '', 'The username or the database is too long for PostgreSQL: use at most 63 bytes.')]
    - >-
      [if(greater(length(base64(variables('settings').INIT_SQL)), 160000),
      'The property initSql is larger than 120 kB: load the data with a Job instead.', '')]
  values: {port: "5432", database: "[variables('settings').DATABASE]", username: "[variables('settings').USERNAME]"}
outputs:
  result:
    value:
      secrets: &secrets
        password: "[base64ToString(reference('secret').data.password)]"
        url: &url >-
          [format('postgresql://{0}:{1}@{2}:5432/{3}?sslmode=disable', uriComponent(variables('settings').USERNAME),
          uriComponent(base64ToString(reference('secret').data.password)), variables('host'), uriComponent(variables('settings').DATABASE))]
        connectionString: *url
resources: {connection: {properties: {stringData: *secrets}}}
