connections:
  redis: {source: /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache}
runtimes:
  kubernetes:
    pod:
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: zone, whenUnsatisfiable: ScheduleAnyway}
      containers:
        - name: web
          resources: {limits: {memory: 64Mi}}
        - name: logs
          image: registry.example.com/logs:1
