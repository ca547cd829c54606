# The part of the ARM template with which an existing server keeps the scripts that it was created with, and the variables and volumes
# that go with them. No new version of a recipe thus restarts it. scripts.tf is its equivalent in Terraform.
parameters:
  updateScripts:
    type: bool
    defaultValue: false
    metadata: {description: "Whether an existing server gets this version's start scripts, which restarts it if they differ."}
functions:
  - namespace: kept
    members:
      # container returns that of the existing StatefulSet, or an empty object if nothing is kept. The first settings restart
      # a server anyway, so they replace scripts that would not read them.
      container:
        parameters: [&server {name: server, type: object, nullable: true}]
        output:
          type: object
          value: >-
            [if(or(variables('updateScripts'),
            if(empty(variables('wantedSettings')), false(), empty(setting.variable(parameters('server'), 'SETTINGS')))), createObject(),
            coalesce(tryGet(parameters('server'), 'spec', 'template', 'spec', 'containers', 0), createObject()))]
      # entries returns the entries with a name in a list of the container.
      entries:
        parameters: [*server, {name: list, type: string}, {name: name, type: string}]
        output:
          type: array
          value: >-
            [filter(coalesce(tryGet(kept.container(parameters('server')), parameters('list')), createArray()),
            lambda('e', equals(lambdaVariables('e').name, parameters('name'))))]
      # only leaves out the additions to a list of the container that the server was created without.
      only:
        parameters: [*server, {name: list, type: string}, {name: additions, type: array}]
        output:
          type: array
          value: >-
            [filter(parameters('additions'), lambda('a', or(empty(kept.container(parameters('server'))),
            not(empty(kept.entries(parameters('server'), parameters('list'), lambdaVariables('a').name))))))]
      probe:
        parameters: [{name: container, type: object}]
        output:
          type: object
          value: >-
            [if(empty(parameters('container')), if(variables('hasPeers'), variables('scriptProbe'), variables('portProbe')),
            if(empty(tryGet(parameters('container'), 'readinessProbe', 'exec')), variables('portProbe'),
            union(variables('scriptProbe'), createObject('exec', parameters('container').readinessProbe.exec))))]
      # env keeps INIT_SQL once the volume has data, because a restart would not run it. Until then, a failing one can be corrected.
      env:
        parameters: [*server, &record {name: record, type: object, nullable: true}]
        output:
          type: array
          value: >-
            [if(or(empty(kept.entries(parameters('server'), 'env', 'INIT_SQL')),
            empty(volume.writer(coalesce(parameters('server'), createObject()),
            coalesce(tryGet(parameters('record'), 'data', 'image'), ''), false()))),
            variables('env'), map(variables('env'), lambda('e', if(equals(lambdaVariables('e').name, 'INIT_SQL'),
            union(createObject('value', ''), first(kept.entries(parameters('server'), 'env', 'INIT_SQL'))), lambdaVariables('e')))))]
      warning:
        parameters: [*server, *record]
        output:
          type: string
          value: >-
            [trim(concat(
            if(or(empty(tryGet(variables('settings'), 'INIT_SQL')),
            equals(kept.env(parameters('server'), parameters('record')), variables('env'))), '', variables('initSqlWarning')), ' ',
            if(and(variables('replicated'), empty(kept.only(parameters('server'), 'env', variables('peersEnv')))),
            variables('replicasWarning'), '')))]
variables:
  updateScripts: "[parameters('updateScripts')]"
  initSqlWarning: >-
    The changed initSql has not run, because the database exists already: undo the change, and run the statements yourself
    (docs/reference/data-services.md#the-owner).
  replicasWarning: >-
    With the scripts of 0.2.0, a first pod that loses its volume may start empty beside its replicas: set updateScripts, which restarts
    the servers.
resources:
  earlierServer:
    existing: true
    "@options": {nullIfNotFound: []}
    import: kubernetes
    type: apps/StatefulSet@v1
    properties: {metadata: {name: "[variables('name')]"}}
outputs:
  recipeWarning:
    type: string
    value: "[if(variables('hasPeers'), kept.warning(reference('earlierServer'), reference('earlierRecord')), '')]"
