# Kubernetes starts no pod of a template without a revision, so this policy holds a marked template by refusing its revision.
# It is also installed beside the webhook, which replaces the other policies of this file.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: held-revisions.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [replicasets, controllerrevisions]
        operations: [CREATE]
        scope: '*'
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    # Other controllers store arbitrary data in their revisions.
    - name: is-a-revision-or-a-held-deployment
      expression: >-
        request.kind.kind == 'Deployment' ?
          dyn(oldObject).spec.template.?metadata.?annotations[?'radapp.io/held-revision'].hasValue() :
        request.kind.kind == 'ReplicaSet' || object.metadata.?ownerReferences.orValue([]).exists(o,
          o.?apiVersion.orValue('') == 'apps/v1' && o.?kind.orValue('') in ['StatefulSet', 'DaemonSet'])
  variables:
    - name: mark
      expression: >-
        string((request.kind.kind == 'ControllerRevision' ? dyn(object).?data.?spec : dyn(object).?spec)
        .?template.?metadata.?annotations[?'radapp.io/held-revision'].orValue(''))
    # The times of the last updates by the field manager kubectl, which only kubectl rollout undo uses, before and after the write.
    - name: undos
      expression: >-
        [oldObject, object].map(o, o.metadata.?managedFields.orValue([]).filter(m, m.?manager.orValue('') in ['kubectl', 'kubectl.exe'] &&
          m.?operation.orValue('') == 'Update' && !has(m.subresource)).map(m, string(m.?time.orValue(''))))
    - name: recreates
      expression: >-
        [oldObject, object].map(o, dyn(o).spec.?strategy.?type.orValue('') == 'Recreate' && !dyn(o).spec.?paused.orValue(false))
    # During a hold, the controller's status names the Helm revision that was available last, if there is one.
    - name: rollbackRevision
      expression: >-
        string(oldObject.metadata.?annotations[?'radapp.io/status'].orValue('')).find('"rollbackRevision":[0-9]+').find('[0-9]+')
  validations:
    # A held template has no ReplicaSet, so kubectl takes the running revision for it and would replace that one's pods.
    - expression: >-
        request.kind.kind != 'Deployment' || variables.undos[1].all(t, variables.undos[0].exists(earlier, earlier >= t))
      message: >-
        Radial holds this rollout, so the running revision is not the one to undo; go back with helm rollback, or ask radial why
      messageExpression: >-
        'Radial holds this rollout, so the running revision is not the one to undo; ' + (variables.rollbackRevision != '' ?
          'go back with helm rollback ' + string(oldObject.metadata.annotations['meta.helm.sh/release-name']) + ' ' +
            variables.rollbackRevision + ' -n ' + string(oldObject.metadata.annotations['meta.helm.sh/release-namespace']) :
          'go back with helm rollback, or ask radial why. In an emergency, start the held rollout with the connection data that it has, ' +
            'after which an undo is accepted: kubectl -n ' + request.namespace + ' label deployment/' + request.name +
            ' radapp.io/bypass-hold=true')
    # Only a write that the webhook has missed gets here. Kubernetes would stop the old pods, and could not start the new ones.
    - expression: "request.kind.kind != 'Deployment' || variables.mark == '' || variables.recreates != [false, true]"
      message: >-
        Radial holds this rollout, and the strategy Recreate would stop its pods; try again when radial-controller is back, or also
        remove the annotation radapp.io/held-revision from the pod template
    # Kubernetes copies a workload's annotations to its revisions, so opting out also works while the webhook is down. The
    # strategy Recreate must be restored first, or old and new pods would run at once.
    - expression: >-
        request.kind.kind == 'Deployment' || variables.mark == '' ||
        object.metadata.?annotations[?'radapp.io/enabled'].orValue('').lowerAscii() == 'false' && !variables.mark.endsWith('-Recreate')
      message: Radial holds this rollout until its connection data is ready; radial why says what it waits for
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: held-revisions.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: held-revisions.radapp.io
  validationActions: [Deny]
