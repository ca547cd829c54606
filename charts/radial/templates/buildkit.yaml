{{- with and .Values.server.enabled (include "radial.workerValues" . | fromYaml).buildkit }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: radial-buildkit
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "radial.labels" (dict "root" $ "name" "radial-buildkit") | nindent 4 }}
data:
  buildkitd.toml: |
    {{- include "radial.buildkitConfig" . | nindent 4 }}
{{- end }}
