# What radial-server may do in the cluster that it serves: make, follow and remove the kinds that local recipes
# are built of. A recipe of another kind needs a grant of its own: bind another ClusterRole to the account.
# It reads single Secrets by name and lists none. server-policy.yaml keeps it out of the platform's namespaces.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-server
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [services, configmaps, persistentvolumeclaims, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
  # Templates are applied by patch; only the server's certificate and its published authority are updated.
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [update]
  # Why a workload is not ready.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get, list, watch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [list]
  # A namespace says to whom it is granted. Root's templates may make one; none is ever deleted.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, create, patch]
  # Deny settings of stacks.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies, validatingadmissionpolicybindings]
    verbs: [get, list, watch, create, patch, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-server
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: radial-server
subjects:
  - kind: ServiceAccount
    name: radial-server
    namespace: radial-system
---
# Who calls (TokenReview) and who is root (SubjectAccessReview): what the server asks where it authenticates, which is
# everywhere but in developer mode. Whose certificates and front proxy the cluster trusts stands in a ConfigMap, which
# the role above lets it read.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-server-authentication
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:auth-delegator
subjects:
  - kind: ServiceAccount
    name: radial-server
    namespace: radial-system
