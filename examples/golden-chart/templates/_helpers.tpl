{{/* website.database is the name of the Recipe, and of the Secret that it writes. */}}
{{- define "website.database" -}}
{{ .Release.Name }}-db
{{- end }}

{{/* website.annotations puts a workload into the application, and holds its pods until the database is ready. */}}
{{- define "website.annotations" -}}
radapp.io/enabled: "true"
radapp.io/connection-db: {{ include "website.database" . | quote }}
{{- with .Values.application }}
radapp.io/application: {{ . | quote }}
{{- end }}
{{- end }}

{{/* website.container has the fields that the site and its migration share. */}}
{{- define "website.container" -}}
image: {{ required "set the value image to your site's image" .Values.image | quote }}
env:
  - name: DATABASE_URL
    valueFrom:
      secretKeyRef:
        name: {{ include "website.database" . | quote }}
        key: url
{{- end }}
