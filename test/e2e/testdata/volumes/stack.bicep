param namespace string
param withClaim bool = true
@secure()
param password string

extension kubernetes with { namespace: namespace }

resource login 'core/Secret@v1' = {
  metadata: { name: 'login' }
  stringData: { password: password }
}

resource data 'core/PersistentVolumeClaim@v1' = if (withClaim) {
  metadata: { name: 'data' }
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
}
