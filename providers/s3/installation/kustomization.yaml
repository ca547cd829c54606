apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
# These manifests require the cloud-provider component, which supplies the namespace, ServiceAccount, RBAC rules and
# ConfigMap ankka-cloud. Copy this directory and set the object store's address in settings.yaml. See docs/services/enable.md.
resources: [settings.yaml, deployment.yaml]
