# These additional permissions let radial-controller publish and rotate the certificates of its webhook.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-controller-webhook
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [holding.radapp.io]
    verbs: [get, list, watch, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [radial-controller-webhook]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-controller-webhook
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: radial-controller-webhook
subjects:
  - kind: ServiceAccount
    name: radial-controller
    namespace: radial-system
