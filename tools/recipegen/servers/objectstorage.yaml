metadata: {description: "An S3 bucket, served by the Versity S3 Gateway."}
variables:
  product: objectstorage
  officialImage: "docker.io/versity/versitygw:v1.8.0"
  port: 7070
  shell: sh
  manualRotation: >-
    [format('the gateway reads its key only when it starts: change the key password of Secret {0}, and restart StatefulSet {0}',
    variables('name'))]
  memory: {S: 64Mi}
  clientImage: "[parameters('backupImage')]"
  bucket: "[coalesce(tryGet(variables('properties'), 'containerName'), 'data')]"
  settings: {BUCKET: "[variables('bucket')]", USERNAME: radial}
  serverProblems:
    - "[if(variables('replicated'), 'The Versity S3 Gateway cannot replicate: set replicas to 1 and use a replicated storageClass.', '')]"
    - >-
      [if(or(less(length(variables('bucket')), 3), greater(length(variables('bucket')), 63),
      contains('.-', take(variables('bucket'), 1)), not(empty(filter(range(0, min(63, length(variables('bucket')))), lambda('i',
      not(contains('abcdefghijklmnopqrstuvwxyz0123456789.-', substring(variables('bucket'), lambdaVariables('i'), 1)))))))),
      'The property containerName must have 3 to 63 lower-case letters, digits, dots or hyphens, and start with a letter or digit.', '')]
  values:
    endpoint: "[format('http://{0}:7070', variables('host'))]"
    accountName: "[variables('settings').USERNAME]"
    containerName: "[variables('bucket')]"
    region: us-east-1
outputs:
  result:
    value:
      secrets: &secrets
        accountKey: "[base64ToString(reference('secret').data.password)]"
        connectionString: >-
          [format('http://{0}:{1}@{2}:7070/{3}', variables('settings').USERNAME,
          uriComponent(base64ToString(reference('secret').data.password)), variables('host'), variables('bucket'))]
resources: {connection: {properties: {stringData: *secrets}}}
