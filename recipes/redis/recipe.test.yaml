# Run with: radial recipe test FOLDER [--cluster]
recipe: main.bicep
type: Applications.Datastores/redisCaches
cases:
  - name: one server with a volume by default
    expect:
      values:
        host: {$matches: '^redis-\w+\.${namespace}\.svc$'}
        port: 6379
        readHost: {$exists: false}
      secrets:
        url: {$matches: '^redis://default:[\w-]{32,}@redis-.*:6379/0$'}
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

  - name: data survives a new image, a replica and backups
    parameters: {replicas: 2, backupSchedule: "0 3 * * *"}
    expect:
      values: {readHost: {$contains: -read.}}
      objects:
        - {kind: CronJob, fields: {spec: {schedule: "0 3 * * *"}}}
    upgrade:
      from: main.bicep
      parameters: {image: "docker.io/library/redis:7.2"}
      seed:
        image: docker.io/library/redis:7.4
        command: [sh, -c, "until redis-cli -e -u $CONNECTION_RESOURCE_URL set greeting hello; do sleep 1; done"]
      verify:
        image: docker.io/library/redis:7.4
        command: [sh, -c, 'until got=`redis-cli -u $CONNECTION_RESOURCE_URL get greeting`; do sleep 1; done; test "$got" = hello']
