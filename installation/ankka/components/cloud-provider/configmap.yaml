# A provider's Deployment reads this ConfigMap with envFrom. The component copies the values from ankka-platform.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ankka-cloud
  namespace: ankka-cloud-provider
  labels:
    app.kubernetes.io/part-of: radial
data:
  ANKKA_CLOUD_PROVIDER: ""
  ANKKA_CLOUD_ACCOUNT: ""
  ANKKA_CLOUD_LOCATION: ""
  ANKKA_CLOUD_KMS_KEY: ""
  ANKKA_CLOUD_ACKNOWLEDGEMENT_BOUND: ""
  ANKKA_CLOUD_ROTATION_GRACE: ""
