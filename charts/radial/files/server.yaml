# The permissions of radial-server in its own cluster. It can create, watch and delete the kinds that local recipes
# use. For recipes that use other kinds, bind an additional ClusterRole to the account. It can read Secrets by name
# but cannot list them. server-policy.yaml keeps it out of the platform's namespaces.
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
  # Templates are applied with patch. Update is needed only for the server's certificate and its published CA.
  - apiGroups: [""]
    resources: [secrets, configmaps]
    verbs: [update]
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
  # Required to notice a store that is older than the cluster, or another one.
  - apiGroups: [radapp.io]
    resources: [storemarks]
    verbs: [get, create, update]
  # The server reads a namespace to check access to it. Templates deployed by root may create namespaces, but the
  # server never deletes one.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, create, patch]
  # Required for the deny settings of stacks.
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
# Outside developer mode, the server authenticates callers with TokenReview and checks for root access with
# SubjectAccessReview. It reads the cluster's client CA and front proxy settings from a ConfigMap, using the role
# above.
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
