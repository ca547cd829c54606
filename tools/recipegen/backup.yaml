# The part of the ARM template that backs up a server. It is merged into server.yaml, and backup.tf is its equivalent in
# Terraform.
parameters:
  backupSchedule:
    type: string
    defaultValue: ""
    metadata: {description: "Cron schedule of backups, in UTC. If empty, there are none."}
  backupKeep: {type: int, defaultValue: 7, minValue: 1, metadata: {description: Number of backups to keep.}}
  backupClaim:
    type: string
    defaultValue: ""
    metadata: {description: "Existing PersistentVolumeClaim for the backups. If empty, the recipe creates one."}
  backupStorage:
    type: string
    defaultValue: 16Gi
    metadata: {description: "Size of the backup volume that the recipe creates. With backupBucket, it may be empty."}
  backupDisk:
    type: string
    defaultValue: 4Gi
    metadata: {description: "Disk of the node that a backup without a volume requests, and a restore besides the backup's size."}
  backupBucket:
    type: string
    defaultValue: ""
    metadata: {description: "URL of an S3 bucket for the backups, as https://HOST/BUCKET/PREFIX. If empty, they stay on the volume."}
  backupSecret:
    type: string
    defaultValue: ""
    metadata: {description: "Secret with the keys accountName, accountKey and region for backupBucket."}
  backupImage: {type: string, defaultValue: "docker.io/rclone/rclone:1.73", metadata: {description: Container image with rclone.}}
variables:
  clientImage: "[variables('image')]" # A server without peers may replace it with another image for backup.sh and restore.sh.
  hasBucket: "[not(empty(parameters('backupBucket')))]"
  bucketParts: "[split(parameters('backupBucket'), '/')]"
  backupProblems:
    - >-
      [if(and(variables('hasBucket'), or(not(contains(createArray('http:,', 'https:,'), join(take(variables('bucketParts'), 2), ','))),
      empty(tryGet(variables('bucketParts'), 2)), empty(tryGet(variables('bucketParts'), 3)),
      contains(parameters('backupBucket'), '@'), contains(parameters('backupBucket'), '?'))),
      'The parameter backupBucket must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without keys.', '')]
    - "[if(and(variables('hasBucket'), empty(parameters('backupSecret'))), 'The parameter backupBucket needs backupSecret.', '')]"
    - >-
      [if(contains(parameters('backupBucket'), concat('//', variables('host'))),
      'A server cannot hold its own backups: set backupBucket to another bucket.', '')]
    - >-
      [if(and(not(empty(parameters('backupSchedule'))), not(variables('hasBucket')), empty(variables('backupVolumeClaim'))),
      'The parameter backupSchedule needs backupBucket, backupClaim or backupStorage.', '')]
  verifyProblems: [] # see verify.yaml
  backupProblem: "[trim(join(concat(variables('backupProblems'), variables('verifyProblems')), ' '))]"
  backupName: "[if(empty(variables('backupProblem')), concat(variables('name'), '-backup'), fail(variables('backupProblem')))]"
  # With a bucket, the claim holds a backup during its upload. Setting a bucket thus deletes no earlier backups.
  hasOwnClaim: "[and(not(empty(parameters('backupSchedule'))), empty(parameters('backupClaim')), not(empty(parameters('backupStorage'))))]"
  backupVolumeClaim: "[if(variables('hasOwnClaim'), concat(variables('name'), '-backup'), parameters('backupClaim'))]"
  backupSize: {resources: {requests: {storage: "[parameters('backupStorage')]"}}}
  claimVolume: {name: backup, persistentVolumeClaim: {claimName: "[variables('backupVolumeClaim')]"}}
  emptyVolume: {name: backup, emptyDir: {}}
  # The subPath hides all other data in the claim.
  backupMounts: [{name: backup, mountPath: /backup, subPath: "[variables('name')]"}]
  backupRequests: {cpu: 50m, memory: 64Mi}
  backupResources:
    requests: >-
      [union(variables('backupRequests'),
      if(empty(variables('backupVolumeClaim')), createObject('ephemeral-storage', parameters('backupDisk')), createObject()))]
  dumpEnv:
    - {name: BACKUP_RESOURCE, value: "[replace(parameters('context').resource.id, '$', '$$')]"}
  clusterEnv:
    - {name: CLUSTER_CA, valueFrom: {configMapKeyRef: {name: kube-root-ca.crt, key: ca.crt, optional: true}}}
    - name: BACKUP_ANCESTRY
      valueFrom: {configMapKeyRef: {name: "[format('{0}-ancestry', variables('name'))]", key: ancestry, optional: true}}
  storeEnv:
    - {name: BACKUP_CLAIM, value: "[variables('backupVolumeClaim')]"}
    - {name: BACKUP_KEEP, value: "[string(parameters('backupKeep'))]"}
  bucketEnv:
    - {name: BACKUP_BUCKET, value: "[replace(parameters('backupBucket'), '$', '$$')]"}
    - {name: BUCKET_ACCOUNT, valueFrom: {secretKeyRef: {name: "[parameters('backupSecret')]", key: accountName, optional: true}}}
    - {name: BUCKET_KEY, valueFrom: {secretKeyRef: {name: "[parameters('backupSecret')]", key: accountKey}}}
    - {name: BUCKET_REGION, valueFrom: {secretKeyRef: {name: "[parameters('backupSecret')]", key: region, optional: true}}}
