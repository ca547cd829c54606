---
body:
  data:
    API_KEY: c2VzYW1l
    PACKED: c2VzYW1l
  immutable: true
  metadata:
    labels:
      app.kubernetes.io/managed-by: radial
    name: web-connections-fe0871495572f5d1580b95a997f12e1f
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
          radapp.io/connections-hash: fe0871495572f5d1580b95a997f12e1f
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
          - name: API_KEY
            valueFrom:
              secretKeyRef:
                key: API_KEY
                name: web-connections-fe0871495572f5d1580b95a997f12e1f
          - name: KEPT
            valueFrom:
              secretKeyRef:
                key: kept
                name: keys
          - name: PACKED
            valueFrom:
              secretKeyRef:
                key: PACKED
                name: web-connections-fe0871495572f5d1580b95a997f12e1f
          image: registry.example.com/web:1
          name: web
          resources: {}
        enableServiceLinks: false
        serviceAccountName: default
needs:
- Secret
symbol: Deployment
type: apps/Deployment@v1
