{{- if .Values.services.enabled }}
{{- $platform := .Values.services.platform }}
{{- $provider := ne $platform.cloudProvider "none" }}
{{- $operator := .Values.services.operator }}
{{- $meta := dict "root" . "name" "ankka-operator" }}
{{- if .Values.crds.install }}
{{- range list "cloudresource" "ankkaservice" "ankkaproject" }}
{{- $crd := $.Files.Get (printf "files/ankka/crd/%s.yaml" .) | fromYaml }}
{{- $_ := set $crd.metadata "annotations" (merge (dict "helm.sh/resource-policy" "keep") ($crd.metadata.annotations | default dict)) }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/base/namespace.yaml") }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/base/operator-grant.yaml") }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/base/operator-policy.yaml") }}
{{- if .Values.server.enabled }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/base/control-plane-grant.yaml") }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ankka-platform
  namespace: ankka-platform
  labels: {{- include "radial.labels" (dict "root" . "name" "ankka-platform") | nindent 4 }}
data:
  {{- range $part := list "radial.cloudKeys" "radial.choiceKeys" }}
  {{- range $key, $variable := include $part $ | fromYaml }}
  {{ $key }}: {{ get $platform $key | quote }}
  {{- end }}
  {{- end }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: ankka-operator
  namespace: ankka-platform
  labels: {{- include "radial.labels" $meta | nindent 4 }}
spec:
  replicas: {{ $operator.replicas }}
  revisionHistoryLimit: 5
  selector:
    matchLabels: {{- include "radial.selector" $meta | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {{- include "radial.labels" $meta | nindent 8 }}
      {{- with include "radial.podAnnotations" (dict "root" . "annotations" $operator.podAnnotations) }}
      annotations: {{- . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: ankka-operator
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "radial.podSecurity" . | nindent 8 }}
      {{- include "radial.pullSecrets" . | nindent 6 }}
      {{- include "radial.replicaPlacement" (dict "root" . "name" $meta.name "replicas" $operator.replicas "place" $operator) | nindent 6 }}
      containers:
        - name: operator
          image: {{ include "radial.image" (dict "root" . "name" "radial-operator") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --namespace=ankka-platform
            - --leader-elect
            - --health-listen=:8081
            - --metrics-listen=:9090
            - --log-level={{ $operator.log.level }}
            - --log-format={{ $operator.log.format }}
          env:
            {{- include "radial.platformEnv" . | nindent 12 }}
            {{- with include "radial.env" (dict "root" . "env" $operator.env) | trim }}
            {{- . | nindent 12 }}
            {{- end }}
          ports:
            - {name: health, containerPort: 8081}
            - {name: metrics, containerPort: 9090}
          {{- include "radial.probes" (dict "port" "health" "scheme" "HTTP") | nindent 10 }}
          resources: {{- toYaml $operator.resources | nindent 12 }}
          securityContext: {{- include "radial.containerSecurity" . | nindent 12 }}
          {{- if .Values.privateCA }}
          volumeMounts: {{- include "radial.privateCAMount" . | nindent 12 }}
      volumes: {{- include "radial.privateCAVolume" . | nindent 8 }}
          {{- end }}
{{- if $provider }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/components/cloud-provider/namespace.yaml") }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/components/cloud-provider/grant.yaml") }}
---
{{ include "radial.file" (dict "root" . "file" "files/ankka/components/cloud-provider/secrets-policy.yaml") }}
---
# A provider's Deployment reads these settings with envFrom.
apiVersion: v1
kind: ConfigMap
metadata:
  name: ankka-cloud
  namespace: ankka-cloud-provider
  labels: {{- include "radial.labels" (dict "root" . "name" "ankka-cloud") | nindent 4 }}
data:
  {{- range $key, $variable := include "radial.cloudKeys" . | fromYaml }}
  {{ $variable }}: {{ get $platform $key | quote }}
  {{- end }}
{{- end }}
{{- end }}
