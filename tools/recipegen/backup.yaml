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
  backupStorage: {type: string, defaultValue: 16Gi, metadata: {description: Size of the backup volume that the recipe creates.}}
variables:
  backupImage: "[parameters('image')]"
  backupSize: {resources: {requests: {storage: "[parameters('backupStorage')]"}}}
  backupName: "[concat(variables('name'), '-backup')]"
resources:
  backupClaim:
    condition: "[and(not(empty(parameters('backupSchedule'))), empty(parameters('backupClaim')))]"
    import: kubernetes
    type: core/PersistentVolumeClaim@v1
    properties:
      metadata: {name: "[variables('backupName')]", labels: "[variables('labels')]"}
      spec: "[union(variables('claimSpec'), variables('backupSize'))]"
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
                containers:
                  - name: backup
                    image: "[variables('backupImage')]"
                    command: ["[variables('shell')]", -c, "[variables('scripts').rotate]"]
                    args: ["[variables('shell')]", "[variables('scripts').backup]"]
                    workingDir: /backup
                    env: >-
                      [concat(createArray(createObject('name', 'BACKUP_KEEP', 'value', string(parameters('backupKeep')))),
                      variables('env'))]
                    resources: {requests: {cpu: 50m, memory: 64Mi}}
                    securityContext: "[variables('containerSecurity')]"
                    # The subPath hides all other data in the claim.
                    volumeMounts: [{name: backup, mountPath: /backup, subPath: "[variables('name')]"}]
                volumes:
                  - name: backup
                    persistentVolumeClaim:
                      claimName: "[if(empty(parameters('backupClaim')), variables('backupName'), parameters('backupClaim'))]"
