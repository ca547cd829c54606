# This component copies each key of the ankka-platform ConfigMap to the operator and the control plane, so an overlay
# only has to provide that ConfigMap.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - defaults.yaml
replacements:
  # The five further settings get their defaults only if the ConfigMap has none of them, so that a misspelled key fails the build.
  # Kustomize can make a replacement depend only on labels, so the keys are copied into those of defaults.yaml.
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data}
    targets: [{select: {kind: AnkkaDefaults}, fieldPaths: [data, metadata.labels]}]
  - source: {kind: AnkkaDefaults, fieldPath: defaults.objectStorage}
    targets:
      - select: &withoutFurtherSettings
          kind: AnkkaDefaults
          labelSelector: '!objectStorage,!projectSecrets,!backups,!keyring,!objectStorageNamePrefix'
        fieldPaths: [data.objectStorage]
        options: {create: true}
  - source: {kind: AnkkaDefaults, fieldPath: defaults.projectSecrets}
    targets: [{select: *withoutFurtherSettings, fieldPaths: [data.projectSecrets], options: {create: true}}]
  - source: {kind: AnkkaDefaults, fieldPath: defaults.backups}
    targets: [{select: *withoutFurtherSettings, fieldPaths: [data.backups], options: {create: true}}]
  - source: {kind: AnkkaDefaults, fieldPath: defaults.keyring}
    targets: [{select: *withoutFurtherSettings, fieldPaths: [data.keyring], options: {create: true}}]
  - source: {kind: AnkkaDefaults, fieldPath: defaults.objectStorageNamePrefix}
    targets: [{select: *withoutFurtherSettings, fieldPaths: [data.objectStorageNamePrefix], options: {create: true}}]
  - source: {kind: AnkkaDefaults, fieldPath: data}
    targets: [{select: {kind: ConfigMap, name: ankka-platform}, fieldPaths: [data]}]

  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudProvider}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_PROVIDER].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_PROVIDER].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudAccount}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_ACCOUNT].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_ACCOUNT].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudLocation}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_LOCATION].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_LOCATION].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudKmsKey}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_KMS_KEY].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_KMS_KEY].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudAcknowledgementBound}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.cloudRotationGrace}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_CLOUD_ROTATION_GRACE].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_CLOUD_ROTATION_GRACE].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.objectStorage}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_OBJECT_STORAGE].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_OBJECT_STORAGE].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.projectSecrets}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_PROJECT_SECRETS].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_PROJECT_SECRETS].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.backups}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_BACKUPS].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_BACKUPS].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.keyring}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_KEYRING].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_KEYRING].value']
  - source: {kind: ConfigMap, name: ankka-platform, fieldPath: data.objectStorageNamePrefix}
    targets:
      - select: {kind: Deployment, name: ankka-operator}
        fieldPaths: ['spec.template.spec.containers.[name=operator].env.[name=ANKKA_OBJECT_STORAGE_NAME_PREFIX].value']
      - select: {kind: Deployment, name: radial-server}
        fieldPaths: ['spec.template.spec.containers.[name=server].env.[name=ANKKA_OBJECT_STORAGE_NAME_PREFIX].value']
