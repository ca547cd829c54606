# This component adds a Deployment and an annotation to the cloud-provider component, which supplies the namespace,
# ServiceAccount, RBAC rules and ConfigMap ankka-cloud. Copy this directory, set the installation ID in deployment.yaml
# and the provider's service account below, and list the copy after cloud-provider. See docs/services/enable.md.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [deployment.yaml]
patches:
  # Workload Identity lets the ServiceAccount impersonate this Google service account.
  - target: {kind: ServiceAccount, name: ankka-cloud-provider, namespace: ankka-cloud-provider}
    patch: |
      apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: ankka-cloud-provider
        namespace: ankka-cloud-provider
        annotations:
          iam.gke.io/gcp-service-account: radial-provider@my-account.iam.gserviceaccount.com
