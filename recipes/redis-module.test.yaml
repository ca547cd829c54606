# Run with: radial recipe test recipes/redis-module.test.yaml [--cluster]
recipe: redis
type: Applications.Datastores/redisCaches
cases:
  - name: data survives a new image and a replica
    parameters: {replicas: 2, storage: 1Gi}
    expect:
      values: {port: 6379, readHost: {$contains: -read.}}
      objects:
        - {kind: Service, count: 3}
        - kind: StatefulSet
          fields:
            spec:
              replicas: 2
              template: {spec: {containers: [{image: "docker.io/library/redis:7.4-bookworm", ports: [{containerPort: 6379}]}]}}
              volumeClaimTemplates: [{spec: {resources: {requests: {storage: 1Gi}}}}]
    upgrade:
      from: redis
      parameters: {image: "docker.io/library/redis:7.2", storage: 1Gi}
      seed:
        image: docker.io/library/redis:7.4
        command: [sh, -c, "until redis-cli -e -u $CONNECTION_RESOURCE_URL set greeting hello; do sleep 1; done"]
      verify:
        image: docker.io/library/redis:7.4
        command: [sh, -c, 'until got=`redis-cli -u $CONNECTION_RESOURCE_URL get greeting`; do sleep 1; done; test "$got" = hello']
