# Which Secrets a provider may write. The grant cannot say it: RBAC knows no name forms, and a create has no
# name to be granted. Without this, create and patch on Secrets would let a provider overwrite any Secret of the
# cluster whose name it knows, or have a token made for any ServiceAccount. What is refused is a provider's write,
# and no one else's; no message repeats a value.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: ankka-cloud-provider-secrets
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [secrets]
        operations: [CREATE, UPDATE]
  matchConditions:
    - name: by-a-provider
      expression: request.userInfo.username == 'system:serviceaccount:ankka-cloud-provider:ankka-cloud-provider'
  variables:
    - name: storage
      expression: object.metadata.name.endsWith('-cloud-storage')
    - name: old
      expression: "oldObject != null && has(oldObject.data) ? oldObject.data : {}"
    - name: new
      expression: "has(object.data) ? object.data : {}"
  validations:
    - expression: >-
        request.namespace.startsWith('ankka-') &&
        !(request.namespace in ['ankka-platform', 'ankka-cloud-provider', 'ankka-local'])
      message: a cloud provider writes Secrets in namespaces of projects alone
      reason: Forbidden
    - expression: variables.storage || object.metadata.name.endsWith('-cloud-secret')
      message: a cloud provider writes Secrets named …-cloud-storage or …-cloud-secret alone
      reason: Forbidden
    # Another type could have the cluster fill it in, such as with a ServiceAccount's token.
    - expression: "!has(object.type) || object.type == 'Opaque'"
      message: a cloud provider writes Secrets of type Opaque alone
      reason: Forbidden
    # A Secret stays when its request goes, and one that cannot change could not be rotated.
    - expression: >-
        (oldObject == null ? !has(object.metadata.ownerReferences) && !has(object.metadata.finalizers) :
        has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences) &&
        (!has(object.metadata.ownerReferences) || object.metadata.ownerReferences == oldObject.metadata.ownerReferences) &&
        has(object.metadata.finalizers) == has(oldObject.metadata.finalizers) &&
        (!has(object.metadata.finalizers) || object.metadata.finalizers == oldObject.metadata.finalizers)) &&
        (!has(object.immutable) || !object.immutable)
      message: a cloud provider sets no owner, no finalizer and not immutable on a Secret
      reason: Forbidden
    # What else somebody keeps in it is not the provider's to change.
    - expression: >-
        !variables.storage ||
        variables.new.all(k, k in ['ANKKA_S3_ACCESS_KEY', 'ANKKA_S3_SECRET_KEY'] ||
        k in variables.old && variables.old[k] == variables.new[k]) &&
        variables.old.all(k, k in variables.new)
      message: in a Secret named …-cloud-storage a cloud provider sets ANKKA_S3_ACCESS_KEY and ANKKA_S3_SECRET_KEY alone, and removes nothing
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: ankka-cloud-provider-secrets
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: ankka-cloud-provider-secrets
  validationActions: [Deny]
