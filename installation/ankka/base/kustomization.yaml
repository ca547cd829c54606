# The base contains the CRDs, the operator and the control plane. An overlay must add the ankka-platform ConfigMap and
# the settings component, because the processes do not start without settings.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../crd
  - namespace.yaml
  - operator-grant.yaml
  - operator-policy.yaml
  - operator.yaml
  - control-plane-grant.yaml
  - control-plane.yaml
