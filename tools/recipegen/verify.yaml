# The part of the ARM template that proves the backups of the servers that have a verify.sh. verify.tf is its equivalent in Terraform.
parameters:
  backupVerifySchedule:
    type: string
    defaultValue: ""
    metadata: {description: "Cron schedule, in UTC, on which the newest backup is restored into a throwaway server. If empty, it is not."}
  backupVerifyDisk:
    type: string
    defaultValue: 10Gi
    metadata: {description: "Disk of the node for the throwaway server and its copy of the backup."}
  backupVerifyMemory: {type: string, defaultValue: 1Gi, metadata: {description: Memory of the throwaway server.}}
variables:
  verifyProblems:
    - >-
      [if(and(not(empty(parameters('backupVerifySchedule'))), not(variables('hasBucket')), empty(variables('backupVolumeClaim'))),
      'The parameter backupVerifySchedule needs backupBucket, backupClaim or backupSchedule.', '')]
  verifyName: "[concat(variables('name'), '-verify')]"
  verifyLimits: {memory: "[parameters('backupVerifyMemory')]", ephemeral-storage: "[parameters('backupVerifyDisk')]"}
  verifyResources: {requests: "[union(createObject('cpu', '50m'), variables('verifyLimits'))]", limits: "[variables('verifyLimits')]"}
  workMount: {name: work, mountPath: /scratch}
  bucketMount: {name: backup, mountPath: /backup}
  claimMount: {name: backup, mountPath: "[concat('/backup/', variables('name'))]", subPath: "[variables('name')]", readOnly: true}
resources:
  backupSettings:
    properties:
      data: {verifyDisk: "[parameters('backupVerifyDisk')]", verifyMemory: "[parameters('backupVerifyMemory')]"}
  # Its pod equals that of radial backup verify. The container that runs the backup's code gets no Secret, and cannot see other backups.
  verify:
    condition: "[not(empty(parameters('backupVerifySchedule')))]"
    import: kubernetes
    type: batch/CronJob@v1
    dependsOn: [server, backupClaim]
    properties:
      metadata: {name: "[variables('verifyName')]", labels: "[variables('labels')]"}
      spec:
        schedule: "[parameters('backupVerifySchedule')]"
        timeZone: Etc/UTC
        concurrencyPolicy: Forbid
        jobTemplate:
          spec:
            backoffLimit: 1
            activeDeadlineSeconds: 21600
            template:
              metadata: {labels: {app.kubernetes.io/instance: "[variables('verifyName')]"}}
              spec:
                restartPolicy: Never
                automountServiceAccountToken: false
                enableServiceLinks: false
                securityContext: "[variables('podSecurity')]"
                initContainers:
                  - name: fetch
                    image: "[if(variables('hasBucket'), parameters('backupImage'), reference('peers').data.image)]"
                    command: [sh, -c, "[variables('scripts').job]", job]
                    args: [fetch_newest, "[variables('name')]", /scratch/backup]
                    workingDir: /backup
                    env: "[if(variables('hasBucket'), variables('bucketEnv'), createArray())]"
                    resources: "[variables('verifyResources')]"
                    securityContext: "[variables('containerSecurity')]"
                    volumeMounts:
                      - "[if(variables('hasBucket'), variables('bucketMount'), variables('claimMount'))]"
                      - "[variables('workMount')]"
                containers:
                  - name: verify
                    image: "[reference('peers').data.image]"
                    command: [bash, -c, "[variables('scripts').verify]", verify]
                    args: ["[variables('scripts').restore]"]
                    workingDir: /scratch/backup
                    resources: "[variables('verifyResources')]"
                    securityContext: "[variables('containerSecurity')]"
                    volumeMounts: ["[variables('workMount')]"]
                volumes:
                  - "[if(variables('hasBucket'), variables('emptyVolume'), variables('claimVolume'))]"
                  - {name: work, emptyDir: {}}
