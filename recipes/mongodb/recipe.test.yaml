# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Data/mongoDatabases
cases:
  - name: one server with a volume by default
    context: {properties: {database: shop}}
    expect:
      values:
        host: {$matches: '^mongodb-\w+\.${namespace}\.svc$'}
        port: 27017
      secrets:
        connectionString: {$matches: '^mongodb://admin:[\w-]{32,}@mongodb-.*:27017/shop\?'}
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: a schedule adds backups
    context: {properties: {database: shop}}
    parameters: {backupSchedule: "0 3 * * *"}
    expect:
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: two servers cannot elect a leader
    parameters: {replicas: 2}
    expect: {error: an odd number}
