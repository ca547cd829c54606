# These are the complete permissions of every provider: it reads requests, writes their status, and writes Secrets that
# it cannot read. secrets-policy.yaml restricts which Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ankka-cloud-provider
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources]
    verbs: [get, list, watch]
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources/status]
    verbs: [get, update, patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ankka-cloud-provider
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ankka-cloud-provider
subjects:
  - kind: ServiceAccount
    name: ankka-cloud-provider
    namespace: ankka-cloud-provider
