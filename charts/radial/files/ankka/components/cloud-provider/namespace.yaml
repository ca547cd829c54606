# The provider's namespace. No project can own it: the id is reserved.
apiVersion: v1
kind: Namespace
metadata:
  name: ankka-cloud-provider
  labels:
    app.kubernetes.io/part-of: radial
    pod-security.kubernetes.io/enforce: restricted
---
# A provider's installation annotates this account if its cloud needs that for workload identity.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ankka-cloud-provider
  namespace: ankka-cloud-provider
  labels:
    app.kubernetes.io/part-of: radial
