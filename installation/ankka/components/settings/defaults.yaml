# These are the defaults of the five further settings. Only kustomization.yaml reads this object, which is never applied.
apiVersion: ankka.thinkmorestupidless.com/v1alpha1
kind: AnkkaDefaults
metadata:
  name: settings
  annotations:
    config.kubernetes.io/local-config: "true"
  labels: {}
defaults:
  objectStorage: none
  projectSecrets: cluster
  backups: none
  keyring: local
  objectStorageNamePrefix: ankka
data: {}
