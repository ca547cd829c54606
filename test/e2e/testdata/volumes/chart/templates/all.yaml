apiVersion: v1
kind: Secret
metadata: {name: login}
stringData:
  password: {{ randAlphaNum 24 }}
{{- if .Values.replicas }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: server}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: server}}
  template:
    metadata: {labels: {app: server}}
    spec:
      containers: [{name: server, image: example.invalid/server:1, envFrom: [{secretRef: {name: login}}]}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
{{- else if .Values.claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
  {{- if .Values.keep }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
  {{- with .Values.class }}
  storageClassName: {{ . }}
  {{- end }}
{{- end }}
