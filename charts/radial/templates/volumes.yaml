{{- with include "radial.volumesAccount" . }}
{{ include "radial.file" (dict "root" $ "file" "files/volumes.yaml") | replace "radial-server" . }}
{{- end }}
