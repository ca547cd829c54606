# This policy restricts the Secrets that a provider may write. RBAC cannot match name patterns or limit create by name,
# so without it a provider could overwrite any Secret or obtain a token for any ServiceAccount. The policy applies only
# to the provider, and its messages never quote a value.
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
      message: a cloud provider may write Secrets only in project namespaces
      reason: Forbidden
    - expression: variables.storage || object.metadata.name.endsWith('-cloud-secret')
      message: a cloud provider may write only Secrets named …-cloud-storage or …-cloud-secret
      reason: Forbidden
    # Kubernetes populates some other types, for example with a ServiceAccount token.
    - expression: "!has(object.type) || object.type == 'Opaque'"
      message: a cloud provider may write only Secrets of type Opaque
      reason: Forbidden
    # A Secret must outlive its request and stay mutable for rotation.
    - expression: >-
        (oldObject == null ? !has(object.metadata.ownerReferences) && !has(object.metadata.finalizers) :
        has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences) &&
        (!has(object.metadata.ownerReferences) || object.metadata.ownerReferences == oldObject.metadata.ownerReferences) &&
        has(object.metadata.finalizers) == has(oldObject.metadata.finalizers) &&
        (!has(object.metadata.finalizers) || object.metadata.finalizers == oldObject.metadata.finalizers)) &&
        (!has(object.immutable) || !object.immutable)
      message: a cloud provider may not set owners, finalizers or immutable on a Secret
      reason: Forbidden
    # The provider must not change other entries.
    - expression: >-
        !variables.storage ||
        variables.new.all(k, k in ['ANKKA_S3_ACCESS_KEY', 'ANKKA_S3_SECRET_KEY'] ||
        k in variables.old && variables.old[k] == variables.new[k]) &&
        variables.old.all(k, k in variables.new)
      message: in a …-cloud-storage Secret, a cloud provider may only set ANKKA_S3_ACCESS_KEY and ANKKA_S3_SECRET_KEY, and remove nothing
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
