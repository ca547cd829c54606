{{- range list "db" "ledger" }}
apiVersion: radapp.io/v1
kind: Recipe
metadata:
  name: {{ . }}
spec: {type: Radius.Data/postgreSqlDatabases, parameters: {backupKeep: 1}}
---
{{- end }}
apiVersion: radapp.io/v1
kind: Recipe
metadata: {name: cache}
spec: {type: Radius.Data/redisCaches}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {radapp.io/connection-db: db, radapp.io/connection-ledger: ledger}
spec:
  replicas: {{ .Values.replicaCount }}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: "docker.io/library/postgres:17", command: [sleep, infinity]}]
