{{- if .Values.recipe }}
apiVersion: radapp.io/v1
kind: Recipe
metadata:
  name: {{ .Values.recipe }}
spec:
  type: Radius.Data/postgreSqlDatabases
  environment: {{ .Release.Namespace }}
  secretName: login
  {{- with .Values.continues }}
  continues: {{ . }}
  {{- end }}
{{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  {{- if .Values.recipe }}
  annotations:
    radapp.io/environment: {{ .Release.Namespace }}
    radapp.io/connection-db: {{ .Values.recipe }}
  {{- end }}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: example.test/web
          envFrom: [{secretRef: {name: login}}]
