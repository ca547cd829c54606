// A ConfigMap and a claim stand for the database. The size XS fails, and L takes a while to start.
param context object

extension kubernetes with {
  namespace: context.runtime.kubernetes.namespace
  kubeConfig: ''
}

var size = context.resource.properties.size

resource database 'core/ConfigMap@v1' = {
  metadata: { name: 'database', labels: { size: size == 'XS' ? 'too small' : size } }
}

resource volume 'core/PersistentVolumeClaim@v1' = {
  metadata: { name: 'database' }
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
}

resource server 'apps/Deployment@v1' = if (size == 'L') {
  metadata: { name: 'database' }
  spec: {
    selector: { matchLabels: { server: 'database' } }
    template: {
      metadata: { labels: { server: 'database' }, annotations: { 'fakenode/ready-after': '15s' } }
      spec: { containers: [{ name: 'database', image: 'database:1' }] }
    }
  }
}

resource store 'apps/StatefulSet@v1' = if (context.resource.properties.growing) {
  metadata: { name: 'store' }
  spec: {
    serviceName: 'store'
    selector: { matchLabels: { server: 'store' } }
    template: {
      metadata: { labels: { server: 'store' } }
      spec: { containers: [{ name: 'store', image: 'store:1', volumeMounts: [{ name: 'data', mountPath: '/data' }] }] }
    }
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' }
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: size == 'M' ? '2Gi' : '1Gi' } } }
      }
    ]
  }
}

output result object = {
  values: { host: 'database.example.test', capacity: size }
}
