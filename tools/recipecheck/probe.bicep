// A preview of this template shows in which cluster the server runs. It is never deployed.
extension kubernetes with { namespace: 'default', kubeConfig: '' } as kubernetes

resource system 'core/Namespace@v1' existing = {
  metadata: { name: 'kube-system' }
}

resource probe 'core/ConfigMap@v1' = {
  metadata: { name: 'radial-recipe-test-probe' }
  data: { cluster: system.metadata.uid }
}
