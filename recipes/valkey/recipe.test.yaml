# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Radius.Data/redisCaches
cases:
  - name: one server with a volume by default
    expect:
      values:
        host: {$matches: '^valkey-\w+\.${namespace}\.svc$'}
        port: 6379
        readHost: {$exists: false}
      secrets:
        url: {$matches: '^redis://default:[\w-]{32,}@valkey-.*:6379/0$'}
      objects:
        - kind: StatefulSet
          fields:
            spec:
              replicas: 1
              template: {spec: {securityContext: {runAsNonRoot: true}}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 8Gi}}}}]
        - {kind: CronJob, count: 0}

  - name: replicas need a volume
    parameters: {replicas: 2, storage: ""}
    expect: {error: persistent volume}

  - name: a schedule adds backups
    parameters: {replicas: 2, backupSchedule: "0 3 * * *"}
    expect:
      values: {readHost: {$contains: -read.}}
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}

  - name: an image that is too old is refused
    parameters: {image: "docker.io/valkey/valkey:8.0"}
    expect: {error: 8.1 or newer}
