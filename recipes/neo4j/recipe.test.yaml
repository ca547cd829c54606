# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Data/neo4jDatabases
cases:
  - name: one server with a volume by default
    context: {properties: {secretName: login}}
    expect:
      values:
        host: {$matches: '^neo4j-\w+\.${namespace}\.svc$'}
        port: 7687
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: a schedule adds backups
    context: {properties: {secretName: login}}
    parameters: {backupSchedule: "0 3 * * *"}
    expect:
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: replicas are refused
    context: {properties: {secretName: login}}
    parameters: {replicas: 2}
    expect: {error: cannot replicate}
