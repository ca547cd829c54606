param aks resource 'Microsoft.ContainerService/managedClusters@2022-04-01'

import kubernetes as k8s {
  scope: toDeploymentScope(aks)
  namespace: 'default'
}

resource settings 'core/ConfigMap@v1' = {
  metadata: { name: 'settings' }
  data: { currency: 'EUR' }
}
