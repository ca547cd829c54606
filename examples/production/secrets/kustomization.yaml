# This creates Radial's namespace, and its Secrets from the files of this folder. Keep the folder in a vault: a new cluster needs it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: radial-system
resources: [namespace.yaml]
generatorOptions:
  disableNameSuffixHash: true
secretGenerator:
  - name: radial-key
    files: [key=radial.key]
  - name: radial-database
    files: [url=database-url]
  - name: radial-backup
    files: [accountName, accountKey, region]
  - name: radial-public
    type: kubernetes.io/tls
    files: [tls.crt, tls.key]
  - name: radial-oidc
    files: [clientSecret]