---
# This policy holds the rollouts of workloads with connections. It runs in the API server and needs no Radial
# process. docs/reference/holding.md explains it. internal/controllers/adoption/admission.go models it in Go, and a test runs
# both over the same cases, so change them together.
#
# The policy reads only the new and the old object. The annotation radapp.io/held (the mark) distinguishes a hold from
# a user's pause. Whether the connection data is present is checked by the controller before it releases a hold.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: holding.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  # An evaluation error must not let a pod start without its variables. There is no webhook that could be down.
  failurePolicy: Fail
  # A second run would mistake the pause set by the first run for part of the user's write.
  reinvocationPolicy: Never
  matchConstraints:
    # The defaults are written out, here and below, so that another tool can apply this file without a conflict.
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    # Deletion is not matched, nor are the subresources used for scaling, autoscaling and status.
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, statefulsets, daemonsets]
        operations: [CREATE, UPDATE]
        scope: '*'
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [jobs, cronjobs]
        operations: [CREATE, UPDATE]
        scope: '*'
  matchConditions:
    - name: not-by-the-controller
      expression: request.userInfo.username != 'system:serviceaccount:radial-system:radial-controller'
    - name: not-on-its-way-out
      expression: "!has(object.metadata.deletionTimestamp)"
    # radapp.io/enabled: 'false' opts out, even when the controller is not running.
    - name: not-switched-off
      expression: >-
        !has(object.metadata.annotations) || !('radapp.io/enabled' in object.metadata.annotations) ||
        object.metadata.annotations['radapp.io/enabled'].lowerAscii() != 'false'
    # Deployments that the control plane renders for a container are created with their connection data.
    - name: not-rendered
      expression: >-
        !has(object.metadata.annotations) || !('radapp.io/resource-id' in object.metadata.annotations) ||
        !object.metadata.annotations['radapp.io/resource-id'].lowerAscii().contains('/providers/applications.core/containers/')
    # The policy bypass-hold.radapp.io admits these writes instead.
    - name: not-bypassed
      expression: >-
        !(oldObject != null &&
        request.kind.kind != 'Job' && object.metadata.?labels[?'radapp.io/bypass-hold'].orValue('') == 'true' &&
        [(request.kind.kind == 'CronJob' ? object.spec.jobTemplate : object).spec.template.spec].exists(pod,
          (pod.containers + pod.?initContainers.orValue([])).exists(c, c.?env.orValue([]).exists(e,
            e.?valueFrom.?secretKeyRef.?name.orValue('').matches('-connections-[0-9a-f]{32}$')))))
    # The old object matters too, so that removing the last connection and its variables is a single rollout.
    - name: has-or-had-a-connection
      expression: >-
        [object, oldObject].exists(o, o != null && has(o.metadata.annotations) &&
        o.metadata.annotations.exists(k, k.startsWith('radapp.io/connection-')) &&
        (!('radapp.io/enabled' in o.metadata.annotations) ||
        o.metadata.annotations['radapp.io/enabled'].lowerAscii() != 'false'))
  variables:
    - name: annotations
      expression: "has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: oldAnnotations
      expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: kind
      expression: request.kind.kind
    # The mark of the old pod template, for which held-revisions.radapp.io refuses revisions. Only the controller removes it.
    - name: oldRevisionMark
      expression: >-
        oldObject == null || variables.kind in ['Job', 'CronJob'] ? '' :
        string(oldObject.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].orValue(''))
    # A StatefulSet is held by a partition above every ordinal.
    - name: partition
      expression: "variables.kind == 'StatefulSet' ? int(object.spec.updateStrategy.?rollingUpdate.?partition.orValue(0)) : 0"
    # Flux takes a suspended Job for done. A Job that it creates is held by a parallelism of zero, and its mark records the
    # user's parallelism. These lists say whether the new and the old object have such a mark, and such a hold.
    - name: savesParallelism
      expression: >-
        [object, oldObject].map(o, variables.kind == 'Job' && o != null &&
          o.metadata.?annotations[?'radapp.io/held'].orValue('').matches('^[0-9]+$'))
    - name: zeroParallelism
      expression: >-
        [variables.savesParallelism[0] && object.spec.?parallelism.orValue(1) == 0,
          variables.savesParallelism[1] && oldObject.spec.?parallelism.orValue(1) == 0]
    - name: parallelism
      expression: "variables.kind == 'Job' ? int(object.spec.?parallelism.orValue(1)) : 0"
    # Whether the new and the old object are paused, by the means of their kind.
    - name: pauses
      expression: >-
        [object, oldObject].map(o, o != null && (
          variables.kind == 'Deployment' ? has(o.spec.paused) && o.spec.paused :
          variables.kind in ['Job', 'CronJob'] ? has(o.spec.suspend) && o.spec.suspend :
          o.spec.updateStrategy.type == 'OnDelete' ||
          variables.kind == 'StatefulSet' && o.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) == 2147483647))
    - name: paused
      expression: variables.pauses[0] || variables.zeroParallelism[0]
    - name: oldPaused
      expression: variables.pauses[1]
    - name: byParallelism
      expression: >-
        variables.zeroParallelism[0] || variables.zeroParallelism[1] ||
        oldObject == null && !variables.paused && variables.parallelism > 0 &&
        object.metadata.?managedFields.orValue([]).exists(m, m.?manager.orValue('') in ['kustomize-controller', 'helm-controller'])
    # The other strategies of a StatefulSet have no partition.
    - name: noPartition
      expression: variables.kind == 'StatefulSet' && object.spec.updateStrategy.type != 'RollingUpdate'
    # An invalid update strategy is left for Kubernetes to reject. A Job's queue owns its suspension.
    - name: cannotHold
      expression: >-
        variables.noPartition || variables.partition < 0 || variables.parallelism < 0 ||
        variables.kind == 'Job' && !variables.zeroParallelism[0] && !variables.zeroParallelism[1] &&
        object.metadata.?labels[?'kueue.x-k8s.io/queue-name'].orValue('') != '' ||
        variables.kind == 'DaemonSet' && !variables.paused && object.spec.updateStrategy.type != 'RollingUpdate'
    - name: marked
      expression: "'radapp.io/held' in variables.annotations"
    - name: oldMarked
      expression: "'radapp.io/held' in variables.oldAnnotations"
    - name: settings
      expression: "['radapp.io/enabled', 'radapp.io/application', 'radapp.io/environment', 'radapp.io/containers']"
    - name: changed
      expression: >-
        oldObject == null || variables.oldRevisionMark != '' || (variables.kind == 'CronJob' ?
        object.spec.jobTemplate.spec.template != oldObject.spec.jobTemplate.spec.template :
        object.spec.template != oldObject.spec.template) ||
        variables.annotations.exists(k, (k.matches('^radapp[.]io/(connection|iam)-') || k in variables.settings) &&
        (!(k in variables.oldAnnotations) || variables.oldAnnotations[k] != variables.annotations[k])) ||
        variables.oldAnnotations.exists(k, (k.matches('^radapp[.]io/(connection|iam)-') || k in variables.settings) &&
        !(k in variables.annotations))
    # The managers that declare the pause field by server-side apply, in the new and in the old object.
    - name: appliers
      expression: >-
        [object, oldObject].map(o, o.metadata.?managedFields.orValue([]).filter(m,
          m.operation == 'Apply' && has(m.fieldsV1) && 'f:spec' in m.fieldsV1 && [m.fieldsV1['f:spec']].exists(s,
            variables.kind == 'StatefulSet' ? s[?'f:updateStrategy'][?'f:rollingUpdate'][?'f:partition'].hasValue() :
            variables.kind == 'DaemonSet' ? s[?'f:updateStrategy'][?'f:type'].hasValue() :
            'f:paused' in s || 'f:suspend' in s)).map(m, m.manager))
    # True for a server-side apply that declares the pause for the first time. On a held object, only
    # managedFields distinguishes this from a write that omits the field.
    - name: declaresPause
      expression: oldObject != null && variables.paused && variables.appliers[0].exists(m, !(m in variables.appliers[1]))
    # This follows the table in docs/reference/holding.md. A pause without the mark belongs to the user and is preserved. A
    # pause with the mark is a hold, which a user's write cannot resume. Suspending a running Job would delete its pods.
    - name: verdict
      expression: >-
        variables.cannotHold ? (variables.marked ? 'unmark' : 'leave') :
        oldObject == null ? (variables.paused && !variables.marked ? 'leave' : 'hold') :
        variables.zeroParallelism[1] ? 'hold' :
        variables.oldPaused && variables.oldMarked && !variables.savesParallelism[1] ?
          (variables.declaresPause && variables.marked ? 'unmark' : 'hold') :
        variables.oldPaused && variables.paused ? (variables.marked ? 'unmark' : 'leave') :
        variables.oldPaused ? 'hold' :
        variables.paused ? (!variables.marked ? 'leave' : variables.oldMarked ? 'unmark' : 'hold') :
        variables.kind != 'Job' && variables.changed ? 'hold' :
        variables.marked ? 'unmark' : 'leave'
    - name: recreates
      expression: "[object, oldObject].map(o, o != null && o.spec.?strategy.?type.orValue('') == 'Recreate')"
    # Helm does not wait for a paused Deployment, so its revision is held instead.
    - name: ofHelm
      expression: >-
        variables.kind == 'Deployment' && variables.verdict == 'hold' &&
        object.metadata.?annotations[?'meta.helm.sh/release-name'].orValue('') != ''
    # Without a pause, only the controller keeps such a Deployment's status current and scales it up from zero. In case that it is
    # down, a hold that kubectl begins is paused too, unless Helm may still be waiting for the last rollout.
    - name: rolledOut
      expression: >-
        oldObject.?status.?observedGeneration.orValue(0) == oldObject.metadata.generation &&
        [oldObject.?status.?replicas, oldObject.?status.?updatedReplicas, oldObject.?status.?availableReplicas]
        .all(n, n.orValue(0) == oldObject.spec.replicas)
    - name: withoutPause
      expression: >-
        variables.ofHelm && !(oldObject != null && request.?options.?fieldManager.orValue('').startsWith('kubectl-') &&
          (variables.oldMarked ? variables.oldPaused : variables.rolledOut))
    # Recreate stops the old pods before it asks for the revision, so the hold replaces it, and records that in the template's mark.
    - name: savesRecreate
      expression: >-
        variables.kind == 'Deployment' && (variables.ofHelm && variables.recreates[0] ||
          variables.oldRevisionMark.endsWith('-Recreate') ||
          object.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].orValue('').endsWith('-Recreate'))
    # No update strategy stops the first pods, and the strategy Recreate has no pause. Other updates must get their revision,
    # because Kubernetes replaces no pod of a StatefulSet or DaemonSet without it.
    - name: holdsRevision
      expression: >-
        variables.oldRevisionMark != '' || variables.ofHelm ||
        variables.kind in ['StatefulSet', 'DaemonSet'] && oldObject == null ||
        variables.noPartition && !variables.paused && object.spec.template != oldObject.spec.template
    # The generation makes the template differ from that of every existing revision.
    - name: revisionMark
      expression: >-
        (variables.oldRevisionMark != '' ? variables.oldRevisionMark.replace('-Recreate', '') :
          oldObject == null ? '1' : string(oldObject.metadata.generation + 1)) + (variables.savesRecreate ? '-Recreate' : '')
    # The mark records the user's partition or parallelism, which the release restores.
    - name: mark
      expression: >-
        variables.byParallelism ? (variables.parallelism > 0 ? string(variables.parallelism) :
          string(variables.zeroParallelism[1] ? variables.oldAnnotations['radapp.io/held'] : variables.annotations['radapp.io/held'])) :
        variables.kind != 'StatefulSet' || !has(object.spec.updateStrategy.rollingUpdate) ? 'true' :
        !variables.paused ? string(variables.partition) :
        string(variables.oldMarked ? variables.oldAnnotations['radapp.io/held'] : variables.annotations['radapp.io/held'])
  mutations:
    # Admission patches have no field manager, so a later apply does not conflict on the pause field.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (variables.verdict == 'hold' ? [
            has(object.metadata.annotations) ?
              JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held'), value: variables.mark} :
              JSONPatch{op: 'add', path: '/metadata/annotations', value: {'radapp.io/held': variables.mark}}] +
            (variables.withoutPause ? (variables.paused ? [JSONPatch{op: 'remove', path: '/spec/paused'}] : []) : [
            variables.byParallelism ? JSONPatch{op: 'add', path: '/spec/parallelism', value: 0} :
            variables.kind == 'Deployment' ? JSONPatch{op: 'add', path: '/spec/paused', value: true} :
            variables.kind == 'DaemonSet' ? JSONPatch{op: 'add', path: '/spec/updateStrategy/type', value: 'OnDelete'} :
            variables.kind != 'StatefulSet' ? JSONPatch{op: 'add', path: '/spec/suspend', value: true} :
            has(object.spec.updateStrategy.rollingUpdate) ?
              JSONPatch{op: 'add', path: '/spec/updateStrategy/rollingUpdate/partition', value: 2147483647} :
              JSONPatch{op: 'add', path: '/spec/updateStrategy/rollingUpdate', value: {'partition': 2147483647}}]) :
          variables.verdict == 'unmark' ?
            [JSONPatch{op: 'remove', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held')}] +
            (variables.noPartition && variables.partition == 2147483647 ?
              [JSONPatch{op: 'remove', path: '/spec/updateStrategy/rollingUpdate'}] : []) :
          []) +
          (variables.holdsRevision && variables.savesRecreate && variables.recreates[0] ?
            [JSONPatch{op: 'add', path: '/spec/strategy/type', value: 'RollingUpdate'}] : []) +
          (!variables.holdsRevision ? [] : [
            !has(object.spec.template.metadata) ? JSONPatch{op: 'add', path: '/spec/template/metadata',
              value: {'annotations': {'radapp.io/held-revision': variables.revisionMark}}} :
            !has(object.spec.template.metadata.annotations) ? JSONPatch{op: 'add', path: '/spec/template/metadata/annotations',
              value: {'radapp.io/held-revision': variables.revisionMark}} :
            JSONPatch{op: 'add', path: '/spec/template/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held-revision'),
              value: variables.revisionMark}])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: holding.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: holding.radapp.io
