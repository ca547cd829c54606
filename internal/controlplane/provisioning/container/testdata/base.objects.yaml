---
body:
  automountServiceAccountToken: false
  metadata:
    annotations:
      example.com/stage: test
    labels:
      app.kubernetes.io/managed-by: radial
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: shop
      radapp.io/application: shop
      radapp.io/resource: web
      team: shop
      tier: application
    name: web
    namespace: shop
needs: null
symbol: ServiceAccount
type: core/ServiceAccount@v1
---
body:
  metadata:
    annotations:
      example.com/stage: test
    labels:
      app.kubernetes.io/managed-by: radial
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: shop
      radapp.io/application: shop
      radapp.io/resource: web
      team: shop
      tier: application
    name: web
    namespace: shop
  spec:
    ports:
    - name: admin
      port: 9000
      targetPort: 9000
    - name: http
      port: 8080
      protocol: TCP
      targetPort: 8080
    selector:
      radapp.io/resource: web
    type: NodePort
needs: null
symbol: Service
type: core/Service@v1
---
body:
  data:
    a: b
  metadata:
    name: settings
    namespace: shop
needs: null
symbol: ConfigMap-settings
type: core/ConfigMap@v1
---
body:
  metadata:
    name: token
    namespace: shop
  stringData:
    token: sesame
needs: null
symbol: Secret-token
type: core/Secret@v1
---
body:
  metadata:
    annotations:
      example.com/stage: test
    labels:
      app: web
      app.kubernetes.io/managed-by: radial
      app.kubernetes.io/name: web
      app.kubernetes.io/part-of: shop
      radapp.io/application: shop
      radapp.io/resource: web
      team: shop
      tier: application
    name: web
    namespace: shop
  spec:
    replicas: 2
    selector:
      matchLabels:
        app: web
        radapp.io/resource: web
    strategy: {}
    template:
      metadata:
        annotations:
          example.com/stage: test
        labels:
          app: web
          app.kubernetes.io/managed-by: radial
          app.kubernetes.io/name: web
          app.kubernetes.io/part-of: shop
          radapp.io/application: shop
          radapp.io/resource: web
          team: shop
          tier: application
      spec:
        containers:
        - env:
          - name: B
            value: base
          - name: A
            value: ours
          image: registry.example.com/web:1
          name: web
          ports:
          - containerPort: 8080
            protocol: TCP
          resources:
            requests:
              cpu: 10m
        - image: registry.example.com/proxy:1
          name: proxy
          resources: {}
        enableServiceLinks: false
        serviceAccountName: web
        terminationGracePeriodSeconds: 5
needs:
- ServiceAccount
- ConfigMap-settings
- Secret-token
symbol: Deployment
type: apps/Deployment@v1
