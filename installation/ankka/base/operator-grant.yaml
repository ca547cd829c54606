# What radial-operator may do: run services, and ask the cloud. It holds no power over a cloud, answers no request,
# deletes none, and touches no Secret at all. docs/cloud/protocol.md has the table; a test compares it with what the
# API server allows, verb by verb.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: ankka-operator
  namespace: ankka-platform
  labels:
    app.kubernetes.io/part-of: radial
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: ankka-operator
  labels:
    app.kubernetes.io/part-of: radial
rules:
  # Its half of the protocol: it asks, and reads the answer.
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [cloudresources/status]
    verbs: [get]
  # Services and projects are the control plane's; their status is the operator's.
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [ankkaservices, ankkaprojects]
    verbs: [get, list, watch]
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [ankkaservices/status, ankkaprojects/status]
    verbs: [get, update, patch]
  # An owner reference that blocks its owner's deletion asks for this.
  - apiGroups: [ankka.thinkmorestupidless.com]
    resources: [ankkaservices/finalizers, ankkaprojects/finalizers]
    verbs: [update]
  # What runs. It all goes with its owner; only a Service and an autoscaler can also stop being asked for.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [get, list, watch, create, patch]
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, watch, create, patch, delete]
  - apiGroups: [autoscaling]
    resources: [horizontalpodautoscalers]
    verbs: [get, list, watch, create, patch, delete]
  # A replaced credential is not ended while a pod that was created with it still runs.
  - apiGroups: [""]
    resources: [pods]
    verbs: [list]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: ankka-operator
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: ankka-operator
subjects:
  - kind: ServiceAccount
    name: ankka-operator
    namespace: ankka-platform
---
# The lease by which replicas elect their leader.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: ankka-operator
  namespace: ankka-platform
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [radial-operator]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: ankka-operator
  namespace: ankka-platform
  labels:
    app.kubernetes.io/part-of: radial
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: ankka-operator
subjects:
  - kind: ServiceAccount
    name: ankka-operator
    namespace: ankka-platform
