# This policy holds the rollouts of Deployments with connections. It runs in the API server and needs no Radial
# process. docs/holding.md explains it. internal/kubernetes/deployment/admission.go models it in Go, and a test runs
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
        resources: [deployments]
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
    - name: paused
      expression: has(object.spec.paused) && object.spec.paused
    - name: oldPaused
      expression: oldObject != null && has(oldObject.spec.paused) && oldObject.spec.paused
    - name: marked
      expression: "'radapp.io/held' in variables.annotations"
    - name: oldMarked
      expression: "'radapp.io/held' in variables.oldAnnotations"
    - name: settings
      expression: "['radapp.io/enabled', 'radapp.io/application', 'radapp.io/environment', 'radapp.io/containers']"
    - name: changed
      expression: >-
        oldObject == null || object.spec.template != oldObject.spec.template ||
        variables.annotations.exists(k, (k.startsWith('radapp.io/connection-') || k in variables.settings) &&
        (!(k in variables.oldAnnotations) || variables.oldAnnotations[k] != variables.annotations[k])) ||
        variables.oldAnnotations.exists(k, (k.startsWith('radapp.io/connection-') || k in variables.settings) &&
        !(k in variables.annotations))
    # True for a server-side apply that sets spec.paused to true for the first time. On a held object, only
    # managedFields distinguishes this from a write that omits the field.
    - name: declaresPause
      expression: >-
        oldObject != null && variables.paused && has(object.metadata.managedFields) &&
        object.metadata.managedFields.exists(m, m.operation == 'Apply' && has(m.fieldsV1) &&
        'f:spec' in m.fieldsV1 && 'f:paused' in m.fieldsV1['f:spec'] &&
        !(has(oldObject.metadata.managedFields) && oldObject.metadata.managedFields.exists(o,
        o.operation == 'Apply' && o.manager == m.manager && has(o.fieldsV1) &&
        'f:spec' in o.fieldsV1 && 'f:paused' in o.fieldsV1['f:spec'])))
    # This follows the table in docs/holding.md. A pause without the mark belongs to the user and is preserved. A
    # pause with the mark is a hold, which a user's write cannot resume.
    - name: verdict
      expression: >-
        oldObject == null ? (variables.paused && !variables.marked ? 'leave' : 'hold') :
        variables.oldPaused && variables.oldMarked ? (variables.declaresPause && variables.marked ? 'unmark' : 'hold') :
        variables.oldPaused && variables.paused ? (variables.marked ? 'unmark' : 'leave') :
        variables.oldPaused ? 'hold' :
        variables.paused ? (!variables.marked ? 'leave' : variables.oldMarked ? 'unmark' : 'hold') :
        variables.changed ? 'hold' :
        variables.marked ? 'unmark' : 'leave'
  mutations:
    # Admission patches have no field manager, so a later apply does not conflict on spec.paused.
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          variables.verdict == 'hold' ? (
            has(object.metadata.annotations) ?
            [JSONPatch{op: 'add', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held'), value: 'true'},
             JSONPatch{op: 'add', path: '/spec/paused', value: true}] :
            [JSONPatch{op: 'add', path: '/metadata/annotations', value: {'radapp.io/held': 'true'}},
             JSONPatch{op: 'add', path: '/spec/paused', value: true}]) :
          variables.verdict == 'unmark' ?
            [JSONPatch{op: 'remove', path: '/metadata/annotations/' + jsonpatch.escapeKey('radapp.io/held')}] :
          []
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
        resources: [deployments]
        operations: [UPDATE]
        scope: '*'
  matchConditions:
    - name: not-by-the-controller
      expression: request.userInfo.username != 'system:serviceaccount:radial-system:radial-controller'
    # A missing list of containers is null here. Skip it, so that Kubernetes reports its usual validation error.
    - name: has-containers
      expression: has(object.spec.template.spec.containers) && object.spec.template.spec.containers != null
    - name: refers-to-connection-data
      expression: >-
        (object.spec.template.spec.containers +
        (has(object.spec.template.spec.initContainers) ? object.spec.template.spec.initContainers : [])).exists(c,
        has(c.env) && c.env.exists(e, e.?valueFrom.?secretKeyRef.?name.orValue('').contains('-connections-')))
  variables:
    # A variable is injected if its Secret's name matches this pattern and its key is the variable's name.
    - name: secretPattern
      expression: >-
        '^' + (object.metadata.name.size() > 200 ? object.metadata.name.substring(0, 200) : object.metadata.name)
        .replace('.', '[.]') + '-connections-[0-9a-f]{32}$'
    - name: lists
      expression: "has(object.spec.template.spec.initContainers) ? ['containers', 'initContainers'] : ['containers']"
    # The containers that had an image. Any other container without an image is not a stub, and Kubernetes rejects it.
    - name: had
      expression: >-
        (oldObject.spec.template.spec.containers +
        (has(oldObject.spec.template.spec.initContainers) ? oldObject.spec.template.spec.initContainers : []))
        .filter(c, has(c.image)).map(c, c.name)
    # The fields of the pod that users declare by server-side apply. An empty value leaves no other trace.
    - name: applied
      expression: >-
        object.metadata.?managedFields.orValue([])
        .filter(m, m.?operation.orValue('') == 'Apply' && m.?manager.orValue('') != 'radial-controller')
        .map(m, m.?fieldsV1[?'f:spec'][?'f:template'][?'f:spec'].orValue({}))
    # The paths of injected references beside which a user has set another source or a value.
    - name: overridden
      expression: >-
        variables.lists.map(l, object.spec.template.spec[l].transformList(i, c, has(c.env), c.env.transformList(j, e,
          e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name &&
          (has(e.value) || size(e.valueFrom) > 1 ||
            variables.applied.exists(f, dyn(f)[?('f:' + l)][?('k:{"name":"' + c.name + '"}')]
              [?'f:env'][?('k:{"name":"' + e.name + '"}')][?'f:value'].hasValue())) &&
          e.?valueFrom.?secretKeyRef.?name.orValue('').matches(variables.secretPattern),
          '/spec/template/spec/' + l + '/' + string(i) + '/env/' + string(j) + '/valueFrom' +
            (size(e.valueFrom) > 1 ? '/secretKeyRef' : '')
        )).flatten()).flatten()
    # The paths of stubs. The same name may be a real container in the other list.
    - name: stubs
      expression: >-
        variables.lists.map(l, object.spec.template.spec[l].transformList(i, c,
          !has(c.image) && c.name in variables.had && has(c.env) &&
          c.env.all(e, e.?valueFrom.?secretKeyRef.?key.orValue('') == e.name &&
            e.?valueFrom.?secretKeyRef.?name.orValue('').matches(variables.secretPattern)) &&
          !has(c.command) && !has(c.args) && !has(c.ports) && !has(c.envFrom) && !has(c.volumeMounts),
          '/spec/template/spec/' + l + '/' + string(i))).flatten()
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
