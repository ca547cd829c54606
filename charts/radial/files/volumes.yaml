# The right to keep volumes for the recovery window, and to bring them back. The chart value recovery.enabled grants it. In a
# registered cluster, the account radial-calls takes the place of radial-server.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: radial-volumes
  labels:
    app.kubernetes.io/part-of: radial
rules:
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get, list, watch, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: radial-volumes
  labels:
    app.kubernetes.io/part-of: radial
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: radial-volumes}
subjects:
  - {kind: ServiceAccount, name: radial-server, namespace: radial-system}
---
# This policy narrows that right. The account cannot delete a volume that Kubernetes would have kept, change where a volume's data
# is, or give it to a claim of another name or namespace. It does not apply once an administrator lets the account create volumes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: radial-volumes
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
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [persistentvolumes]
        operations: [UPDATE]
        scope: "*"
  matchConditions:
    - name: by-radial
      expression: request.userInfo.username == 'system:serviceaccount:radial-system:radial-server'
    - name: only-by-this-role
      expression: "!authorizer.group('').resource('persistentvolumes').check('create').allowed()"
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: ownPolicy
      expression: variables.before.metadata.?annotations[?'radapp.io/recovery-policy'].orValue('')
    - name: claim
      expression: variables.before.spec.?claimRef.?uid.orValue('')
    - name: wasProtected
      expression: >-
        variables.claim != '' && variables.before.spec.persistentVolumeReclaimPolicy == 'Retain' &&
        variables.before.metadata.?annotations[?'radapp.io/recovery-claim'].orValue('') == variables.claim
    # The policy that the volume would have without Radial.
    - name: original
      expression: "variables.wasProtected ? variables.ownPolicy : variables.before.spec.persistentVolumeReclaimPolicy"
  validations:
    - expression: variables.claim != '' && variables.before.metadata.?annotations[?'pv.kubernetes.io/provisioned-by'].hasValue()
      message: Radial may change only volumes that were provisioned for a PVC
      reason: Forbidden
    # A volume that a backup tool has restored for a new claim may keep the annotation that it came with.
    - expression: >-
        variables.after.spec.persistentVolumeReclaimPolicy in ['Retain', string(variables.original)] &&
        variables.after.metadata.?annotations[?'radapp.io/recovery-policy'].orValue('Retain') in
        ['Retain', string(variables.original), string(variables.ownPolicy)]
      message: Radial may only set the reclaim policy Retain, or restore the volume's own
      reason: Forbidden
    - expression: >-
        has(variables.after.spec.claimRef) && variables.after.spec.claimRef.name == variables.before.spec.claimRef.name &&
        variables.after.spec.claimRef.namespace == variables.before.spec.claimRef.namespace &&
        variables.after.spec.claimRef.?uid.orValue('') != '' && (variables.after.spec.claimRef.uid == variables.claim ||
        variables.wasProtected && variables.before.status.phase == 'Released' &&
        variables.after.spec.persistentVolumeReclaimPolicy == 'Retain')
      message: Radial may bind only a released volume that it has kept, and only to a PVC of the same name and namespace
      reason: Forbidden
    - expression: >-
        [[variables.before.spec, variables.after.spec], [variables.after.spec, variables.before.spec]].all(pair, pair[0].all(field,
        field in ['persistentVolumeReclaimPolicy', 'claimRef'] || field in pair[1] && pair[0][field] == pair[1][field])) &&
        variables.after.metadata.?finalizers == variables.before.metadata.?finalizers &&
        variables.after.metadata.?ownerReferences == variables.before.metadata.?ownerReferences
      message: Radial may change no other field of a volume
      reason: Forbidden
    - expression: >-
        [[variables.before.metadata.?labels.orValue({}), variables.after.metadata.?labels.orValue({})],
        [variables.before.metadata.?annotations.orValue({}), variables.after.metadata.?annotations.orValue({})]].all(pair,
        pair[0].all(key, key.startsWith('radapp.io/recovery-') || key in pair[1] && pair[0][key] == pair[1][key]) &&
        pair[1].all(key, key.startsWith('radapp.io/recovery-') || key in pair[0]))
      message: Radial may change only the labels and annotations of a volume that begin with radapp.io/recovery-
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: radial-volumes
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: radial-volumes
  validationActions: [Deny]
---
# A protected volume has the reclaim policy Retain already, so setting it changes nothing, and the volume still expires. This policy
# answers a write that changes nothing with a warning. It refuses nothing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: radial-volumes-expiry
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchExpressions:
        - {key: radapp.io/recovery-record, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: ["*"]
        resources: [persistentvolumes]
        operations: [UPDATE]
        scope: "*"
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: expires
      expression: >-
        variables.after.spec.persistentVolumeReclaimPolicy == 'Retain' &&
        variables.after.metadata.?annotations[?'radapp.io/recovery-policy'].orValue('') in ['Delete', 'Recycle']
    - name: unchanged
      expression: >-
        variables.after.spec == variables.before.spec &&
        ['labels', 'annotations', 'finalizers'].all(field, variables.after.metadata[?field] == variables.before.metadata[?field])
  validations:
    - expression: "!(variables.expires && variables.unchanged)"
      message: >-
        Radial has set Retain only for its recovery window. To keep this volume permanently, run
        kubectl annotate pv NAME --overwrite radapp.io/recovery-policy=Retain
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: radial-volumes-expiry
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: radial-volumes-expiry
  validationActions: [Warn]
