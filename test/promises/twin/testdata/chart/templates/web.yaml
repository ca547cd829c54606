apiVersion: apps/v1
kind: {{ .Values.kind }}
metadata:
  name: web
  {{- if .Values.radial }}
  annotations:
    radapp.io/connection-db: {{ ternary "bd" "db" .Values.misspelt }}
    radapp.io/connection-cache: cache
  {{- end }}
spec:
  revisionHistoryLimit: 100
  {{- if .Values.recreate }}
  strategy: {type: Recreate}
  {{- end }}
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
      {{- /* The first image has no annotations, so Helm 3 removes all of them, also Radial's, when it returns there. */}}
      {{- if ne .Values.image "app:1" }}
      annotations: {fakenode/fate: {{ hasPrefix "crash" .Values.image | ternary "crash" "" | quote }} }
      {{- end }}
    spec:
      containers:
        - name: web
          image: {{ .Values.image }}
          {{- if not .Values.radial }}
          envFrom: [{secretRef: {name: db}}, {secretRef: {name: cache}}]
          {{- end }}
