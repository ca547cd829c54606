metadata: {description: "A Redis server with optional read replicas."}
parameters:
  settings:
    type: object
    defaultValue: {}
    metadata: {description: "Values for maxclients, maxmemory and maxmemory-policy."}
variables:
  product: redis
  officialImage: "docker.io/library/redis:7.4"
  pin: -bookworm
  alpineProblem: "The Alpine images of Redis have no bash, which this recipe needs: set image to a Debian variant."
  port: 6379
  memory: {S: 64Mi, M: 512Mi, L: 1Gi}
  fixedPrimary: true
  twoPasswords: true
  # The readiness probe of a replica logs in with the password with which its pod has started.
  rotationRestarts: "[format('app.kubernetes.io/instance={0},apps.kubernetes.io/pod-index!=0', variables('name'))]"
  settings: {}
  wantedSettings: "[parameters('settings')]"
  settingRules:
    maxclients: {kind: count, min: 20, max: 100000}
    maxmemory: {kind: size, min: 4, max: 1048576}
    maxmemory-policy:
      kind: choice
      of: [noeviction, allkeys-lru, allkeys-lfu, allkeys-random, volatile-lru, volatile-lfu, volatile-random, volatile-ttl]
  firstMajor: 5
  lastMinor: {"5": 0, "6": 2, "7": 4}
  oldestOpened: 0
  versionRule: Redis cannot read the files of a newer version
  serverProblems:
    - >-
      [if(or(contains(parameters('settings'), 'maxmemory'),
      equals(coalesce(tryGet(parameters('settings'), 'maxmemory-policy'), 'noeviction'), 'noeviction')),
      '', 'The setting maxmemory-policy evicts nothing without maxmemory: set that too.')]
  values: {username: default, tls: false}
outputs:
  result:
    value:
      secrets: &secrets
        password: "[base64ToString(reference('secret').data.password)]"
        url: >-
          [format('redis://default:{0}@{1}:6379/0', uriComponent(base64ToString(reference('secret').data.password)), variables('host'))]
        connectionString: >-
          [format('{0}:6379,password={1},ssl=False,abortConnect=False',
          variables('host'), base64ToString(reference('secret').data.password))]
resources: {connection: {properties: {stringData: *secrets}}}
