# This policy confines the operator to project namespaces. Its RBAC permissions are cluster-wide because projects are
# created dynamically, so it could otherwise gain cloud access by running a pod under the provider's ServiceAccount. In
# other namespaces it may annotate a Deployment, for example with the reason why it has no identity, but not change its
# spec.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ankka-operator-places
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apps]
        apiVersions: ["*"]
        resources: [deployments]
        operations: [CREATE, UPDATE]
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [serviceaccounts]
        operations: [CREATE, UPDATE]
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [services]
        operations: [CREATE, UPDATE, DELETE]
      - apiGroups: [autoscaling]
        apiVersions: ["*"]
        resources: [horizontalpodautoscalers]
        operations: [CREATE, UPDATE, DELETE]
      - apiGroups: [ankka.thinkmorestupidless.com]
        apiVersions: ["*"]
        resources: [cloudresources]
        operations: [CREATE, UPDATE]
      - apiGroups: [radapp.io]
        apiVersions: ["*"]
        resources: [recipes]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:ankka-platform:ankka-operator'
  validations:
    - expression: >-
        request.namespace.startsWith('ankka-') &&
        !(request.namespace in ['ankka-platform', 'ankka-cloud-provider', 'ankka-local']) ||
        request.resource.resource == 'deployments' && request.operation == 'UPDATE' && object.spec == oldObject.spec
      message: the operator may manage workloads and cloud requests only in project namespaces
      reason: Forbidden
    # A Recipe can read and write Secrets, which the operator must not. So it may only request a service's own bucket.
    - expression: >-
        request.resource.resource != 'recipes' || [object, oldObject].all(r, r == null ||
        r.spec.type == 'Radius.Storage/objectStorage' && r.spec.?secretName.orValue('') == r.metadata.name + '-cluster-storage' &&
        !has(r.spec.values) && !has(r.spec.valuesFrom) && !has(r.spec.parametersFrom)) &&
        object.spec.?allowedNamespaces == (oldObject == null ? optional.none() : oldObject.spec.?allowedNamespaces)
      message: the operator may write only the Recipe for the bucket of a service
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ankka-operator-places
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: ankka-operator-places
  validationActions: [Deny]
