{{- define "database" }}
  name: db
  {{- if contains "pre-install" .Values.hooks }}
  annotations: {helm.sh/hook: "{{ .Values.hooks }}", helm.sh/hook-weight: "-1"}
  {{- end }}
{{- end }}
{{- if .Values.radial }}
apiVersion: radapp.io/v1
kind: Recipe
metadata: {{ template "database" . }}
spec:
  type: Twin.Tests/databases
  parameters: {size: {{ .Values.size }}, growing: {{ .Values.growing }} }
---
apiVersion: radapp.io/v1
kind: Recipe
metadata:
  name: cache
spec:
  type: Radius.Data/redisCaches
  values: {host: cache.example.test, port: 6379}
  valuesFrom: {secretName: cache}
{{- else }}
apiVersion: v1
kind: Secret
metadata: {{ template "database" . }}
data: {CONNECTION_DB_CAPACITY: {{ b64enc .Values.size }} }
{{- end }}
