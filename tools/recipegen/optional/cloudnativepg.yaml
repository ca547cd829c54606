$schema: https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#
languageVersion: "2.0"
contentVersion: 1.0.0.0
metadata: {description: "A PostgreSQL cluster of the CloudNativePG operator, with failover and TLS."}
parameters:
  context: {type: object, metadata: {description: "The recipe context, supplied by Radial."}}
  image:
    type: string
    defaultValue: ghcr.io/cloudnative-pg/postgresql:17-standard-trixie
    metadata: {description: Container image of the servers. Its tag must begin with the version of PostgreSQL.}
  replicas: {type: int, defaultValue: 3, minValue: 1, maxValue: 7, metadata: {description: Number of servers.}}
  resources:
    type: object
    defaultValue: {}
    metadata: {description: "Requests and limits of each server. If empty, the resource's size decides."}
  storage: {type: string, defaultValue: 8Gi, minLength: 1, metadata: {description: Size of each server's persistent volume.}}
  walStorage:
    type: string
    defaultValue: ""
    metadata: {description: "Size of a second volume for each server's write-ahead log. If empty, there is none."}
  storageClass:
    type: string
    defaultValue: ""
    metadata: {description: "Storage class of the volumes. If empty, the cluster's default is used."}
  settings: {type: object, defaultValue: {}, metadata: {description: "Settings of PostgreSQL, such as max_connections."}}
  requireTls: {type: bool, defaultValue: false, metadata: {description: Whether the servers reject connections without TLS.}}
  generated:
    type: securestring
    defaultValue: "[concat(newGuid(), newGuid())]"
    metadata: {description: Generated password of a new cluster. Leave it unset.}
imports:
  kubernetes:
    provider: Kubernetes
    version: 1.0.0
    config: {namespace: "[parameters('context').runtime.kubernetes.namespace]", kubeConfig: ""}
functions:
  - namespace: cluster
    members:
      # fixed returns what cannot change in the spec of a Cluster. The operator would ignore it, or stop all servers for an upgrade.
      fixed:
        parameters: [{name: spec, type: object}]
        output:
          type: object
          value:
            database: "[parameters('spec').bootstrap.initdb.database]"
            username: "[parameters('spec').bootstrap.initdb.owner]"
            initSql: "[coalesce(tryGet(parameters('spec').bootstrap.initdb, 'postInitApplicationSQLRefs', 'secretRefs', 0, 'key'), '')]"
            storageClass: "[coalesce(tryGet(parameters('spec').storage, 'storageClass'), '')]"
            major version: "[first(split(last(split(first(split(parameters('spec').imageName, '@')), ':')), createArray('.', '-')))]"
      differences:
        parameters: [{name: before, type: object}]
        output:
          type: string
          value: >-
            [join(map(filter(items(parameters('before')),
            lambda('f', not(equals(lambdaVariables('f').value, variables('fixed')[lambdaVariables('f').key])))),
            lambda('f', if(equals(lambdaVariables('f').key, 'initSql'), 'initSql',
            format('{0} "{1}"', lambdaVariables('f').key, lambdaVariables('f').value)))), ' and ')]
      # check returns the value, or refuses the run if the data was made with other fixed values.
      check:
        parameters: [{name: before, type: object}, {name: value, type: string}]
        output:
          type: string
          value: >-
            [if(empty(cluster.differences(parameters('before'))), parameters('value'),
            fail(format(variables('fixedProblem'), cluster.differences(parameters('before')))))]
variables:
  properties: "[coalesce(tryGet(parameters('context').resource, 'properties'), createObject())]"
  database: "[coalesce(tryGet(variables('properties'), 'database'), 'postgres_db')]"
  username: "[coalesce(tryGet(variables('properties'), 'username'), 'app')]"
  suppliedPassword: "[coalesce(tryGet(variables('properties'), 'password'), '')]"
  initSql: "[coalesce(tryGet(variables('properties'), 'initSql'), '')]"
  problems:
    - >-
      [if(or(contains(createArray('', 'public', 'none', 'postgres', 'streaming_replica'), variables('username')),
      startsWith(variables('username'), 'pg_'), startsWith(variables('username'), 'cnpg_')),
      'PostgreSQL or its operator reserves this user name: set username to another, or leave it out.', '')]
    - >-
      [if(contains(createArray('', 'postgres', 'template0', 'template1'), variables('database')),
      'The application cannot own this database: set database to another name.', '')]
    - >-
      [if(greater(max(length(base64(variables('username'))), length(base64(variables('database')))), 84),
      'The username or the database is too long for PostgreSQL: use at most 63 bytes.', '')]
  problem: "[trim(join(variables('problems'), ' '))]"
  fixedProblem: >-
    An existing cluster cannot change its {0}: take the change back, or move the data into a new resource with `radial resource copy`.
  name: >-
    [if(empty(variables('problem')), concat('pg-', uniqueString(toLower(parameters('context').resource.id))), fail(variables('problem')))]
  labels: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: "[variables('name')]", app.kubernetes.io/managed-by: radial}
  suffix: "[format('.{0}.svc', parameters('context').runtime.kubernetes.namespace)]"
  host: "[concat(variables('name'), '-rw', variables('suffix'))]"
  values:
    host: "[variables('host')]"
    port: "5432"
    database: "[variables('database')]"
    username: "[variables('username')]"
    secrets: {name: "[concat(variables('name'), '-connection')]"}
  replicaValues: {readHost: "[concat(variables('name'), '-r', variables('suffix'))]"}

  # The script is one transaction. It runs as the owner, who thus owns the tables, and is a superuser only within it.
  initScript: "ALTER ROLE \"{0}\" SUPERUSER; SET ROLE \"{0}\";\n{1}\n;RESET ROLE; ALTER ROLE \"{0}\" NOSUPERUSER;"
  initFile: {name: "[concat(variables('name'), '-init')]", key: "[concat(uniqueString(variables('initSql')), '.sql')]"}
  initReference: {postInitApplicationSQLRefs: {secretRefs: ["[variables('initFile')]"]}}
  initdb:
    database: "[variables('database')]"
    owner: "[variables('username')]"
    secret: {name: "[concat(variables('name'), '-login')]"}
    dataChecksums: true

  memory: {S: 256Mi, M: 1Gi, L: 2Gi}
  size: "[string(coalesce(tryGet(variables('properties'), 'size'), 'S'))]"
  defaultResources:
    requests: {cpu: 50m, memory: "[coalesce(tryGet(variables('memory'), variables('size')), variables('memory').S)]"}
  class: "[if(empty(parameters('storageClass')), createObject(), createObject('storageClass', parameters('storageClass')))]"
  wal: {walStorage: "[union(variables('class'), createObject('size', parameters('walStorage')))]"}
  # The API server refuses an update that leaves the map of settings empty.
  settings: "[union(createObject('password_encryption', 'scram-sha-256'), parameters('settings'))]"
  configuration:
    parameters: >-
      [toObject(items(variables('settings')), lambda('s', lambdaVariables('s').key), lambda('s', string(lambdaVariables('s').value)))]
    pg_hba: ["[if(parameters('requireTls'), 'hostnossl all all all reject', 'hostnossl all all all scram-sha-256')]"]
  # A commit waits for a replica while there is one, so that a failover loses no rows.
  replication: {synchronous: {method: any, number: 1, dataDurability: preferred}}
  spec:
    instances: "[parameters('replicas')]"
    imageName: "[parameters('image')]"
    smartShutdownTimeout: 15 # The connections of a pool never end by themselves, and new ones are refused meanwhile.
    bootstrap: {initdb: "[union(variables('initdb'), if(empty(variables('initSql')), createObject(), variables('initReference')))]"}
    storage: "[union(variables('class'), createObject('size', parameters('storage')))]"
    resources: "[if(empty(parameters('resources')), variables('defaultResources'), parameters('resources'))]"
    postgresql: "[union(variables('configuration'), if(greater(parameters('replicas'), 1), variables('replication'), createObject()))]"
    # No object shows which configuration a server has. With this variable, a change replaces the pods, which a run waits for.
    env:
      - name: RADIAL_CONFIGURATION
        value: "[uniqueString(string(variables('configuration')), string(empty(parameters('walStorage'))))]"
  fixed: "[cluster.fixed(variables('spec'))]"

  # The operator applies a new password. The pod ends when that works.
  rotation:
    key: password
    pod:
      securityContext: {runAsNonRoot: true, runAsUser: 26, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: rotate
          image: "[parameters('image')]"
          command: [bash, -c, "[variables('scripts').rotate]"]
          env:
            - {name: HOST, value: "[variables('host')]"}
            - {name: USERNAME, value: "[replace(variables('username'), '$', '$$')]"}
            - {name: DATABASE, value: "[replace(variables('database'), '$', '$$')]"}
            - {name: PGSSLMODE, value: require}
          resources: {requests: {cpu: 50m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  generatedMarks: {radapp.io/keep: password, radapp.io/rotation: "[string(variables('rotation'))]"}
  suppliedMarks:
    radapp.io/rotation: '{"unsupported": "its password is a property of the resource: change that, or the Secret that supplies it"}'
resources:
  earlierCluster:
    existing: true
    "@options": {nullIfNotFound: []}
    import: kubernetes
    type: postgresql.cnpg.io/Cluster@v1
    properties: {metadata: {name: "[variables('name')]"}}
  earlierRecord:
    existing: true
    "@options": {nullIfNotFound: []}
    import: kubernetes
    type: core/Secret@v1
    properties: {metadata: {name: "[concat(variables('name'), '-fixed')]"}}
  # All other objects depend on this one, so that a refused run changes none.
  login:
    import: kubernetes
    type: core/Secret@v1
    properties:
      metadata:
        name: "[variables('initdb').secret.name]"
        labels: "[union(variables('labels'), createObject('cnpg.io/reload', 'true'))]"
        annotations: "[if(empty(variables('suppliedPassword')), variables('generatedMarks'), variables('suppliedMarks'))]"
      type: kubernetes.io/basic-auth
      stringData:
        username: >-
          [cluster.check(if(not(empty(reference('earlierCluster'))), cluster.fixed(reference('earlierCluster').spec),
          if(empty(reference('earlierRecord')), createObject(), base64ToJson(reference('earlierRecord').data.fixed))),
          variables('username'))]
        password: "[if(empty(variables('suppliedPassword')), parameters('generated'), variables('suppliedPassword'))]"
  init:
    condition: "[not(empty(variables('initSql')))]"
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [login]
    properties:
      metadata: {name: "[variables('initFile').name]", labels: "[variables('labels')]"}
      stringData: >-
        [createObject(variables('initFile').key,
        format(variables('initScript'), replace(variables('username'), '"', '""'), variables('initSql')))]
  cluster:
    import: kubernetes
    type: postgresql.cnpg.io/Cluster@v1
    dependsOn: [login, init]
    properties:
      metadata: {name: "[variables('name')]", labels: "[variables('labels')]", annotations: {radapp.io/ready-timeout: 30m}}
      spec: "[union(variables('spec'), if(empty(parameters('walStorage')), createObject(), variables('wal')))]"
  # This is a Secret because an undeletion brings those back with the volumes, before there is a Cluster to compare with.
  record:
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [cluster]
    properties:
      metadata: {name: "[concat(variables('name'), '-fixed')]", labels: "[variables('labels')]"}
      stringData: {fixed: "[string(variables('fixed'))]"}
  connection:
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [cluster]
    properties:
      metadata: {name: "[variables('values').secrets.name]", labels: "[variables('labels')]"}
      stringData: &secrets
        password: "[base64ToString(reference('login').data.password)]"
        url: &url >-
          [format('postgresql://{0}:{1}@{2}:5432/{3}?sslmode=require', uriComponent(variables('username')),
          uriComponent(base64ToString(reference('login').data.password)), variables('host'), uriComponent(variables('database')))]
        connectionString: *url
outputs:
  result:
    type: secureObject
    value:
      values: "[union(variables('values'), if(greater(parameters('replicas'), 1), variables('replicaValues'), createObject()))]"
      secrets: *secrets
