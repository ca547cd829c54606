# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Storage/objectStorage
cases:
  - name: one server with a volume by default
    context: {properties: {containerName: pictures}}
    expect:
      values:
        host: {$matches: '^objectstorage-\w+\.${namespace}\.svc$'}
        port: 7070
      secrets:
        connectionString: {$matches: '^http://radial:[\w-]{32,}@objectstorage-.*:7070/pictures$'}
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: a schedule adds backups
    context: {properties: {containerName: pictures}}
    parameters: {backupSchedule: "0 3 * * *"}
    expect:
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: replicas are refused
    parameters: {replicas: 2}
    expect: {error: cannot replicate}
