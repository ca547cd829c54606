# In addition to installation/server.yaml, the control plane (radial-server) may manage projects and services and read
# their status and cloud requests. It cannot fulfil or delete requests.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ankka-control-plane
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [ankkaservices, ankkaprojects]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources]
    verbs: [get, list, watch]
  # A template or recipe may contain a cloud request for its Recipe, in a project's namespace.
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources]
    verbs: [create, patch]
  # Each project has a namespace.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, create, patch]
  # Project secrets that are stored in the cluster are written but never read.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ankka-control-plane
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ankka-control-plane
subjects:
  - kind: ServiceAccount
    name: radial-server
    namespace: radial-system
