{{- if .Values.database }}
apiVersion: radapp.io/v1
kind: Recipe
metadata: {name: db}
spec:
  type: Radius.Data/postgreSqlDatabases
  environment: {{ .Values.environment }}
{{- end }}
---
apiVersion: radapp.io/v1
kind: Recipe
metadata: {name: files}
spec:
  type: Radius.Storage/objectStorage
  environment: {{ .Values.environment }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: web}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations:
    radapp.io/enabled: "true"
    radapp.io/environment: {{ .Values.environment }}
    {{- if .Values.database }}
    radapp.io/connection-db: db
    {{- end }}
    {{- if .Values.connectFiles }}
    radapp.io/connection-files: files
    {{- end }}
    {{- with .Values.role }}
    radapp.io/iam-files: {{ . }}
    {{- end }}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      serviceAccountName: web
      containers: [{name: web, image: example.test/web}]
