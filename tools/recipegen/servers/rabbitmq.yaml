metadata: {description: "A RabbitMQ broker or cluster with one user."}
parameters:
  username: {type: string, defaultValue: "radial", metadata: {description: Name of the user if the resource has none.}}
variables:
  product: rabbitmq
  officialImage: "docker.io/library/rabbitmq:4.2"
  port: 5672
  memory: {S: 256Mi}
  queue: "[coalesce(tryGet(variables('properties'), 'queue'), parameters('context').resource.name)]"
  passwordSecret: "[last(split(coalesce(tryGet(variables('properties'), 'password'), ''), '/'))]"
  suppliedSecrets: >-
    [if(empty(variables('passwordSecret')), createObject(),
    createObject('PASSWORD', createObject('name', variables('passwordSecret'), 'key', 'password')))]
  settings:
    USERNAME: "[coalesce(tryGet(variables('properties'), 'username'), parameters('username'))]"
    # Clients of the other types declare the queue, possibly with other options.
    QUEUE: "[if(equals(toLower(parameters('context').resource.type), 'radius.messaging/rabbitmq'), variables('queue'), '')]"
    QUEUE_TYPE: "[if(variables('replicated'), 'quorum', 'classic')]"
    RABBITMQ_CONF_ENV_FILE: /tmp/rabbitmq-env.conf
  firstMajor: 3
  lastMinor: {"3": 13}
  oldestOpened: "[if(contains(range(400, 3), variables('series')), 31300, mul(sub(variables('series'), 1), 100))]"
  versionRule: RabbitMQ cannot be downgraded, and an upgrade cannot skip a minor version, except from 3.13 up to 4.2
  serverProblems:
    - "[if(equals(mod(parameters('replicas'), 2), 0), 'The servers need a majority to elect a leader: set replicas to an odd number.', '')]"
  values: {vHost: /, username: "[variables('settings').USERNAME]", queue: "[variables('queue')]", tls: false}
outputs:
  result:
    value:
      secrets: &secrets >-
        [if(empty(variables('passwordSecret')), createObject('password', base64ToString(reference('secret').data.password),
        'uri', format('amqp://{0}:{1}@{2}:5672/%2F', uriComponent(variables('settings').USERNAME),
        uriComponent(base64ToString(reference('secret').data.password)), variables('host'))), createObject())]
resources: {connection: {properties: {stringData: *secrets}}}
