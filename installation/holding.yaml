# Holding: what the API server itself does to Deployments with connections, without any process
# of Radial running. docs/holding.md explains it; internal/kubernetes/deployment/admission.go is the same table in Go, and a test
# runs both over the same cases. Change them together.
#
# Everything here reads only the object and the old object. Nothing here reads a mark as a fact: a mark decides
# whose a pause is, never whether the data is there. That is the controller's to find out before it releases.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: holding.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
spec:
  # The policy is an expression in the API server: there is nothing that could be down. An error in it must not
  # let a pod start without its variables.
  failurePolicy: Fail
  # Once a write: a second run would take the pause that the first one set for one that the write brought.
  reinvocationPolicy: Never
  matchConstraints:
    # What the API server adds by default is written out, here and below: whoever applies this file again, by
    # whatever means, then agrees with the one before, and has no conflict.
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    # The main resource only: scaling, autoscaling and status go through subresources, and deletes are no writes.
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
    # enabled: 'false' is the way out, with or without a controller.
    - name: not-switched-off
      expression: >-
        !has(object.metadata.annotations) || !('radapp.io/enabled' in object.metadata.annotations) ||
        object.metadata.annotations['radapp.io/enabled'].lowerAscii() != 'false'
    # What the control plane rendered of a container is its alone: it has the data before it is made.
    - name: not-rendered
      expression: >-
        !has(object.metadata.annotations) || !('radapp.io/resource-id' in object.metadata.annotations) ||
        !object.metadata.annotations['radapp.io/resource-id'].lowerAscii().contains('/providers/applications.core/containers/')
    # The old object counts: with the last connection goes injected data, and that is one rollout, not two.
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
    # A server-side apply that begins to declare the pause of a held object, and declares true: with false the
    # object would not be paused here. Nothing else tells that apart from one that says nothing of it.
    - name: declaresPause
      expression: >-
        oldObject != null && variables.paused && has(object.metadata.managedFields) &&
        object.metadata.managedFields.exists(m, m.operation == 'Apply' && has(m.fieldsV1) &&
        'f:spec' in m.fieldsV1 && 'f:paused' in m.fieldsV1['f:spec'] &&
        !(has(oldObject.metadata.managedFields) && oldObject.metadata.managedFields.exists(o,
        o.operation == 'Apply' && o.manager == m.manager && has(o.fieldsV1) &&
        'f:spec' in o.fieldsV1 && 'f:paused' in o.fieldsV1['f:spec'])))
    # Row by row as in docs/holding.md. A pause without our mark is the user's and stays so; a pause with
    # our mark stays ours whatever the write says of it.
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
    # A patch of admission has no field manager: nobody's next apply finds paused in another's hands.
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
# Injected env entries outlive what their user changes around them. A container that is renamed, removed or moved
# by server-side apply leaves a stub with only these entries, and a variable that its user sets keeps the injected
# secretKeyRef beside the new value or source. This policy removes the injected part.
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
    # A missing list of containers is null here. Kubernetes refuses that in its own words.
    - name: has-containers
      expression: has(object.spec.template.spec.containers) && object.spec.template.spec.containers != null
    - name: refers-to-connection-data
      expression: >-
        (object.spec.template.spec.containers +
        (has(object.spec.template.spec.initContainers) ? object.spec.template.spec.initContainers : [])).exists(c,
        has(c.env) && c.env.exists(e, e.?valueFrom.?secretKeyRef.?name.orValue('').contains('-connections-')))
  variables:
    # An entry is injected if its Secret has such a name and its key is the variable's name.
    - name: secretPattern
      expression: >-
        '^' + (object.metadata.name.size() > 200 ? object.metadata.name.substring(0, 200) : object.metadata.name)
        .replace('.', '[.]') + '-connections-[0-9a-f]{32}$'
    - name: lists
      expression: "has(object.spec.template.spec.initContainers) ? ['containers', 'initContainers'] : ['containers']"
    # A container that never had an image is the user's mistake and is refused as ever.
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
