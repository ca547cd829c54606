{{- /*
These Jobs remove what would block deletions once Radial is gone: finalizers, then the deny policies of stacks. Each runs
under the ServiceAccount that created them. The policies come after the finalizers, so that they stay if the first Job
fails. The last Job gives bound volumes their own reclaim policy back.
*/ -}}
{{- range $order, $_ := list
    (dict "on" .Values.controller.enabled "flag" "uninstall" "account" "radial-controller")
    (dict "on" (or .Values.server.enabled .Values.controller.server.grantAccess)
      "flag" "remove-deny-policies" "account" "radial-server")
    (dict "on" (include "radial.volumesAccount" .) "flag" "restore-volumes" "account" (include "radial.volumesAccount" .)) }}
{{- /* lookup omits the Jobs from `helm template`. Applying that output directly would run them immediately. */ -}}
{{- if and .on (lookup "v1" "Namespace" "" "default") }}
{{- $meta := dict "root" $ "name" (print "radial-" .flag) }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $meta.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "radial.labels" $meta | nindent 4 }}
  annotations:
    helm.sh/hook: pre-delete
    helm.sh/hook-weight: {{ $order | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- /* This Job warns of the data of deleted resources that stays in a cloud. */}}
    {{- if eq .flag "remove-deny-policies" }}
    helm.sh/hook-output-log-policy: hook-succeeded
    {{- end }}
spec:
  backoffLimit: 2
  # A Job that cannot start must not run later, when the release is in use again.
  activeDeadlineSeconds: 280
  template:
    metadata:
      labels: {{- include "radial.labels" $meta | nindent 8 }}
      {{- /* The development cluster's simulated node completes a pod only if it has this annotation. */}}
      annotations: {{- toYaml (merge (dict "fakenode/fate" "succeed") ($.Values.controller.podAnnotations | default dict)) | nindent 8 }}
    spec:
      restartPolicy: Never
      serviceAccountName: {{ .account }}
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "radial.podSecurity" $ | nindent 8 }}
      {{- include "radial.pullSecrets" $ | nindent 6 }}
      {{- include "radial.placement" (omit $.Values.controller "affinity" "topologySpreadConstraints") | nindent 6 }}
      containers:
        - name: uninstall
          image: {{ include "radial.image" (dict "root" $ "name" "radial-controller") }}
          imagePullPolicy: {{ $.Values.image.pullPolicy }}
          args:
            - --{{ .flag }}
            - --namespace={{ $.Release.Namespace }}
            - --log-format={{ $.Values.controller.log.format }}
          resources: {{- toYaml $.Values.controller.resources | nindent 12 }}
          securityContext: {{- include "radial.containerSecurity" $ | nindent 12 }}
{{- end }}
{{- end }}
