{{- /* A member's objects have their own names, because a server outside the chart may use the same cluster. */ -}}
{{- with include "radial.volumesAccount" . }}
{{- $name := ternary "radial-calls-volumes" "radial-volumes" (eq . "radial-calls") }}
{{ include "radial.file" (dict "root" $ "file" "files/volumes.yaml") | replace "radial-server" . | replace "radial-volumes" $name }}
{{- end }}
