# Where the operator may run anything: in namespaces of projects. Its grant is the whole cluster's, since projects come
# and go, and without this a pod of its making in the provider's namespace, under the provider's account, would have
# all power over the cloud that the operator is not given. Elsewhere it may say something on a Deployment, such
# as why one gets no identity, and leaves what runs as it is.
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
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:ankka-platform:ankka-operator'
  validations:
    - expression: >-
        request.namespace.startsWith('ankka-') &&
        !(request.namespace in ['ankka-platform', 'ankka-cloud-provider', 'ankka-local']) ||
        request.resource.resource == 'deployments' && request.operation == 'UPDATE' && object.spec == oldObject.spec
      message: the operator runs and asks for things in namespaces of projects alone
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