---
# The label radapp.io/bypass-hold ends a hold without the controller, and leaves the pod template the variables that it has.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: bypass-hold.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector:
      matchLabels: {radapp.io/bypass-hold: 'true'}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, statefulsets, daemonsets]
        operations: [UPDATE]
        scope: '*'
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [cronjobs]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: has-the-label-and-its-variables
      expression: >-
        object.metadata.?labels[?'radapp.io/bypass-hold'].orValue('') == 'true' &&
        [(request.kind.kind == 'CronJob' ? object.spec.jobTemplate : object).spec.template.spec].exists(pod,
          (pod.containers + pod.?initContainers.orValue([])).exists(c, c.?env.orValue([]).exists(e,
            e.?valueFrom.?secretKeyRef.?name.orValue('').matches('-connections-[0-9a-f]{32}$'))))
  variables:
    - name: kind
      expression: request.kind.kind
    # Only the old object shows a hold, because a rollback can bring back the mark of an earlier one.
    - name: mark
      expression: string(oldObject.metadata.?annotations[?'radapp.io/held'].orValue(''))
    - name: revisionMark
      expression: string(object.spec.?template.?metadata.?annotations[?'radapp.io/held-revision'].orValue(''))
    - name: restoresRecreate
      expression: >-
        variables.revisionMark.endsWith('-Recreate') && object.spec.?strategy.?rollingUpdate.?maxSurge.orValue('') == '25%' &&
        object.spec.?strategy.?rollingUpdate.?maxUnavailable.orValue('') == '25%'
    # Helm 3 removes the hash with a chart's last pod annotation. Without it, the controller's return would replace the pods again.
    - name: lostHashes
      expression: >-
        variables.kind == 'CronJob' || object.spec.template.?metadata.?annotations[?'radapp.io/connections-hash'].hasValue() ? [] :
        object.spec.template.spec.containers.map(c, c.?env.orValue([]).map(e, string(e.?valueFrom.?secretKeyRef.?name.orValue(''))))
        .flatten().filter(name, name.matches('-connections-[0-9a-f]{32}$')).map(name, name.substring(name.size() - 32))
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          (size(variables.lostHashes) == 0 ? [] : [has(object.spec.template.metadata.annotations) ?
            JSONPatch{op: 'add', path: '/spec/template/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/connections-hash'),
              value: variables.lostHashes[0]} :
            JSONPatch{op: 'add', path: '/spec/template/metadata/annotations',
              value: {'radapp.io/connections-hash': variables.lostHashes[0]}}]) +
          (variables.mark == '' ? [] :
            variables.kind == 'Deployment' ? [JSONPatch{op: 'add', path: '/spec/paused', value: false}] :
            variables.kind == 'CronJob' ? [JSONPatch{op: 'add', path: '/spec/suspend', value: false}] :
            variables.kind == 'DaemonSet' ? [JSONPatch{op: 'add', path: '/spec/updateStrategy/type', value: 'RollingUpdate'}] :
            object.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) != 2147483647 ? [] :
            [JSONPatch{op: 'add', path: '/spec/updateStrategy/rollingUpdate/partition',
              value: variables.mark.matches('^[0-9]+$') ? int(variables.mark) : 0}]) +
          (object.metadata.?annotations[?'radapp.io/held'].hasValue() ?
            [JSONPatch{op: 'remove', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held')}] : []) +
          (variables.revisionMark == '' ? [] :
            [JSONPatch{op: 'remove', path: '/spec/template/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held-revision')}]) +
          (variables.restoresRecreate ? [JSONPatch{op: 'add', path: '/spec/strategy', value: {'type': 'Recreate'}}] : [])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: bypass-hold.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: bypass-hold.radapp.io
---
# An opt-out ends the hold of a revision at once. It removes the injected entries with the template's mark, so that no second
# rollout follows when the controller cleans up.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: opting-out.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  # An evaluation error must not prevent an opt-out.
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, statefulsets, daemonsets]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: opts-out-of-a-held-revision
      expression: >-
        object.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].hasValue() &&
        [oldObject, object].map(o, o.metadata.?annotations[?'radapp.io/enabled'].orValue('').lowerAscii() == 'false') == [false, true]
  variables:
    # Other limits of a rolling update than the default ones show that the user has changed the strategy during the hold.
    - name: restoresRecreate
      expression: >-
        object.spec.template.metadata.annotations['radapp.io/held-revision'].endsWith('-Recreate') &&
        object.spec.?strategy.?rollingUpdate.?maxSurge.orValue('') == '25%' &&
        object.spec.?strategy.?rollingUpdate.?maxUnavailable.orValue('') == '25%'
    - name: pod
      expression: object.spec.template.spec
    # Injected entries are recognized as in giving-way.radapp.io, which keeps those to which the user has added a value or a source.
    - name: secretPattern
      expression: >-
        '^' + (object.metadata.name.size() > 200 ? object.metadata.name.substring(0, 200) : object.metadata.name)
        .replace('.', '[.]') + '-connections-[0-9a-f]{32}$'
    # The key of a cloud provider's bucket is injected from the provider's Secret, whose entries have other names.
    - name: providerPattern
      expression: "'-recipe-[0-9a-f]{8}-cloud-storage$'"
    - name: entries
      expression: >-
        ['containers', 'initContainers'].filter(l, l in variables.pod && variables.pod[l] != null).map(l,
          variables.pod[l].transformList(i, c, has(c.image) && has(c.env), c.env.transformList(j, e,
            (e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name || e.name.startsWith('CONNECTION_')) &&
            e.?valueFrom.?secretKeyRef.?name.orValue('').matches(
              e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name ? variables.secretPattern : variables.providerPattern) &&
            !has(e.value) && size(e.valueFrom) == 1,
            '/spec/template/spec/' + l + '/' + string(i) + '/env/' + string(j))).flatten()).flatten()
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.entries.reverse().map(p, JSONPatch{op: 'remove', path: string(p)}) +
          ['radapp.io/held-revision', 'radapp.io/connections-hash'].filter(a, a in object.spec.template.metadata.annotations).map(a,
            JSONPatch{op: 'remove', path: '/spec/template/metadata/annotations/' + jsonpatch.escapeKey(a)}) +
          (variables.restoresRecreate ? [JSONPatch{op: 'add', path: '/spec/strategy', value: {'type': 'Recreate'}}] : []) +
          (request.kind.kind == 'Deployment' && !object.spec.?paused.orValue(false) && 'radapp.io/held' in object.metadata.annotations ?
            [JSONPatch{op: 'remove', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held')}] : [])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: opting-out.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: opting-out.radapp.io
---
# Argo CD, Flux, Helm and kubectl take a partition or OnDelete for a finished rollout, but they all wait until the status has
# the workload's generation. So the status of a held StatefulSet or DaemonSet stays one generation behind. Argo CD takes a
# Job that was once suspended for completed, so the status of a Job does not record a hold. A Deployment whose revision is held
# loses its condition Progressing, which would report a failure and count the hold against the progress deadline. Kubernetes
# corrects all this at the release.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: held-status.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  # An evaluation error must not keep Kubernetes from reporting a status.
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments/status, statefulsets/status, daemonsets/status]
        operations: [UPDATE]
        scope: '*'
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [jobs/status]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: hides-a-hold
      expression: >-
        has(oldObject.metadata.annotations) && 'radapp.io/held' in oldObject.metadata.annotations && (request.kind.kind == 'Job' ?
          oldObject.spec.?suspend.orValue(false) && oldObject.metadata.?labels[?'kueue.x-k8s.io/queue-name'].orValue('') == '' &&
          [oldObject, object].map(o, o.?status.?conditions.orValue([]).exists(c, c.type == 'Suspended')) == [false, true] :
          request.kind.kind == 'Deployment' ?
          !oldObject.spec.?paused.orValue(false) && oldObject.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].hasValue() &&
          object.?status.?conditions.orValue([]).exists(c, c.type == 'Progressing') :
          (object.?status.?observedGeneration.orValue(0) >= oldObject.metadata.generation ||
            object.?status.?currentRevision.orValue('') != oldObject.?status.?currentRevision.orValue('')) && (request.kind.kind == 'DaemonSet' ?
            oldObject.spec.updateStrategy.type == 'OnDelete' :
            oldObject.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) == 2147483647))
  mutations:
    # The generation 0 is omitted, and then Flux and Helm 4 judge a StatefulSet only by its ready pods. Without replicas, its
    # held revision would become the current one, from which Kubernetes creates the pods below the partition.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          request.kind.kind in ['Job', 'Deployment'] ?
            object.status.conditions.transformList(i, c, c.type == (request.kind.kind == 'Job' ? 'Suspended' : 'Progressing'),
              JSONPatch{op: 'remove', path: '/status/conditions/' + string(i)}) :
            (object.status.?observedGeneration.orValue(0) < oldObject.metadata.generation ? [] :
              [JSONPatch{op: 'add', path: '/status/observedGeneration', value: oldObject.metadata.generation - 1}]) +
            (request.kind.kind == 'StatefulSet' && oldObject.metadata.generation == 1 ? [
              JSONPatch{op: 'add', path: '/status/readyReplicas', value: 0},
              JSONPatch{op: 'add', path: '/status/availableReplicas', value: 0}] : []) +
            (oldObject.?status.?currentRevision.orValue('') == '' ? [] :
              [JSONPatch{op: 'add', path: '/status/currentRevision', value: oldObject.status.currentRevision}])
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: held-status.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: held-status.radapp.io
---
# Injected variables can make a user's write invalid. A container that is renamed, removed or moved by server-side
# apply leaves a stub with only these variables, and an overridden variable retains the injected secretKeyRef next to
# its new value or source. This policy removes the injected part.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: giving-way.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  reinvocationPolicy: IfNeeded
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, statefulsets, daemonsets]
        operations: [UPDATE]
        scope: '*'
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [cronjobs]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: not-by-the-controller
      expression: request.userInfo.username != 'system:serviceaccount:radial-system:radial-controller'
    # A missing list of containers is null here. Skip it, so that Kubernetes reports its usual validation error.
    - name: refers-to-connection-data
      expression: >-
        [(request.kind.kind == 'CronJob' ? object.spec.jobTemplate : object).spec.template.spec].exists(pod,
        has(pod.containers) && pod.containers != null &&
        (pod.containers + (has(pod.initContainers) ? pod.initContainers : [])).exists(c,
        has(c.env) && c.env.exists(e, e.?valueFrom.?secretKeyRef.?name.orValue('').contains('-connections-'))))
  variables:
    - name: cron
      expression: request.kind.kind == 'CronJob'
    - name: pod
      expression: "(variables.cron ? object.spec.jobTemplate : object).spec.template.spec"
    - name: oldPod
      expression: "(variables.cron ? oldObject.spec.jobTemplate : oldObject).spec.template.spec"
    - name: path
      expression: "variables.cron ? '/spec/jobTemplate/spec/template/spec/' : '/spec/template/spec/'"
    # A variable is injected if its Secret's name matches this pattern and its key is the variable's name.
    - name: secretPattern
      expression: >-
        '^' + (object.metadata.name.size() > 200 ? object.metadata.name.substring(0, 200) : object.metadata.name)
        .replace('.', '[.]') + '-connections-[0-9a-f]{32}$'
    # The key of a cloud provider's bucket is injected from the provider's Secret, whose entries have other names.
    - name: providerPattern
      expression: "'-recipe-[0-9a-f]{8}-cloud-storage$'"
    - name: lists
      expression: "has(variables.pod.initContainers) ? ['containers', 'initContainers'] : ['containers']"
    # The containers that had an image. Any other container without an image is not a stub, and Kubernetes rejects it.
    - name: had
      expression: >-
        (variables.oldPod.containers +
        (has(variables.oldPod.initContainers) ? variables.oldPod.initContainers : []))
        .filter(c, has(c.image)).map(c, c.name)
    # The fields of the pod that users declare by server-side apply. An empty value leaves no other trace.
    - name: applied
      expression: >-
        object.metadata.?managedFields.orValue([])
        .filter(m, m.?operation.orValue('') == 'Apply' && m.?manager.orValue('') != 'radial-controller')
        .map(m, variables.cron ? m.?fieldsV1[?'f:spec'][?'f:jobTemplate'][?'f:spec'][?'f:template'][?'f:spec'].orValue({}) :
        m.?fieldsV1[?'f:spec'][?'f:template'][?'f:spec'].orValue({}))
    # The paths of injected references beside which a user has set another source or a value.
    - name: overridden
      expression: >-
        variables.lists.map(l, variables.pod[l].transformList(i, c, has(c.env), c.env.transformList(j, e,
          (e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name || e.name.startsWith('CONNECTION_')) &&
          (has(e.value) || size(e.valueFrom) > 1 ||
            variables.applied.exists(f, dyn(f)[?('f:' + l)][?('k:{"name":"' + c.name + '"}')]
              [?'f:env'][?('k:{"name":"' + e.name + '"}')][?'f:value'].hasValue())) &&
          e.?valueFrom.?secretKeyRef.?name.orValue('').matches(
            e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name ? variables.secretPattern : variables.providerPattern),
          variables.path + l + '/' + string(i) + '/env/' + string(j) + '/valueFrom' +
            (size(e.valueFrom) > 1 ? '/secretKeyRef' : '')
        )).flatten()).flatten()
    # The paths of stubs. The same name may be a real container in the other list.
    - name: stubs
      expression: >-
        variables.lists.map(l, variables.pod[l].transformList(i, c,
          !has(c.image) && c.name in variables.had && has(c.env) &&
          c.env.all(e, (e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name || e.name.startsWith('CONNECTION_')) &&
            e.?valueFrom.?secretKeyRef.?name.orValue('').matches(
              e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name ? variables.secretPattern : variables.providerPattern)) &&
          !has(c.command) && !has(c.args) && !has(c.ports) && !has(c.envFrom) && !has(c.volumeMounts),
          variables.path + l + '/' + string(i))).flatten()
  mutations:
    # Stubs are removed last and from the end, so that all indexes stay valid.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.overridden.map(p, JSONPatch{op: 'remove', path: string(p)}) +
          variables.stubs.reverse().map(p, JSONPatch{op: 'remove', path: string(p)})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: giving-way.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: giving-way.radapp.io
