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
        - image: registry.example.com/web:1
          name: web
          resources: {}
        enableServiceLinks: false
        serviceAccountName: default
needs: null
symbol: Deployment
type: apps/Deployment@v1
# reference: /planes/kubernetes/local/namespaces/shop/providers/core/ConfigMap/mine
