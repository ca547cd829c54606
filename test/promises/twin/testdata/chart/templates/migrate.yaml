apiVersion: batch/v1
kind: Job
metadata:
  name: migrate
  annotations:
    helm.sh/hook: {{ .Values.hooks }}
    {{- if .Values.radial }}
    radapp.io/connection-db: db
    {{- end }}
spec:
  template:
    metadata:
      labels: {app: migrate, step: "{{ .Values.step }}"}
      {{- if not .Values.endless }}
      annotations: {fakenode/fate: succeed}
      {{- end }}
    spec:
      restartPolicy: Never
      containers:
        - name: migrate
          image: {{ .Values.image }}
          {{- if not .Values.radial }}
          envFrom: [{secretRef: {name: db}}]
          {{- end }}
