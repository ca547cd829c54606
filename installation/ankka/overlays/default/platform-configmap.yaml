apiVersion: v1
kind: ConfigMap
metadata:
  name: ankka-platform
  namespace: ankka-platform
  labels:
    app.kubernetes.io/part-of: radial
data:
  # The cloud provider: none, gcp or s3.
  cloudProvider: none
  # The account and location in which all cloud resources are created. Both are required with a provider.
  cloudAccount: ""
  cloudLocation: ""
  # The KMS key that wraps the installation's keys, or empty.
  cloudKmsKey: ""
  # How long a request may remain unacknowledged before the service's status reports it.
  cloudAcknowledgementBound: 2m
  # How long a replaced credential remains valid.
  cloudRotationGrace: 1h
  # Set all of the five keys below, or none of them to get these values.
  # Where each kind of data is stored. The value cloud requires a provider.
  objectStorage: none # or cloud
  projectSecrets: cluster # or cloud
  backups: none # or cloud
  keyring: local # or cloud, which requires cloudKmsKey
  # The prefix of bucket names.
  objectStorageNamePrefix: ankka
