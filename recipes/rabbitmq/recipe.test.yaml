# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Messaging/rabbitMQ
cases:
  - name: one server with a volume by default
    context: {properties: {queue: orders}}
    expect:
      values:
        host: {$matches: '^rabbitmq-\w+\.${namespace}\.svc$'}
        port: 5672
      secrets:
        uri: {$matches: '^amqp://\w+:[\w-]{32,}@rabbitmq-.*:5672/%2F$'}
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: a schedule adds backups
    context: {properties: {queue: orders}}
    parameters: {backupSchedule: "0 3 * * *"}
    expect:
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: two servers cannot elect a leader
    parameters: {replicas: 2}
    expect: {error: an odd number}
