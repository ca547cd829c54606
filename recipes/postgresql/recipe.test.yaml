# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Data/postgreSqlDatabases
cases:
  - name: one server with a volume by default
    context: {properties: {database: shop}}
    expect:
      values:
        host: {$matches: '^postgresql-\w+\.${namespace}\.svc$'}
        port: "5432"
      secrets:
        url: {$matches: '^postgresql://postgres:[\w-]{32,}@postgresql-.*:5432/shop\?sslmode=disable$'}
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

  - name: a reserved user name is refused
    context: {properties: {username: pg_app}}
    expect: {error: reserves this user name}
