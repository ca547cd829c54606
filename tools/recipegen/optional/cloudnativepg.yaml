$schema: https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#
languageVersion: "2.0"
contentVersion: 1.0.0.0
metadata: {description: "A PostgreSQL cluster of the CloudNativePG operator, with failover, TLS and point-in-time recovery."}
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
  serviceName:
    type: string
    defaultValue: ""
    metadata: {description: "Name of one more Service, for clients that need a host that is known in advance. If empty, there is none."}
  settings: {type: object, defaultValue: {}, metadata: {description: "Settings of PostgreSQL, such as max_connections."}}
  requireTls: {type: bool, defaultValue: false, metadata: {description: Whether the servers reject connections without TLS.}}
  returnCa: {type: bool, defaultValue: false, metadata: {description: Whether clients get the servers' CA as the value caCertificate.}}
  affinity: {type: object, defaultValue: {}, metadata: {description: "The Cluster's spec.affinity, such as a topologyKey or tolerations."}}
  pod:
    type: object
    defaultValue: {}
    additionalProperties: false
    properties:
      labels: &texts {type: object, nullable: true, additionalProperties: {type: string}}
      annotations: *texts
      nodeSelector: *texts
      tolerations:
        type: array
        nullable: true
        items:
          type: object
          additionalProperties: false
          properties:
            key: &text {type: string, nullable: true}
            operator: *text
            value: *text
            effect: {type: string, nullable: true, allowedValues: ["", NoSchedule, PreferNoSchedule, NoExecute]}
            tolerationSeconds: {type: int, nullable: true}
      affinity:
        type: object
        nullable: true
        additionalProperties: false
        properties: {nodeAffinity: &rules {type: object, nullable: true}, podAffinity: *rules, podAntiAffinity: *rules}
      priorityClassName: *text
      imagePullSecrets: {type: array, nullable: true, items: {type: object, additionalProperties: false, properties: {name: {type: string}}}}
    metadata:
      locked: true
      description: >-
        Labels, annotations, nodeSelector, tolerations, affinity, priorityClassName and imagePullSecrets of the pods. A change restarts
        the servers.
  locale:
    type: string
    defaultValue: ""
    metadata: {description: "Collation and character type of a new cluster. If empty, it is en_US.utf8, or C.utf8 in a minimal image."}
  backupBucket:
    type: string
    defaultValue: ""
    metadata: {description: "URL of an S3 bucket for the archive, as https://HOST/BUCKET/PREFIX. A change restarts the servers."}
  backupSecret:
    type: string
    defaultValue: ""
    metadata: {description: "Secret with the keys accountName, accountKey and region for backupBucket."}
  backupSchedule:
    type: string
    defaultValue: ""
    metadata: {description: "Cron schedule of base backups, in UTC. If empty, there are none."}
  backupKeep:
    type: int
    defaultValue: 7
    minValue: 1
    metadata: {description: "Days that stay recoverable, or weeks, months or years if the schedule names weekdays, days or months."}
  backupDays:
    type: int
    defaultValue: 0
    minValue: 0
    metadata: {description: "Days that stay recoverable, whatever the schedule. If 0, backupKeep decides."}
  backupChecksums:
    type: bool
    defaultValue: false
    metadata: {description: "Whether every upload has a checksum, as Object Lock requires. New archives in Amazon S3 have them anyway."}
  restoreFrom:
    type: string
    defaultValue: ""
    metadata: {description: "Folder of an archive from which a new cluster is recovered, as radial backup list shows it."}
  restoreTime:
    type: string
    defaultValue: ""
    metadata: {description: "Time at which the recovery stops, such as 2026-05-04T09:30:00Z. If empty, it replays the whole archive."}
  restoreBackup:
    type: string
    defaultValue: ""
    metadata: {description: "Base backup with which the recovery begins. Without restoreTime, it stops at the end of that backup."}
  restoreBucket: {type: string, defaultValue: "", metadata: {description: "Bucket of restoreFrom. If empty, it is backupBucket."}}
  restoreSecret: {type: string, defaultValue: "", metadata: {description: "Secret for restoreBucket. If empty, it is backupSecret."}}
  generatedSeed:
    type: string
    defaultValue: "[newGuid()]"
    metadata: {description: Generated value from which the folder of a new cluster gets its name. Leave it unset.}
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
            database: "[first(items(parameters('spec').bootstrap)).value.database]"
            username: "[first(items(parameters('spec').bootstrap)).value.owner]"
            initSql: >-
              [coalesce(tryGet(coalesce(tryGet(parameters('spec').bootstrap, 'initdb'), variables('spec').bootstrap.initdb),
              'postInitApplicationSQLRefs', 'secretRefs', 0, 'key'), '')]
            storageClass: "[coalesce(tryGet(parameters('spec').storage, 'storageClass'), '')]"
            major version: "[cluster.majorVersion(parameters('spec').imageName)]"
      majorVersion:
        parameters: [{name: image, type: string}]
        output: {type: string, value: "[first(split(last(split(first(split(parameters('image'), '@')), ':')), createArray('.', '-')))]"}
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
      # spec returns the whole spec. A cluster that has been recovered once is not recovered again when its Cluster is replaced,
      # because the folder lacks all later rows.
      spec:
        parameters: &earlier [{name: cluster, type: object, nullable: true}, {name: record, type: object, nullable: true}]
        output:
          type: object
          value: >-
            [shallowMerge(createArray(variables('spec'), variables('options'), cache.spec(parameters('cluster')),
            cluster.environment(parameters('cluster')),
            if(and(variables('recovers'),
            or(empty(parameters('record')), not(empty(tryGet(parameters('cluster'), 'spec', 'bootstrap', 'recovery'))))),
            variables('recovery'), cluster.initialization(origin.find(parameters('cluster'), parameters('record')).locale)),
            if(variables('archives'), archive.plugins(parameters('cluster'),
            archive.prefix(origin.find(parameters('cluster'), parameters('record')).distribution)), createObject())))]
      # environment returns the servers' variables. Two of them record what the Clusters of earlier releases lack.
      environment:
        parameters: [{name: cluster, type: object, nullable: true}]
        output:
          type: object
          value:
            env: >-
              [concat(variables('spec').env,
              if(empty(cache.spec(parameters('cluster'))), createArray(), createArray(variables('cacheMark'))),
              if(archive.hasChecksums(parameters('cluster')), createArray(variables('checksumMark')), createArray()))]
      # C is the operator's default, and is left out so that the Clusters of earlier releases stay as they are.
      initialization:
        parameters: [{name: locale, type: string}]
        output:
          type: object
          value:
            bootstrap:
              initdb: >-
                [union(variables('spec').bootstrap.initdb, if(equals(parameters('locale'), 'C'), createObject(),
                createObject('localeCollate', parameters('locale'), 'localeCType', parameters('locale'))))]

  # These follow recipes/shared/placement.bicep.
  - namespace: placement
    members:
      withoutEmpty:
        parameters: [{name: fields, type: object}]
        output:
          type: object
          value: >-
            [toObject(filter(items(parameters('fields')), lambda('f', not(empty(lambdaVariables('f').value)))),
            lambda('f', lambdaVariables('f').key), lambda('f', lambdaVariables('f').value))]
      withAffinity:
        parameters: [{name: pod, type: object}, {name: affinity, type: object}]
        output:
          type: object
          value: >-
            [placement.withoutEmpty(shallowMerge(createArray(parameters('pod'),
            createObject('affinity', placement.withoutEmpty(parameters('affinity'))))))]
      isReserved:
        parameters: [{name: key, type: string}]
        output:
          type: bool
          value: >-
            [or(contains(variables('reservedKeys'), parameters('key')), not(empty(filter(variables('reservedDomains'),
            lambda('d', contains(concat('.', parameters('key')), concat('.', lambdaVariables('d'), '/')))))))]

  - namespace: cache
    members:
      # spec returns the fields that size the cache. A Cluster that was created without them gets none, because they would restart it.
      spec:
        parameters: [{name: cluster, type: object, nullable: true}]
        output:
          type: object
          value: >-
            [if(or(empty(parameters('cluster')),
            contains(coalesce(tryGet(parameters('cluster'), 'spec', 'env'), createArray()), variables('cacheMark'))),
            variables('cacheSpec'), createObject())]

  # The origin of a cluster's data is its locale, the distribution whose C library has sorted its indexes, and its recovery.
  - namespace: origin
    members:
      find:
        parameters: *earlier
        output:
          type: object
          value: >-
            [if(not(empty(parameters('record'))),
            if(contains(parameters('record').data, 'origin'), base64ToJson(parameters('record').data.origin), variables('plainOrigin')),
            if(empty(parameters('cluster')), variables('origin'), origin.of(parameters('cluster').spec)))]
      of:
        parameters: [{name: spec, type: object}]
        output:
          type: object
          value:
            locale: "[origin.locale(parameters('spec').bootstrap)]"
            distribution: >-
              [if(equals(origin.locale(parameters('spec').bootstrap), 'C'), '', origin.distribution(parameters('spec').imageName))]
            recovery: >-
              [if(contains(parameters('spec').bootstrap, 'recovery'),
              concat(parameters('spec').externalClusters[0].plugin.parameters.serverName,
              ' ', coalesce(tryGet(parameters('spec').bootstrap.recovery, 'recoveryTarget', 'backupID'), ''),
              ' ', coalesce(tryGet(parameters('spec').bootstrap.recovery, 'recoveryTarget', 'targetTime'), '')), '')]
      locale:
        parameters: [{name: bootstrap, type: object}]
        output:
          type: string
          value: >-
            [if(contains(parameters('bootstrap'), 'recovery'), variables('locale'),
            coalesce(tryGet(parameters('bootstrap'), 'initdb', 'localeCollate'), 'C'))]
      distribution:
        parameters: [{name: image, type: string}]
        output:
          type: string
          value: >-
            [join(intersection(variables('distributions'), split(last(split(first(split(parameters('image'), '@')), ':')), '-')), '')]
      sortsAlike:
        parameters: [{name: distribution, type: string}]
        output:
          type: bool
          value: "[or(empty(variables('distribution')), contains(createArray('', variables('distribution')), parameters('distribution')))]"
      # check refuses a run that asks for another origin. The parameters of a recovery may go once it is complete.
      check:
        parameters: [{name: before, type: object}, {name: complete, type: bool}]
        output:
          type: bool
          value: >-
            [if(and(not(equals(parameters('before').recovery, variables('origin').recovery)),
            or(variables('recovers'), not(parameters('complete')))), fail(variables('recoveryProblem')),
            if(not(contains(createArray('', parameters('before').locale), variables('chosenLocale'))),
            fail(format(variables('fixedProblem'), format('locale "{0}"', parameters('before').locale))),
            if(origin.sortsAlike(parameters('before').distribution), true(),
            fail(format(variables('fixedProblem'), format(variables('distributionRule'), parameters('before').distribution))))))]
      record:
        parameters: [{name: origin, type: object}]
        output:
          type: object
          value: >-
            [if(equals(parameters('origin'), variables('plainOrigin')), createObject(),
            createObject('origin', string(parameters('origin'))))]

  - namespace: archive
    members:
      # A folder is GROUP.NAME.DATABASE.USER.VERSION.SUFFIX, which tells what a recovery needs when only the bucket is left.
      # The suffix begins with a hash of the bucket, so that a cluster never returns to a folder that lacks a part of its log.
      prefix:
        parameters: [{name: distribution, type: string}]
        output:
          type: string
          value: >-
            [format('{0}.{1}.{2}{3}.{4}', variables('folderOwner'), variables('folderLogin'), variables('fixed')['major version'],
            if(empty(parameters('distribution')), '', concat('-', parameters('distribution'))), variables('bucketHash'))]
      # hasChecksums is true in Amazon S3, unless the Cluster already archives there without them, because they would restart it.
      hasChecksums:
        parameters: [{name: cluster, type: object, nullable: true}]
        output:
          type: bool
          value: >-
            [and(variables('archives'), or(variables('wantsChecksums'), and(bucket.isAmazon(variables('backupBucket')),
            or(contains(coalesce(tryGet(parameters('cluster'), 'spec', 'env'), createArray()), variables('checksumMark')),
            not(startsWith(last(split(coalesce(tryGet(parameters('cluster'), 'spec', 'plugins', 0, 'parameters', 'serverName'), ''), '.')),
            variables('bucketHash')))))))]
      # word returns a name, or its hash if it does not suit the name of a folder.
      word:
        parameters: [{name: text, type: string}]
        output:
          type: string
          value: >-
            [if(empty(filter(range(0, length(parameters('text'))), lambda('i', or(greater(lambdaVariables('i'), 40),
            not(contains('abcdefghijklmnopqrstuvwxyz0123456789_-', toLower(substring(parameters('text'), lambdaVariables('i'), 1)))))))),
            parameters('text'), concat('--', uniqueString(parameters('text'))))]
      # A running Cluster would overwrite a used folder. So it keeps its own, or gets one that only its present state can name.
      plugins:
        parameters: [{name: cluster, type: object, nullable: true}, {name: prefix, type: string}]
        output:
          type: object
          value:
            plugins:
              - name: "[variables('plugin')]"
                enabled: true
                isWALArchiver: true
                parameters:
                  barmanObjectName: "[variables('archiveName')]"
                  serverName: >-
                    [if(empty(parameters('cluster')), concat(parameters('prefix'), variables('newSuffix')),
                    if(startsWith(coalesce(tryGet(parameters('cluster').spec, 'plugins', 0, 'parameters', 'serverName'), ''),
                    parameters('prefix')), parameters('cluster').spec.plugins[0].parameters.serverName,
                    concat(parameters('prefix'),
                    uniqueString(parameters('cluster').metadata.uid, string(tryGet(parameters('cluster').metadata, 'generation'))))))]

  - namespace: bucket
    members:
      problem:
        parameters: [{name: kind, type: string}, {name: url, type: string}, {name: secret, type: string}]
        output:
          type: string
          value: >-
            [if(or(not(contains(createArray('http:,', 'https:,'), join(take(split(parameters('url'), '/'), 2), ','))),
            empty(tryGet(split(parameters('url'), '/'), 2)), empty(tryGet(split(parameters('url'), '/'), 3)),
            greater(length(split(parameters('url'), createArray('@', '?', '#'))), 1)),
            format('The parameter {0}Bucket must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without keys.',
            parameters('kind')),
            if(empty(parameters('secret')), format('The parameter {0}Bucket needs {0}Secret.', parameters('kind')), ''))]
      # isAmazon also looks for a label of S3, because load balancers and machines have names under amazonaws.com too.
      isAmazon:
        parameters: [{name: url, type: string}]
        output:
          type: bool
          value: >-
            [and(contains(bucket.labels(parameters('url')), '.amazonaws.'), not(contains(bucket.labels(parameters('url')), '.elb.')),
            or(contains(bucket.labels(parameters('url')), '.s3.'), contains(bucket.labels(parameters('url')), '.s3-')))]
      labels:
        parameters: [{name: url, type: string}]
        output: {type: string, value: "[concat('.', toLower(coalesce(tryGet(split(parameters('url'), '/'), 2), '')))]"}
      # sidecar returns the settings of the plugin's container. It gets the variables of both ObjectStores, so the source of a
      # recovery must not turn off the checksums of the archive.
      sidecar:
        parameters: [{name: url, type: string}, {name: checksums, type: bool}]
        output:
          type: object
          value: >-
            [union(variables('sidecar'), if(not(parameters('checksums')),
            createObject('env', createArray(variables('noRequestChecksums'), variables('noResponseChecksums'))),
            if(bucket.isAmazon(parameters('url')), createObject(), createObject('env', createArray(variables('noResponseChecksums'))))))]
      # store returns the spec of an ObjectStore from which nothing is deleted.
      store:
        parameters: [{name: url, type: string}, {name: secret, type: string}, {name: checksums, type: bool}]
        output:
          type: object
          value:
            configuration:
              endpointURL: "[join(take(split(parameters('url'), '/'), 3), '/')]"
              destinationPath: >-
                [concat('s3://', join(filter(skip(split(parameters('url'), '/'), 3), lambda('p', not(empty(lambdaVariables('p'))))), '/'))]
              s3Credentials:
                accessKeyId: {name: "[parameters('secret')]", key: accountName}
                secretAccessKey: {name: "[parameters('secret')]", key: accountKey}
                region: {name: "[parameters('secret')]", key: region}
              data: {compression: gzip, immediateCheckpoint: true}
              wal: {compression: gzip}
            instanceSidecarConfiguration: "[bucket.sidecar(parameters('url'), parameters('checksums'))]"
      # The plugin neither trims keys nor has defaults for them, so it reads a copy. That also returns with an undeleted
      # database, and stands in for the user's Secret while that is missing.
      keys:
        parameters: [{name: name, type: string}, {name: secret, type: object, nullable: true}, {name: copy, type: object, nullable: true}]
        output:
          type: object
          value: >-
            [if(not(empty(bucket.key(parameters('secret'), 'accountKey', ''))), bucket.trimmed(parameters('secret')),
            if(equals(tryGet(parameters('copy'), 'metadata', 'annotations', 'radapp.io/copy-of'), parameters('name')),
            bucket.trimmed(parameters('copy')),
            fail(format('Namespace {0} has no Secret {1} with the key accountKey: create it with the keys of the bucket.',
            variables('namespace'), parameters('name')))))]
      trimmed:
        parameters: [{name: secret, type: object}]
        output:
          type: object
          value:
            accountName: "[bucket.key(parameters('secret'), 'accountName', 'radial')]"
            accountKey: "[bucket.key(parameters('secret'), 'accountKey', '')]"
            region: "[bucket.key(parameters('secret'), 'region', 'us-east-1')]"
      key:
        parameters: [{name: secret, type: object, nullable: true}, {name: key, type: string}, {name: default, type: string}]
        output:
          type: string
          value: >-
            [if(empty(tryGet(parameters('secret'), 'data', parameters('key'))), parameters('default'),
            trim(replace(base64ToString(parameters('secret').data[parameters('key')]), variables('byteOrderMark'), '')))]
variables:
  properties: "[coalesce(tryGet(parameters('context').resource, 'properties'), createObject())]"
  database: "[coalesce(tryGet(variables('properties'), 'database'), 'postgres_db')]"
  username: "[coalesce(tryGet(variables('properties'), 'username'), 'app')]"
  suppliedPassword: "[coalesce(tryGet(variables('properties'), 'password'), '')]"
  initSql: "[coalesce(tryGet(variables('properties'), 'initSql'), '')]"
  problems:
    - >-
      [join(map(filter(concat(objectKeys(coalesce(tryGet(variables('placement'), 'labels'), createObject())),
      objectKeys(coalesce(tryGet(variables('placement'), 'annotations'), createObject()))),
      lambda('k', placement.isReserved(toLower(lambdaVariables('k'))))),
      lambda('k', format('The label or annotation {0} is reserved: remove it from the parameter pod.', lambdaVariables('k')))), ' ')]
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
    - "[if(variables('archives'), bucket.problem('backup', parameters('backupBucket'), parameters('backupSecret')), '')]"
    - >-
      [if(empty(variables('schedule')), '', if(not(variables('archives')), 'The parameter backupSchedule needs backupBucket.',
      if(equals(length(variables('schedule')), 5), '', 'The parameter backupSchedule must have five fields, such as "0 3 * * *".')))]
    - >-
      [if(variables('recovers'), bucket.problem('restore', variables('restoreBucket'), variables('restoreSecret')),
      if(empty(variables('target')), '', 'The parameters restoreTime and restoreBackup need restoreFrom.'))]
    # The operator would create a database that the folder lacks, and report the empty one as recovered.
    - >-
      [if(not(variables('recovers')), '', if(or(not(equals(length(variables('source')), 6)), contains(parameters('restoreFrom'), '/')),
      'The parameter restoreFrom must be a folder that `radial backup list` shows.',
      if(not(equals(join(take(skip(variables('source'), 2), 2), '.'), variables('folderLogin'))),
      format('The folder of restoreFrom has the database {0} of the user {1}: set database and username as the old resource had them.',
      variables('source')[2], variables('source')[3]),
      if(and(equals(first(split(variables('source')[4], '-')), cluster.majorVersion(parameters('image'))),
      origin.sortsAlike(origin.distribution(variables('source')[4]))), '',
      format('The folder of restoreFrom needs PostgreSQL {0}: use a recipe that is registered with such an image.',
      variables('source')[4])))))]
  problem: "[trim(join(variables('problems'), ' '))]"
  fixedProblem: >-
    An existing cluster cannot change its {0}: take the change back, or move the data into a new resource with `radial resource copy`.
  distributionRule: distribution "{0}", whose C library has sorted its indexes
  recoveryProblem: >-
    A recovery fills only a new resource, and this one has data: take the change of restoreFrom, restoreTime or restoreBackup back, or
    use another name. To give its data up, delete it and purge its entry of `radial recovery list`.
  name: >-
    [if(empty(variables('problem')), concat('pg-', uniqueString(toLower(parameters('context').resource.id))), fail(variables('problem')))]
  labels: {app.kubernetes.io/name: postgresql, app.kubernetes.io/instance: "[variables('name')]", app.kubernetes.io/managed-by: radial}
  namespace: "[parameters('context').runtime.kubernetes.namespace]"
  suffix: "[format('.{0}.svc', variables('namespace'))]"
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
        value: >-
          [uniqueString(string(variables('configuration')), concat(string(empty(parameters('walStorage'))), parameters('backupBucket'),
          if(empty(variables('affinity')), '', string(variables('affinity'))),
          if(empty(variables('placement')), '', string(variables('placement')))))]
  # The operator's disruption budget lets no primary go, so it would block every drain of a single server's node.
  options: >-
    [union(if(empty(parameters('walStorage')), createObject(), variables('wal')),
    if(equals(parameters('replicas'), 1), createObject('enablePDB', false()), createObject()),
    placement.withoutEmpty(variables('podFields')))]
  fixed: "[cluster.fixed(variables('spec'))]"

  placement: "[placement.withAffinity(parameters('pod'), coalesce(tryGet(parameters('pod'), 'affinity'), createObject()))]"
  jobPlacement: "[placement.withAffinity(variables('placement'), createObject('nodeAffinity', variables('podAffinity').nodeAffinity))]"
  podAffinity:
    nodeSelector: "[tryGet(variables('placement'), 'nodeSelector')]"
    tolerations: "[tryGet(variables('placement'), 'tolerations')]"
    nodeAffinity: "[tryGet(variables('placement'), 'affinity', 'nodeAffinity')]"
    additionalPodAffinity: "[tryGet(variables('placement'), 'affinity', 'podAffinity')]"
    additionalPodAntiAffinity: "[tryGet(variables('placement'), 'affinity', 'podAntiAffinity')]"
  # A team may set the parameter affinity, so each field of the Owner replaces that of the team.
  affinity: >-
    [if(empty(variables('placement')), parameters('affinity'),
    shallowMerge(createArray(parameters('affinity'), placement.withoutEmpty(variables('podAffinity')))))]
  podMetadata: {labels: "[tryGet(variables('placement'), 'labels')]", annotations: "[tryGet(variables('placement'), 'annotations')]"}
  podFields:
    affinity: "[variables('affinity')]"
    inheritedMetadata: "[placement.withoutEmpty(variables('podMetadata'))]"
    priorityClassName: "[tryGet(variables('placement'), 'priorityClassName')]"
    imagePullSecrets: "[tryGet(variables('placement'), 'imagePullSecrets')]"
  reservedKeys:
    [app.kubernetes.io/name, app.kubernetes.io/instance, app.kubernetes.io/managed-by, controller-revision-hash, controller-uid, job-name,
     role]
  reservedDomains: [radapp.io, ankka.thinkmorestupidless.com, cnpg.io, apps.kubernetes.io, batch.kubernetes.io, statefulset.kubernetes.io]

  # Kubernetes takes a limit for a missing request. A request with another unit than these counts as none.
  request: >-
    [string(coalesce(tryGet(variables('spec').resources, 'requests', 'memory'),
    tryGet(variables('spec').resources, 'limits', 'memory'), 0))]
  units: {B: 1, kB: 1000, MB: 1000000, GB: 1000000000, TB: 1000000000000, KiB: 1024, MiB: 1048576, GiB: 1073741824, TiB: 1099511627776}
  requestUnit: "[join(split(variables('request'), split('0 1 2 3 4 5 6 7 8 9 .', ' ')), '')]"
  requestParts: >-
    [split(concat('0', take(variables('request'), sub(length(variables('request')), length(variables('requestUnit')))), '.'), '.')]
  requestBytes: >-
    [if(and(endsWith(variables('request'), variables('requestUnit')), not(equals(variables('requestUnit'), 'm'))),
    div(mul(int(concat(variables('requestParts')[0], take(concat(variables('requestParts')[1], '000'), 3))),
    coalesce(tryGet(variables('units'), concat(variables('requestUnit'), 'B')), 0)), 1000), 0)]
  cacheMegabytes: "[div(variables('requestBytes'), mul(4, variables('units').MiB))]"
  cacheSetting: {parameters: {shared_buffers: "[format('{0}MB', variables('cacheMegabytes'))]"}}
  cacheMark: {name: RADIAL_SIZES_CACHE, value: "true"}
  cacheSpec:
    postgresql: >-
      [union(if(greater(variables('cacheMegabytes'), 0), variables('cacheSetting'), createObject()), variables('spec').postgresql)]

  chosenLocale: "[parameters('locale')]"
  locale: "[if(empty(parameters('locale')), if(contains(parameters('image'), '-minimal'), 'C.utf8', 'en_US.utf8'), parameters('locale'))]"
  distributions: [bullseye, bookworm, trixie, forky, jammy, noble, ubi8, ubi9, ubi10]
  distribution: "[origin.distribution(parameters('image'))]"
  origin: >-
    [origin.of(shallowMerge(createArray(variables('spec'),
    if(variables('recovers'), variables('recovery'), cluster.initialization(variables('locale'))))))]
  plainOrigin: {locale: C, distribution: "", recovery: ""}

  plugin: barman-cloud.cloudnative-pg.io
  archives: "[not(empty(parameters('backupBucket')))]"
  archiveName: "[concat(variables('name'), '-archive')]"
  bucketHash: "[take(uniqueString(parameters('backupBucket')), 5)]"
  newSuffix: "[uniqueString(parameters('generatedSeed'))]"
  idParts: "[split(replace(toLower(parameters('context').resource.id), '.', '_'), '/')]"
  folderOwner: "[concat(variables('idParts')[add(indexOf(variables('idParts'), 'resourcegroups'), 1)], '.', last(variables('idParts')))]"
  folderLogin: "[concat(archive.word(variables('database')), '.', archive.word(variables('username')))]"
  byteOrderMark: "[json('\"\\ufeff\"')]"
  backupBucket: "[parameters('backupBucket')]"
  wantsChecksums: "[parameters('backupChecksums')]"
  checksumMark: {name: RADIAL_ARCHIVE_CHECKSUMS, value: "true"}
  # Many buckets outside AWS refuse the checksums that its library sends by default.
  noRequestChecksums: {name: AWS_REQUEST_CHECKSUM_CALCULATION, value: when_required}
  noResponseChecksums: {name: AWS_RESPONSE_CHECKSUM_VALIDATION, value: when_required}
  sidecar:
    # A quota that demands limits of the server demands them of the sidecar too.
    resources: >-
      [union(createObject('requests', createObject('cpu', '50m', 'memory', '128Mi')),
      if(contains(parameters('resources'), 'limits'), createObject('limits', createObject('cpu', '1', 'memory', '1Gi')), createObject()))]
  macros:
    "@hourly": 0 * * * *
    "@daily": 0 0 * * *
    "@midnight": 0 0 * * *
    "@weekly": 0 0 * * 0
    "@monthly": 0 0 1 * *
    "@yearly": 0 0 1 1 *
    "@annually": 0 0 1 1 *
  schedule: >-
    [filter(split(coalesce(tryGet(variables('macros'), trim(parameters('backupSchedule'))), trim(parameters('backupSchedule'))), ' '),
    lambda('f', not(empty(lambdaVariables('f')))))]
  # The plugin keeps a period and not a number. This one is long enough for backupKeep scheduled backups.
  daysPerBackup: >-
    [if(empty(variables('schedule')), 0, if(not(contains('*?', coalesce(tryGet(variables('schedule'), 3), '*'))), 366,
    if(not(contains('*?', coalesce(tryGet(variables('schedule'), 2), '*'))), 31, if(contains('*?', last(variables('schedule'))), 1, 7))))]
  days: "[if(equals(parameters('backupDays'), 0), mul(parameters('backupKeep'), variables('daysPerBackup')), parameters('backupDays'))]"
  retention: "[if(equals(variables('days'), 0), createObject(), createObject('retentionPolicy', format('{0}d', variables('days'))))]"

  recovers: "[not(empty(parameters('restoreFrom')))]"
  source: "[split(parameters('restoreFrom'), '.')]"
  sourceName: "[concat(variables('name'), '-source')]"
  restoreBucket: "[if(empty(parameters('restoreBucket')), parameters('backupBucket'), parameters('restoreBucket'))]"
  restoreSecret: "[if(empty(parameters('restoreSecret')), parameters('backupSecret'), parameters('restoreSecret'))]"
  target: >-
    [union(if(empty(parameters('restoreBackup')), createObject(), createObject('backupID', parameters('restoreBackup'))),
    if(not(empty(parameters('restoreTime'))), createObject('targetTime', parameters('restoreTime')),
    if(empty(parameters('restoreBackup')), createObject(), createObject('targetImmediate', true()))))]
  recovery:
    bootstrap:
      recovery: >-
        [union(createObject('source', 'source', 'database', variables('database'), 'owner', variables('username'),
        'secret', variables('initdb').secret),
        if(empty(variables('target')), createObject(), createObject('recoveryTarget', variables('target'))))]
    externalClusters:
      - name: source
        plugin:
          name: "[variables('plugin')]"
          enabled: true
          isWALArchiver: false
          parameters: {barmanObjectName: "[variables('sourceName')]", serverName: "[parameters('restoreFrom')]"}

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
  earlierRecord: &existing
    existing: true
    "@options": {nullIfNotFound: []}
    import: kubernetes
    type: core/Secret@v1
    properties: {metadata: {name: "[concat(variables('name'), '-fixed')]"}}
  # These two do not exist. Reading them fails if the plugin's kind or the server's right is missing.
  barmanCloudPlugin:
    existing: true
    "@options": {nullIfNotFound: []}
    condition: "[or(variables('archives'), variables('recovers'))]"
    import: kubernetes
    type: barmancloud.cnpg.io/ObjectStore@v1
    properties: {metadata: {name: "[variables('name')]"}}
  scheduledBackups:
    existing: true
    "@options": {nullIfNotFound: []}
    condition: "[not(empty(variables('schedule')))]"
    import: kubernetes
    type: postgresql.cnpg.io/ScheduledBackup@v1
    properties: {metadata: {name: "[variables('name')]"}}
  backupSecret: {<<: *existing, condition: "[variables('archives')]", properties: {metadata: {name: "[parameters('backupSecret')]"}}}
  restoreSecret: {<<: *existing, condition: "[variables('recovers')]", properties: {metadata: {name: "[variables('restoreSecret')]"}}}
  earlierArchiveKeys: {<<: *existing, condition: "[variables('archives')]", properties: {metadata: {name: "[variables('archiveName')]"}}}
  earlierSourceKeys: {<<: *existing, condition: "[variables('recovers')]", properties: {metadata: {name: "[variables('sourceName')]"}}}
  # All other objects depend on this one, so that a refused run changes none. Its user name is evaluated after all checks.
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
          last(createArray(
          origin.check(origin.find(reference('earlierCluster'), reference('earlierRecord')), not(empty(reference('earlierRecord')))),
          if(or(variables('archives'), variables('recovers')), reference('barmanCloudPlugin'), null()),
          if(empty(variables('schedule')), null(), reference('scheduledBackups')),
          if(variables('archives'), bucket.keys(parameters('backupSecret'), reference('backupSecret'),
          reference('earlierArchiveKeys')), null()),
          if(variables('recovers'), bucket.keys(variables('restoreSecret'), reference('restoreSecret'),
          reference('earlierSourceKeys')), null()),
          variables('username'))))]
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
  archiveKeys:
    condition: "[variables('archives')]"
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [login]
    properties:
      metadata:
        name: "[variables('archiveName')]"
        labels: "[variables('labels')]"
        annotations: {radapp.io/copy-of: "[parameters('backupSecret')]", radapp.io/replace: "accountName,accountKey,region"}
      stringData: "[bucket.keys(parameters('backupSecret'), reference('backupSecret'), reference('earlierArchiveKeys'))]"
  archive:
    condition: "[variables('archives')]"
    import: kubernetes
    type: barmancloud.cnpg.io/ObjectStore@v1
    dependsOn: [archiveKeys]
    properties:
      metadata:
        name: "[variables('archiveName')]"
        labels: "[variables('labels')]"
        annotations: &unawaited {radapp.io/ready-condition: none}
      spec: >-
        [union(bucket.store(parameters('backupBucket'), variables('archiveName'), archive.hasChecksums(reference('earlierCluster'))),
        variables('retention'))]
  sourceKeys:
    condition: "[variables('recovers')]"
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [login]
    properties:
      metadata:
        name: "[variables('sourceName')]"
        labels: "[variables('labels')]"
        annotations: {radapp.io/copy-of: "[variables('restoreSecret')]", radapp.io/replace: "accountName,accountKey,region"}
      stringData: "[bucket.keys(variables('restoreSecret'), reference('restoreSecret'), reference('earlierSourceKeys'))]"
  source:
    condition: "[variables('recovers')]"
    import: kubernetes
    type: barmancloud.cnpg.io/ObjectStore@v1
    dependsOn: [sourceKeys]
    properties:
      metadata: {name: "[variables('sourceName')]", labels: "[variables('labels')]", annotations: *unawaited}
      spec: "[bucket.store(variables('restoreBucket'), variables('sourceName'), archive.hasChecksums(reference('earlierCluster')))]"
  cluster:
    import: kubernetes
    type: postgresql.cnpg.io/Cluster@v1
    dependsOn: [login, init, archive, source]
    properties:
      metadata:
        name: "[variables('name')]"
        labels: "[variables('labels')]"
        annotations: {radapp.io/ready-timeout: "[if(variables('recovers'), '6h', '30m')]"}
      spec: "[cluster.spec(reference('earlierCluster'), reference('earlierRecord'))]"
  # Only a new schedule backs up at once. Its name and its owner make it new for each folder, after the servers have restarted.
  schedule:
    condition: "[not(empty(variables('schedule')))]"
    import: kubernetes
    type: postgresql.cnpg.io/ScheduledBackup@v1
    dependsOn: [cluster]
    properties:
      metadata:
        name: "[concat(variables('name'), '-', variables('bucketHash'))]"
        labels: "[variables('labels')]"
        annotations: *unawaited
        ownerReferences:
          - {apiVersion: postgresql.cnpg.io/v1, kind: Cluster, name: "[variables('name')]", uid: "[reference('cluster').metadata.uid]"}
      spec:
        cluster: {name: "[variables('name')]"}
        schedule: "[concat('0 ', join(variables('schedule'), ' '))]" # The operator's first field is the second.
        immediate: true
        target: primary # The backup of a replica is reported as complete long before its log is archived.
        backupOwnerReference: self
        method: plugin
        pluginConfiguration: {name: "[variables('plugin')]"}
  # The name comes from the Cluster, so that the Secret is read after the operator has made it.
  ca:
    existing: true
    condition: "[parameters('returnCa')]"
    import: kubernetes
    type: core/Secret@v1
    properties: {metadata: {name: "[concat(reference('cluster').metadata.name, '-ca')]"}}
  # This is a Secret because an undeletion brings those back with the volumes, before there is a Cluster to compare with.
  record:
    import: kubernetes
    type: core/Secret@v1
    dependsOn: [cluster]
    properties:
      metadata:
        name: "[concat(variables('name'), '-fixed')]"
        labels: "[variables('labels')]"
        annotations: >-
          [if(empty(variables('jobPlacement')), null(), createObject('radapp.io/job-placement', string(variables('jobPlacement'))))]
      stringData: >-
        [union(createObject('fixed', string(variables('fixed'))),
        origin.record(origin.find(reference('earlierCluster'), reference('earlierRecord'))))]
  # It follows the primary as the operator's own Service does. AKS Automatic refuses two Services with equal selectors.
  namedService:
    condition: "[not(empty(parameters('serviceName')))]"
    import: kubernetes
    type: core/Service@v1
    dependsOn: [record]
    properties:
      metadata: {name: "[parameters('serviceName')]", labels: "[variables('labels')]"}
      spec:
        selector: {cnpg.io/cluster: "[variables('name')]", cnpg.io/instanceRole: primary, cnpg.io/podRole: instance}
        ports: [{name: postgres, port: 5432, targetPort: 5432}]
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
      values: >-
        [union(variables('values'), if(greater(parameters('replicas'), 1), variables('replicaValues'), createObject()),
        if(parameters('returnCa'), createObject('caCertificate', base64ToString(reference('ca').data['ca.crt'])), createObject()))]
      secrets: *secrets
