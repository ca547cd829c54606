# Connection settings for the object store. Each key is an environment variable of the provider.
apiVersion: v1
kind: ConfigMap
metadata:
  name: radial-provider-s3
  namespace: ankka-cloud-provider
data:
  # The ID of this installation. Never change it: it marks every resource that the provider creates.
  RADIAL_PROVIDER_INSTALLATION: my-installation
  RADIAL_PROVIDER_ENDPOINT: https://s3.storage.example
  RADIAL_PROVIDER_IAM_ENDPOINT: https://iam.storage.example
  # Set this if service instances reach the store at a different URL than the provider does.
  RADIAL_PROVIDER_INSTANCE_ENDPOINT: ""
  RADIAL_PROVIDER_REGION: us-east-1
  # If the store uses a private CA, add its certificate as ca.crt to Secret radial-provider-s3 and set this to
  # /etc/radial-provider-s3/ca.crt.
  RADIAL_PROVIDER_CA_FILE: ""
