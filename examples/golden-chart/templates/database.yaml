apiVersion: radapp.io/v1
kind: Recipe
metadata:
  name: {{ include "website.database" . | quote }}
spec:
  type: Radius.Data/postgreSqlDatabases
  {{- with .Values.application }}
  application: {{ . | quote }}
  {{- end }}
  secretName: {{ include "website.database" . | quote }}
  deletionPolicy: {{ .Values.database.deletionPolicy | quote }}
  parameters:
    storage: {{ .Values.database.storage | quote }}
