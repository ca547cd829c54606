container:
  image: registry.example.com/web:1
  env: {A: {value: ours}}
  ports: {http: {containerPort: 8080}}
runtimes:
  kubernetes:
    base: |
      # The team's existing manifests.
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: web
        labels: {app: web}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            terminationGracePeriodSeconds: 5
            containers:
              - name: web
                image: old
                env: [{name: A, value: base}, {name: B, value: base}]
                resources: {requests: {cpu: 10m}}
              - name: proxy
                image: registry.example.com/proxy:1
      ---
      apiVersion: v1
      kind: Service
      metadata: {name: web}
      spec:
        type: NodePort
        ports: [{name: http, port: 1}, {name: admin, port: 9000}]
      ---
      apiVersion: v1
      kind: ServiceAccount
      metadata: {name: web}
      automountServiceAccountToken: false
      ---
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: settings}
      data: {a: b}
      ---
      apiVersion: v1
      kind: Secret
      metadata: {name: token}
      stringData: {token: sesame}
