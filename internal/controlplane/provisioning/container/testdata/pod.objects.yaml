---
body:
  data:
    CONNECTION_REDIS_HOST: Y2FjaGUuZXhhbXBsZQ==
    CONNECTION_REDIS_PASSWORD: aHVudGVyMg==
    CONNECTION_REDIS_PORT: NjM3OQ==
    CONNECTION_REDIS_SCHEME: cmVkaXM=
  immutable: true
  metadata:
    labels:
      app.kubernetes.io/managed-by: radial
    name: web-connections-3b19acbce8b5d1648ef21e7640b720da
    namespace: shop
  type: Opaque
needs: null
symbol: Secret
type: core/Secret@v1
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
    selector:
      matchLabels:
        radapp.io/resource: web
    strategy: {}
    template:
      metadata:
        annotations:
          example.com/stage: test
          radapp.io/connections-hash: 3b19acbce8b5d1648ef21e7640b720da
        labels:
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
          - name: CONNECTION_REDIS_HOST
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_HOST
                name: web-connections-3b19acbce8b5d1648ef21e7640b720da
          - name: CONNECTION_REDIS_PASSWORD
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_PASSWORD
                name: web-connections-3b19acbce8b5d1648ef21e7640b720da
          - name: CONNECTION_REDIS_PORT
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_PORT
                name: web-connections-3b19acbce8b5d1648ef21e7640b720da
          - name: CONNECTION_REDIS_SCHEME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_SCHEME
                name: web-connections-3b19acbce8b5d1648ef21e7640b720da
          image: registry.example.com/web:1
          name: web
          resources:
            limits:
              memory: 64Mi
        - image: registry.example.com/logs:1
          name: logs
          resources: {}
        enableServiceLinks: false
        serviceAccountName: default
        topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: zone
          whenUnsatisfiable: ScheduleAnyway
needs:
- Secret
symbol: Deployment
type: apps/Deployment@v1
