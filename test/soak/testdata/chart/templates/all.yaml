{{- $resource := .Values.context.resource }}
{{- range $i := until (int $resource.properties.parts) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $resource.name }}-{{ $i }}
data:
  serial: {{ quote $resource.properties.serial }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $resource.name }}
stringData:
  token: {{ quote $resource.properties.token }}
  password: hush-{{ randAlphaNum 20 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $resource.name }}-hook
  annotations:
    helm.sh/hook: pre-upgrade,pre-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  template:
    metadata:
      annotations: {fakenode/fate: succeed}
    spec:
      restartPolicy: Never
      containers: [{name: hook, image: example.test/hook}]
