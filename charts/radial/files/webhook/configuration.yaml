# This webhook replaces the policies in holding.yaml where the API server has no MutatingAdmissionPolicy. It is served
# by radial-controller, which also sets caBundle. docs/reference/holding.md explains it.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: holding.radapp.io
  labels:
    app.kubernetes.io/part-of: radial
webhooks:
  # failurePolicy defaults to Fail. It is omitted so that the chart can set it after radial init without a conflict.
  - name: holding.radapp.io
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 5
    # A second call would mistake the pause set by the first call for part of the user's write.
    reinvocationPolicy: Never
    clientConfig:
      service: {namespace: radial-system, name: radial-controller-webhook, port: 443}
    # Deletion is not matched, nor is the subresource used for scaling and autoscaling.
    rules:
      - apiGroups: [apps]
        apiVersions: [v1]
        resources: [deployments, statefulsets, daemonsets, deployments/status, statefulsets/status, daemonsets/status]
        operations: [CREATE, UPDATE]
        scope: '*'
      - apiGroups: [batch]
        apiVersions: [v1]
        resources: [jobs, cronjobs, jobs/status]
        operations: [CREATE, UPDATE]
        scope: '*'
    # A write that fails one of these conditions succeeds even when the webhook is down.
    matchConditions:
      - name: not-by-the-controller
        expression: request.userInfo.username != 'system:serviceaccount:radial-system:radial-controller'
      - name: not-being-deleted
        expression: "!has(object.metadata.deletionTimestamp)"
      - name: not-rendered
        expression: >-
          !object.metadata.?annotations[?'radapp.io/resource-id'].orValue('').lowerAscii()
          .contains('/providers/applications.core/containers/')
      # The label lets a workload that has its variables roll out while the controller, and with it the webhook, is down.
      - name: not-bypassed
        expression: >-
          !(oldObject != null &&
          request.kind.kind != 'Job' && object.metadata.?labels[?'radapp.io/bypass-hold'].orValue('') == 'true' &&
          [(request.kind.kind == 'CronJob' ? object.spec.jobTemplate : object).spec.template.spec].exists(pod,
            (pod.containers + pod.?initContainers.orValue([])).exists(c, c.?env.orValue([]).exists(e,
              e.?valueFrom.?secretKeyRef.?name.orValue('').matches('-connections-[0-9a-f]{32}$')))))
      # A Job's pod template is immutable, so its injected envFrom entry must be restored even after it has opted out.
      - name: has-or-had-a-connection
        expression: >-
          object.metadata.?annotations[?'radapp.io/enabled'].orValue('').lowerAscii() != 'false' &&
          [object, oldObject].exists(o, o != null && has(o.metadata.annotations) &&
            o.metadata.annotations.exists(k, k.startsWith('radapp.io/connection-'))) ||
          request.kind.kind == 'Job' && oldObject != null && object.spec.template != oldObject.spec.template &&
          (oldObject.spec.template.spec.containers + oldObject.spec.template.spec.?initContainers.orValue([])).exists(c,
            has(c.envFrom) && c.envFrom[0].?secretRef.?name.orValue('').endsWith('-job.connections.radapp.io'))
      # A status is matched only if it would hide a hold, as in the policy held-status.radapp.io.
      - name: no-other-status
        expression: >-
          request.?subResource.orValue('') == '' ||
          has(oldObject.metadata.annotations) && 'radapp.io/held' in oldObject.metadata.annotations && (request.kind.kind == 'Job' ?
            oldObject.spec.?suspend.orValue(false) &&
            [oldObject, object].map(o, o.?status.?conditions.orValue([]).exists(c, c.type == 'Suspended')) == [false, true] :
            request.kind.kind == 'Deployment' ?
            !oldObject.spec.?paused.orValue(false) &&
            oldObject.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].hasValue() &&
            object.?status.?conditions.orValue([]).exists(c, c.type == 'Progressing') :
            (object.?status.?observedGeneration.orValue(0) >= oldObject.metadata.generation ||
              object.?status.?currentRevision.orValue('') != oldObject.?status.?currentRevision.orValue('')) && (request.kind.kind == 'DaemonSet' ?
              oldObject.spec.updateStrategy.type == 'OnDelete' :
              oldObject.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) == 2147483647))
      # Scaling by a patch or an apply is skipped, as are changes to labels and other tools' annotations. The last two
      # terms match an apply that declares a field without changing its value, and a stale radapp.io/held.
      - name: may-affect-the-rollout
        expression: >-
          request.?subResource.orValue('') != '' ||
          oldObject == null || !has(object.metadata.annotations) || !has(oldObject.metadata.annotations) ||
          [[object, oldObject], [oldObject, object]].exists(p,
            p[0].spec.exists(k, k != 'replicas' && (!(k in p[1].spec) || p[0].spec[k] != p[1].spec[k])) ||
            p[0].metadata.annotations.exists(k, k.startsWith('radapp.io/') &&
              (!(k in p[1].metadata.annotations) || p[0].metadata.annotations[k] != p[1].metadata.annotations[k]))) ||
          object.metadata.?managedFields.orValue([]).exists(m, m.?operation.orValue('') == 'Apply' &&
            ['f:paused', 'f:suspend', 'f:updateStrategy', 'f:template', 'f:jobTemplate'].exists(f,
              m.?fieldsV1[?'f:spec'][?f].hasValue() && !oldObject.metadata.?managedFields.orValue([]).exists(o,
                o.?operation == m.?operation && o.?manager == m.?manager &&
                o.?fieldsV1[?'f:spec'][?f] == m.?fieldsV1[?'f:spec'][?f]))) ||
          'radapp.io/held' in object.metadata.annotations && !(request.kind.kind == 'StatefulSet' ?
            object.spec.updateStrategy.?rollingUpdate.?partition.orValue(0) > 0 :
            request.kind.kind == 'Deployment' && object.spec.template.?metadata.?annotations[?'radapp.io/held-revision'].hasValue() ||
            has(object.spec.paused) || object.spec.?suspend.orValue(false) || object.spec.?updateStrategy.?type.orValue('') == 'OnDelete')
  # An opt-out must succeed without the controller, so this call, unlike the other one, may fail.
  - name: opting-out.radapp.io
    admissionReviewVersions: [v1]
    sideEffects: None
    timeoutSeconds: 2
    failurePolicy: Ignore
    reinvocationPolicy: Never
    clientConfig:
      service: {namespace: radial-system, name: radial-controller-webhook, port: 443}
    rules:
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
