# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Data/mySqlDatabases
cases:
  - name: one server with a volume by default
    context: {properties: {database: shop, username: app, password: a-test-password}}
    expect:
      values:
        host: {$matches: '^mysql-\w+\.${namespace}\.svc$'}
        port: 3306
      secrets:
        url: {$matches: '^mysql://app:a-test-password@mysql-.*:3306/shop$'}
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: a schedule adds backups
    context: {properties: {database: shop, username: app, password: a-test-password}}
    parameters: {backupSchedule: "0 3 * * *"}
    expect:
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: a setting out of its range is refused
    context: {properties: {database: shop, username: app, password: a-test-password}}
    parameters: {settings: {max_connections: 1}}
    expect: {error: a whole number from 20}
