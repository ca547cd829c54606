{{- $name := .Values.context.resource.name }}
{{- $properties := .Values.context.resource.properties }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}{{ if has "broken" $properties.options }}_Broken{{ end }}
  labels: {version: {{ quote $properties.version }}}
  annotations: {version: {{ quote $properties.version }}}
data:
  version: {{ quote $properties.version }}
  note: {{ quote .Values.note }}
  tier: {{ quote .Values.storage.tier }}
{{- if has "extra" $properties.options }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-extra
stringData:
  generated: hush-{{ randAlphaNum 20 }}
{{- end }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-login
  {{- if has "hook" $properties.options }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
  {{- end }}
data:
  token: {{ b64enc $properties.token }}
  generated: {{ print "hush-" (randAlphaNum 20) | b64enc }}
  settings: {{ toJson .Values.settings | b64enc }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
spec:
  selector: {app: {{ $name }}}
  ports: [{port: 5432}]
{{- if and .Values.storage.enabled (not (has "stateless" $properties.options)) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-data
  {{- if has "keep" $properties.options }}
  annotations: {helm.sh/resource-policy: keep}
  {{- end }}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
{{- end }}
{{- if has "migration" $properties.options }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-migration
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
{{- end }}
