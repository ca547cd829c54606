---
body:
  data:
    CONNECTION_API_HOSTNAME: YmFja2VuZA==
    CONNECTION_API_PORT: ODA4MA==
    CONNECTION_API_SCHEME: aHR0cA==
    CONNECTION_REDIS_HOST: Y2FjaGUuZXhhbXBsZQ==
    CONNECTION_REDIS_PASSWORD: aHVudGVyMg==
    CONNECTION_REDIS_PORT: NjM3OQ==
    CONNECTION_REDIS_SCHEME: cmVkaXM=
  immutable: true
  metadata:
    labels:
      app.kubernetes.io/managed-by: radial
    name: web-connections-978e8c0adac53f91a2086bb897ce44bd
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
          radapp.io/connections-hash: 978e8c0adac53f91a2086bb897ce44bd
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
          - name: CONNECTION_API_HOSTNAME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_API_HOSTNAME
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_API_PORT
            valueFrom:
              secretKeyRef:
                key: CONNECTION_API_PORT
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_API_SCHEME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_API_SCHEME
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_REDIS_HOST
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_HOST
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_REDIS_PASSWORD
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_PASSWORD
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_REDIS_SCHEME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_SCHEME
                name: web-connections-978e8c0adac53f91a2086bb897ce44bd
          - name: CONNECTION_REDIS_PORT
            value: "7777"
          - name: URL
            value: redis://$(CONNECTION_REDIS_HOST)
          image: registry.example.com/web:1
          name: web
          resources: {}
        enableServiceLinks: false
        serviceAccountName: default
needs:
- Secret
symbol: Deployment
type: apps/Deployment@v1
# warning: connection far refers to /planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/far, which is in another application and environment, so it provides no data
# warning: CONNECTION_REDIS_PORT is set by container.env, which overrides the connection's value
