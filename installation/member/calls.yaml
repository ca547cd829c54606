# The controller of a member cluster sends the control plane's calls to the API server as this account.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: radial-calls
  namespace: radial-system
  labels:
    app.kubernetes.io/part-of: radial
automountServiceAccountToken: false
---
# The controller binds this role in the namespaces that environments name.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-calls
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [apps]
    resources: [deployments, statefulsets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [batch]
    resources: [jobs]
    verbs: [get, list, watch, create, patch, delete]
  # Required for the backups of the bundled recipes. Terraform's provider changes a CronJob with update.
  - apiGroups: [batch]
    resources: [cronjobs]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [""]
    resources: [services, configmaps, persistentvolumeclaims, serviceaccounts]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [httproutes, tlsroutes, tcproutes, udproutes]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters, scheduledbackups]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [barmancloud.cnpg.io]
    resources: [objectstores]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [dapr.io]
    resources: [components]
    verbs: [get, list, watch, create, patch, delete]
  # Required to refuse the change of a database whose new pod would not be admitted.
  - apiGroups: [""]
    resources: [limitranges, resourcequotas]
    verbs: [list]
  # Required to replace a database's pod that has never started, after its placement was corrected.
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # Required to explain why a workload is not ready.
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [get, list, watch]
  - apiGroups: ["", events.k8s.io]
    resources: [events]
    verbs: [list, watch]
  # Required to show the releases of StatefulSets and DaemonSets.
  - apiGroups: [apps]
    resources: [controllerrevisions]
    verbs: [list]
  # Required to show the logs of pods in the dashboard. The chart value podLogs.enabled=false removes this rule.
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  # Required to show the addresses of applications.
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [grpcroutes]
    verbs: [list, watch]
  # Required to show the state of Recipes and adopted DaemonSets.
  - apiGroups: [apps]
    resources: [daemonsets]
    verbs: [get, list, watch]
  - apiGroups: [radapp.io]
    resources: [recipes]
    verbs: [get, list, watch]
---
# The server reads these objects to identify the cluster and to decide who may use a namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-calls-discovery
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [radial-server, radial-controller]
    verbs: [get]
  # Required to recognize a claim that is bound only when a pod uses it.
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
  # Required to refuse the change of a database to a priority class that does not exist.
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get]
  # Terraform's kubernetes_manifest reads the schemas of custom resources.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-calls-discovery
  labels:
    app.kubernetes.io/part-of: radial
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: radial-calls-discovery}
subjects:
  - {kind: ServiceAccount, name: radial-calls, namespace: radial-system}
---
# The controller needs these permissions to manage the account's RoleBindings.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-controller-member
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [radial-calls]
    verbs: [get, bind]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    verbs: [create]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [rolebindings]
    resourceNames: [radial-calls]
    verbs: [list, delete]
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-controller-member
  labels:
    app.kubernetes.io/part-of: radial
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: radial-controller-member}
subjects:
  - {kind: ServiceAccount, name: radial-controller, namespace: radial-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: radial-controller-member
  namespace: radial-system
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [""]
    resources: [serviceaccounts]
    resourceNames: [radial-calls]
    verbs: [impersonate]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: radial-controller-member
  namespace: radial-system
  labels:
    app.kubernetes.io/part-of: radial
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: radial-controller-member}
subjects:
  - {kind: ServiceAccount, name: radial-controller, namespace: radial-system}
