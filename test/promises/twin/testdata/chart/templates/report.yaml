{{- if .Values.cronjob }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: report
  {{- if .Values.radial }}
  annotations: {radapp.io/connection-db: db}
  {{- end }}
spec:
  schedule: "0 0 29 2 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
            - name: report
              image: {{ .Values.image }}
              {{- if not .Values.radial }}
              envFrom: [{secretRef: {name: db}}]
              {{- end }}
{{- end }}
