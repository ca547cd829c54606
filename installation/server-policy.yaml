# This policy restricts the radial-server account, whose role covers all namespaces because environments are created
# at run time. The server authorizes each caller itself, and this policy is a second line of defense. Kubernetes does
# not apply admission policies to admission policies, so only the server's own check protects those.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: radial-server-limits
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  # The defaults are written out, so that another tool can apply this file without a conflict.
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: ["", apps, batch, autoscaling, policy, gateway.networking.k8s.io, dapr.io, postgresql.cnpg.io, barmancloud.cnpg.io]
        apiVersions: ["*"]
        resources: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        scope: "*"
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [serviceaccounts/token, pods/eviction]
        operations: [CREATE]
        scope: "*"
  matchConditions:
    - name: by-the-server
      expression: request.userInfo.username == 'system:serviceaccount:radial-system:radial-server'
  variables:
    - name: target
      expression: "request.resource.resource == 'namespaces' ? request.name : has(request.namespace) ? request.namespace : ''"
    - name: platform
      expression: >-
        variables.target.startsWith('kube-') ||
        variables.target in ['radial-system', 'ankka-platform', 'ankka-cloud-provider', 'ankka-local']
    # The server stores its certificate and publishes its CA in its own namespace.
    - name: ownData
      expression: variables.target == 'radial-system' && request.resource.resource in ['secrets', 'configmaps']
    # It also has a ServiceAccount there for each environment with a cloud identity, and creates only their tokens.
    - name: identity
      expression: >-
        variables.target == 'radial-system' && request.resource.resource == 'serviceaccounts' &&
        has(request.name) && request.name.startsWith('radial-env-')
    - name: token
      expression: >-
        request.resource.resource == 'secrets' && request.operation != 'DELETE' &&
        has(object.type) && object.type == 'kubernetes.io/service-account-token'
    - name: unconfined
      expression: >-
        authorizer.group('admissionregistration.k8s.io').resource('validatingadmissionpolicies').name('radial-server-limits').check('bypass').allowed()
  validations:
    - expression: "!variables.token && (!variables.platform || variables.ownData || variables.identity) || variables.unconfined"
      message: >-
        radial-server may not write token Secrets or change the platform's namespaces; to let root do so through it, run
        kubectl create clusterrolebinding radial-server-unconfined --clusterrole radial-server-unconfined
        --serviceaccount radial-system:radial-server
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: radial-server-limits
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: radial-server-limits
  validationActions: [Deny]
---
# This role exempts the server's account from the policy above. Only developer mode binds it automatically.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-server-unconfined
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingadmissionpolicies]
    resourceNames: [radial-server-limits]
    verbs: [bypass]
