container:
  image: registry.example.com/web:1
  env:
    API_KEY:
      valueFrom:
        secretRef: {source: /planes/radius/local/resourceGroups/default/providers/Applications.Core/secretStores/keys, key: api}
    PACKED:
      valueFrom:
        secretRef: {source: /planes/radius/local/resourceGroups/default/providers/Applications.Core/secretStores/keys, key: packed}
    KEPT:
      valueFrom:
        secretRef: {source: /planes/radius/local/resourceGroups/default/providers/Applications.Core/secretStores/keys, key: kept}
