param context object

@secure()
param generated string = newGuid()

extension kubernetes with {
  namespace: context.runtime.kubernetes.namespace
  kubeConfig: ''
}

resource login 'core/Secret@v1' = {
  metadata: { name: 'login', annotations: { 'radapp.io/keep': 'password' } }
  stringData: { password: generated }
}

resource service 'core/Service@v1' = {
  metadata: { name: 'server' }
  spec: { selector: { app: 'server' }, ports: [{ port: 5432 }] }
}

resource server 'apps/StatefulSet@v1' = {
  metadata: { name: 'server' }
  spec: {
    serviceName: 'server'
    selector: { matchLabels: { app: 'server' } }
    template: {
      metadata: { labels: { app: 'server' } }
      spec: {
        securityContext: { runAsUser: 999, runAsGroup: 999, fsGroup: 999 }
        containers: [
          {
            name: 'server'
            image: 'postgres:17'
            command: ['bash', '-c', loadTextContent('chart/start.sh')]
            env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: login.metadata.name, key: 'password' } } }]
            readinessProbe: {
              exec: { command: ['pg_isready', '-h', '127.0.0.1', '-U', 'postgres'] }
              periodSeconds: 1
              timeoutSeconds: 15
            }
            volumeMounts: [{ name: 'data', mountPath: '/data' }]
          }
        ]
      }
    }
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' }
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
      }
    ]
  }
}

@secure()
output result object = {
  secrets: { url: 'postgresql://postgres:${base64ToString(login.data.password)}@server/postgres' }
}
