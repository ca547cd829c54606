# The permissions of radial-controller. It can access Secrets by name in every namespace, because a Recipe can be in
# any, but it cannot list or watch them. It cannot create or delete workloads.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-controller
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [radapp.io]
    resources: [recipes]
    verbs: [get, list, watch, patch]
  - apiGroups: [radapp.io]
    resources: [recipes/status]
    verbs: [patch]
  # Required to set blockOwnerDeletion on a Secret that a Recipe owns.
  - apiGroups: [radapp.io]
    resources: [recipes/finalizers]
    verbs: [update]
  # The controller creates and deletes the DeploymentTemplates that a radius-gitops-config.yaml lists.
  - apiGroups: [radapp.io]
    resources: [deploymenttemplates, deploymentresources]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [radapp.io]
    resources: [deploymenttemplates/status]
    verbs: [patch]
  - apiGroups: [source.toolkit.fluxcd.io]
    resources: [gitrepositories, ocirepositories, buckets]
    verbs: [get, watch]
  # Required to notice when those kinds are installed. The controller asks only for metadata.
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    verbs: [watch]
  # Required to check which repositories a namespace allows.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [apps]
    resources: [deployments, statefulsets, daemonsets]
    verbs: [get, list, watch, patch]
  - apiGroups: [batch]
    resources: [jobs, cronjobs]
    verbs: [get, list, watch, patch]
  - apiGroups: [apps]
    resources: [deployments/finalizers]
    verbs: [update]
  # Required to count the pods of a held Deployment of Helm and to scale it up from zero, which Kubernetes then does not.
  - apiGroups: [apps]
    resources: [deployments/status, replicasets]
    verbs: [patch]
  # Required to fail a held hook that must never start.
  - apiGroups: [batch]
    resources: [jobs/status]
    verbs: [patch]
  # Required to find what still uses old connection data, before its Secret or a replaced resource is deleted.
  - apiGroups: [apps]
    resources: [replicasets, controllerrevisions]
    verbs: [list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  # Required to bind the ServiceAccount of a workload to its cloud identity.
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, patch]
  # Required to report the annotations on kinds that Radial does not support. The controller asks only for metadata.
  - apiGroups: [apps]
    resources: [replicasets]
    verbs: [watch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [watch]
  - apiGroups: [argoproj.io]
    resources: [rollouts]
    verbs: [list, watch]
  - apiGroups: [serving.knative.dev]
    resources: [services]
    verbs: [list, watch]
  # Required to recognise an installation of Radius.
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1alpha3.api.ucp.dev]
    verbs: [get]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [recipe-webhook.radapp.io]
    verbs: [get]
  # This includes the hash key for connection data in the controller's own namespace.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get, create, patch, delete]
  - apiGroups: [events.k8s.io, ""]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-controller
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: radial-controller
subjects:
  - kind: ServiceAccount
    name: radial-controller
    namespace: radial-system
---
# Access to the leader election lease and to the ConfigMaps that record deferred deletions.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: radial-controller
  namespace: radial-system
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [radial-controller]
    verbs: [get, update, patch]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, list, create, delete]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: radial-controller
  namespace: radial-system
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: radial-controller
subjects:
  - kind: ServiceAccount
    name: radial-controller
    namespace: radial-system
---
# Kubernetes adds these rules to its role edit, with which radial backup then works for a database of CloudNativePG.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-database-backups
  labels:
    app.kubernetes.io/part-of: radial
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
rules:
  - apiGroups: [postgresql.cnpg.io]
    resources: [backups]
    verbs: [get, list, watch, create]
  - apiGroups: [postgresql.cnpg.io]
    resources: [clusters, scheduledbackups]
    verbs: [get, list, watch]
  - apiGroups: [barmancloud.cnpg.io]
    resources: [objectstores]
    verbs: [get, list, watch]
