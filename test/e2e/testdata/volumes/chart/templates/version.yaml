{{- with .Values.image }}
{{- $writer := dig "data" "image" . (lookup "v1" "ConfigMap" $.Release.Namespace "server-version") }}
{{- if ne $writer . }}
{{- fail (printf "%s cannot open the data of %s" . $writer) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: server-version}
data: {image: {{ quote . }}}
{{- end }}