resources:
  backupClaim:
    condition: "[variables('hasOwnClaim')]"
    import: kubernetes
    type: core/PersistentVolumeClaim@v1
    dependsOn: [peers]
    properties:
      metadata: {name: "[variables('backupName')]", labels: "[variables('labels')]"}
      spec: "[union(variables('claimSpec'), variables('backupSize'))]"
  # radial backup builds its Jobs from this ConfigMap and the StatefulSet. Its backup Job equals that of the CronJob.
  backupSettings:
    import: kubernetes
    type: core/ConfigMap@v1
    dependsOn: [server, backupClaim]
    properties:
      metadata: {name: "[variables('backupName')]", labels: "[variables('labels')]"}
      data:
        server: "[variables('name')]"
        image: "[if(variables('hasPeers'), reference('peers').data.image, variables('clientImage'))]"
        shell: "[variables('shell')]"
        backup.sh: "[variables('scripts').backup]"
        identify.sh: "[variables('scripts').identify]"
        restore.sh: "[variables('scripts').restore]"
        keep: "[string(parameters('backupKeep'))]"
        claim: "[variables('backupVolumeClaim')]"
        disk: "[parameters('backupDisk')]"
        bucket: "[parameters('backupBucket')]"
        bucketSecret: "[parameters('backupSecret')]"
        bucketImage: "[parameters('backupImage')]"
  backup:
    condition: "[not(empty(parameters('backupSchedule')))]"
    import: kubernetes
    type: batch/CronJob@v1
    dependsOn: [server, backupClaim]
    properties:
      metadata: {name: "[variables('backupName')]", labels: "[variables('labels')]"}
      spec:
        schedule: "[parameters('backupSchedule')]"
        timeZone: Etc/UTC
        concurrencyPolicy: Forbid
        jobTemplate:
          spec:
            backoffLimit: 2
            activeDeadlineSeconds: 21600 # A backup that hangs must not block all later ones.
            template:
              metadata: {labels: {app.kubernetes.io/instance: "[variables('backupName')]"}}
              spec:
                restartPolicy: Never
                automountServiceAccountToken: false
                enableServiceLinks: false
                securityContext: "[variables('podSecurity')]"
                initContainers:
                  - name: dump
                    image: "[if(variables('hasPeers'), reference('peers').data.image, variables('clientImage'))]"
                    command: [sh, -c, "[variables('scripts').job]", job]
                    args: [dump, "[variables('shell')]", "[variables('scripts').backup]", "[variables('scripts').identify]"]
                    workingDir: /backup
                    env: >-
                      [concat(variables('clusterEnv'), createArray(createObject('name', 'BACKUP_IMAGE', 'value',
                      if(variables('hasPeers'), reference('peers').data.image, variables('image')))),
                      variables('dumpEnv'), variables('env'))]
                    resources: "[variables('backupResources')]"
                    securityContext: "[variables('containerSecurity')]"
                    volumeMounts: "[variables('backupMounts')]"
                containers:
                  - name: store
                    image: >-
                      [if(variables('hasBucket'), parameters('backupImage'),
                      if(variables('hasPeers'), reference('peers').data.image, variables('clientImage')))]
                    command: [sh, -c, "[variables('scripts').job]", job]
                    args: [store]
                    workingDir: /backup
                    env: "[concat(variables('storeEnv'), if(variables('hasBucket'), variables('bucketEnv'), createArray()))]"
                    resources: "[variables('backupResources')]"
                    securityContext: "[variables('containerSecurity')]"
                    volumeMounts: "[variables('backupMounts')]"
                volumes: ["[if(empty(variables('backupVolumeClaim')), variables('emptyVolume'), variables('claimVolume'))]"]
