# This component contains everything that a cloud provider needs except its Deployment, which is installed separately.
# Add it, before or after the settings component, to an overlay whose ankka-platform ConfigMap names a provider.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - namespace.yaml
  - grant.yaml
  - secrets-policy.yaml
  - configmap.yaml
# The provider receives only the six cloud settings.
replacements:
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudProvider}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_PROVIDER]}]
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudAccount}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_ACCOUNT]}]
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudLocation}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_LOCATION]}]
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudKmsKey}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_KMS_KEY]}]
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudAcknowledgementBound}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND]}]
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudRotationGrace}
    targets: [{select: {kind: ConfigMap, name: ankka-cloud}, fieldPaths: [data.ANKKA_CLOUD_ROTATION_GRACE]}]