---
# The containers of a Job are immutable, so this policy connects them when the Job is created: their first envFrom entry
# refers to a Secret that the controller writes before it releases the Job. It also restores the entry in an update that
# replaces the list. internal/controllers/adoption/job.go does the same in Go.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: job-connections.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  failurePolicy: Fail
  # A webhook may add containers.
  reinvocationPolicy: IfNeeded
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [jobs]
        operations: [CREATE, UPDATE]
        scope: '*'
  matchConditions:
    - name: has-containers
      expression: has(object.spec.template.spec.containers) && object.spec.template.spec.containers != null
    - name: has-a-connection-or-the-entry
      expression: >-
        oldObject == null ?
          has(object.metadata.annotations) && object.metadata.annotations.exists(k, k.startsWith('radapp.io/connection-')) &&
          object.metadata.annotations[?'radapp.io/enabled'].orValue('').lowerAscii() != 'false' &&
          !object.metadata.annotations[?'radapp.io/resource-id'].orValue('').lowerAscii()
            .contains('/providers/applications.core/containers/') :
          (oldObject.spec.template.spec.containers + oldObject.spec.template.spec.?initContainers.orValue([])).exists(c,
            has(c.envFrom) && c.envFrom[0].?secretRef.?name.orValue('').endsWith('-job.connections.radapp.io'))
  variables:
    - name: suffix
      expression: "'-job.connections.radapp.io'"
    - name: lists
      expression: "has(object.spec.template.spec.initContainers) ? ['containers', 'initContainers'] : ['containers']"
    - name: selected
      expression: object.metadata.annotations[?'radapp.io/containers'].orValue('').split(',').map(n, n.trim()).filter(n, n != '')
    - name: connected
      expression: >-
        (oldObject.spec.template.spec.containers + oldObject.spec.template.spec.?initContainers.orValue([])).filter(c,
        has(c.envFrom) && c.envFrom[0].?secretRef.?name.orValue('').endsWith(variables.suffix))
    # Admission runs before a name is generated.
    - name: secret
      expression: >-
        oldObject != null ? string(variables.connected[0].envFrom[0].secretRef.name) :
        string(object.metadata.?name.orValue(object.metadata.?generateName.orValue(''))) + variables.suffix
    # For each container: the path of its envFrom, whether it has that list and the entry, and whether it needs the entry.
    - name: containers
      expression: >-
        variables.lists.map(l, object.spec.template.spec[l].transformList(i, c, {
          'path': dyn('/spec/template/spec/' + l + '/' + string(i) + '/envFrom'),
          'hasList': dyn(has(c.envFrom)),
          'hasEntry': dyn(has(c.envFrom) && c.envFrom[0].?secretRef.?name.orValue('').endsWith(variables.suffix)),
          'needsEntry': dyn(oldObject != null ? variables.connected.exists(o, o.name == c.?name.orValue('')) :
            size(variables.selected) == 0 || c.?name.orValue('') in variables.selected)
        })).flatten()
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.containers.filter(c, c.hasEntry && !c.needsEntry).map(c, JSONPatch{op: 'remove', path: string(c.path) + '/0'}) +
          variables.containers.filter(c, c.needsEntry).map(c,
            c.hasEntry ? JSONPatch{op: 'replace', path: string(c.path) + '/0/secretRef/name', value: variables.secret} :
            c.hasList ? JSONPatch{op: 'add', path: string(c.path) + '/0', value: {'secretRef': {'name': variables.secret}}} :
            JSONPatch{op: 'add', path: string(c.path), value: [{'secretRef': {'name': variables.secret}}]})
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: job-connections.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: job-connections.radapp.io
---
# A tool that applies its manifest onto a terminating object reports success, and the object then vanishes. This policy refuses
# such a write. Edits by hand and by controllers pass. It is also installed beside the webhook.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: terminating.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  # A failure would be reported as Invalid, and could keep a finalizer in place.
  failurePolicy: Ignore
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [radapp.io]
        apiVersions: ['*']
        resources: [recipes, deploymenttemplates]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: is-terminating
      expression: has(oldObject.metadata.deletionTimestamp)
  variables:
    - name: manager
      expression: string(dyn(request.options).?fieldManager.orValue(''))
    # Helm's field manager is the name of its program.
    - name: appliesManifest
      expression: >-
        variables.manager.contains('helm') || variables.manager in ['argocd-controller', 'kubectl-client-side-apply', 'kubectl-replace'] ||
        object.metadata.?managedFields.orValue([]).exists(m,
          m.?manager.orValue('') == variables.manager && m.?operation.orValue('') == 'Apply' && !has(m.subresource))
    - name: removesFinalizer
      expression: size(object.metadata.?finalizers.orValue([])) < size(oldObject.metadata.?finalizers.orValue([]))
    - name: retains
      expression: >-
        [oldObject, object].map(o, dyn(o).?spec.?deletionPolicy.orValue('') in ['Retain', 'Forget'] ||
          o.metadata.?annotations[?'radapp.io/protect'].orValue('false').lowerAscii() != 'false')
  validations:
    - expression: "!variables.appliesManifest || variables.removesFinalizer || variables.retains == [false, true]"
      # A forcing Flux deletes an object whose update is Invalid.
      reason: Forbidden
      message: >-
        it is being deleted and would vanish from this release; try again when it is gone (kubectl wait --for=delete).
        To keep what is left of its data, set spec.deletionPolicy to Retain now
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: terminating.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  policyName: terminating.radapp.io
  validationActions: [Deny]
