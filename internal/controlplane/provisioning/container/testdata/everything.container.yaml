restartPolicy: Always
container:
  image: registry.example.com/web:1
  imagePullPolicy: IfNotPresent
  command: [/bin/web]
  args: [--listen, ':8080']
  workingDir: /srv
  env:
    PLAIN: {value: '[not an expression]'}
    FROM_SECRET: {valueFrom: {secretRef: {source: credentials, key: token}}}
  ports:
    http: {containerPort: 8080, port: 80, scheme: http}
    Metrics: {containerPort: 9090}
    dns: {containerPort: 9090, protocol: UDP}
  readinessProbe: {kind: httpGet, containerPort: 8080, path: /ready, headers: {X-B: two, X-A: one},
    initialDelaySeconds: 3, failureThreshold: 2, periodSeconds: 7, timeoutSeconds: 1}
  livenessProbe: {kind: tcp, containerPort: 8080}
  volumes:
    scratch: {kind: ephemeral, managedStore: disk, mountPath: /tmp/scratch}
    fast: {kind: ephemeral, managedStore: memory, mountPath: /tmp/fast}
extensions:
  - {kind: manualScaling, replicas: 3}
  - {kind: kubernetesMetadata, labels: {tier: container}, annotations: {example.com/a: b, radapp.io/ready-timeout: 2m}}
  - {kind: daprSidecar, appId: web, appPort: 8080, config: tracing, protocol: grpc}
