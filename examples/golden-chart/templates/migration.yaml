{{- if .Values.migration.args }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-migrate
  labels:
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
  annotations:
    helm.sh/hook: post-install,pre-upgrade
    # Helm does not delete hooks with their release. A Job that has failed stays, so that its log can be read.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    {{- include "website.annotations" . | nindent 4 }}
spec:
  template:
    {{- with .Values.migration.podAnnotations }}
    metadata:
      annotations:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          {{- include "website.container" . | nindent 10 }}
          args: {{ toJson .Values.migration.args }}
{{- end }}
