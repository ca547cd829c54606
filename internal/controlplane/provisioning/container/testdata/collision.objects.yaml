---
body:
  data:
    CONNECTION_A_B_HOSTNAME: YmFja2VuZA==
    CONNECTION_A_B_PORT: MQ==
    CONNECTION_A_B_SCHEME: dGNw
    CONNECTION_REDIS_HOST: Y2FjaGUuZXhhbXBsZQ==
    CONNECTION_REDIS_HOSTNAME: cmVkaXMuZXhhbXBsZQ==
    CONNECTION_REDIS_PASSWORD: aHVudGVyMg==
    CONNECTION_REDIS_PORT: NjM3OQ==
  immutable: true
  metadata:
    labels:
      app.kubernetes.io/managed-by: radial
    name: web-connections-305395db47be56862912a0d91a64d9b9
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
          radapp.io/connections-hash: 305395db47be56862912a0d91a64d9b9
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
          - name: CONNECTION_A_B_HOSTNAME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_A_B_HOSTNAME
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_A_B_PORT
            valueFrom:
              secretKeyRef:
                key: CONNECTION_A_B_PORT
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_A_B_SCHEME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_A_B_SCHEME
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_REDIS_HOST
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_HOST
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_REDIS_HOSTNAME
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_HOSTNAME
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_REDIS_PASSWORD
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_PASSWORD
                name: web-connections-305395db47be56862912a0d91a64d9b9
          - name: CONNECTION_REDIS_PORT
            valueFrom:
              secretKeyRef:
                key: CONNECTION_REDIS_PORT
                name: web-connections-305395db47be56862912a0d91a64d9b9
          image: registry.example.com/web:1
          name: web
          resources: {}
        enableServiceLinks: false
        serviceAccountName: default
needs:
- Secret
symbol: Deployment
type: apps/Deployment@v1
# warning: CONNECTION_REDIS_SCHEME is claimed by property "scheme" of connection "Redis" and property "scheme" of connection "redis": rename one of them
