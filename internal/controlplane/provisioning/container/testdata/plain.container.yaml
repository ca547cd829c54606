container:
  image: registry.example.com/web:1
resources:
  - id: /planes/kubernetes/local/namespaces/shop/providers/core/ConfigMap/mine
