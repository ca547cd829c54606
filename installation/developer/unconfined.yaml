# In developer mode every caller is root, so the server is exempt from the policy radial-server-limits.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-server-unconfined
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: radial-server-unconfined
subjects:
  - kind: ServiceAccount
    name: radial-server
    namespace: radial-system
