{{- if .Values.controller.enabled }}
{{- $meta := dict "root" . "name" "radial-controller" }}
{{- $webhook := eq (include "radial.holding" .) "webhook" }}
{{- $own := not .Values.controller.server.url }}
{{- $ca := .Values.controller.server.caConfigMap }}
{{- if and $own (not $ca) }}{{ $ca = include "radial.caConfigMap" . }}{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: radial-controller
  namespace: {{ .Release.Namespace }}
  labels: {{- include "radial.labels" $meta | nindent 4 }}
spec:
  replicas: {{ .Values.controller.replicas }}
  revisionHistoryLimit: 5
  selector:
    matchLabels: {{- include "radial.selector" $meta | nindent 6 }}
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  template:
    metadata:
      labels: {{- include "radial.labels" $meta | nindent 8 }}
      {{- with .Values.controller.podAnnotations }}
      annotations: {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: radial-controller
      automountServiceAccountToken: true
      enableServiceLinks: false
      securityContext: {{- include "radial.podSecurity" . | nindent 8 }}
      {{- include "radial.pullSecrets" . | nindent 6 }}
      {{- include "radial.placement" .Values.controller | nindent 6 }}
      containers:
        - name: controller
          image: {{ include "radial.image" (dict "root" . "name" "radial-controller") }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - --server={{ include "radial.serverURL" . }}
            - --cluster={{ .Values.cluster }}
            - --namespace={{ .Release.Namespace }}
            - --leader-elect
            - --health-listen=:8081
            - --metrics-listen=:9090
            {{- if $webhook }}
            - --webhook-listen=:9443
            {{- end }}
            - --log-level={{ .Values.controller.log.level }}
            - --log-format={{ .Values.controller.log.format }}
            {{- with include "radial.joinSecret" . }}
            - --join-secret={{ . }}
            - --calls-account=radial-calls
            {{- else }}
            - --server-token-file=/var/run/secrets/radial/token
            {{- end }}
            {{- if $ca }}
            - --server-ca-file=/etc/radial/ca/ca.crt
            {{- end }}
          {{- with .Values.controller.env }}
          env: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: health, containerPort: 8081}
            - {name: metrics, containerPort: 9090}
            {{- if $webhook }}
            - {name: webhook, containerPort: 9443}
            {{- end }}
          {{- /* An outage of the control plane must not remove the pod from the webhook's Service. */}}
          {{- include "radial.probes" (dict "port" "health" "scheme" "HTTP" "ready" (ternary "/readyz/webhook" "" $webhook)) | nindent 10 }}
          resources: {{- toYaml .Values.controller.resources | nindent 12 }}
          securityContext: {{- include "radial.containerSecurity" . | nindent 12 }}
          volumeMounts:
            - {name: token, mountPath: /var/run/secrets/radial, readOnly: true}
            {{- if $ca }}
            - {name: ca, mountPath: /etc/radial/ca, readOnly: true}
            {{- end }}
      volumes:
        - name: token
          projected:
            sources:
              {{- if .Values.controller.server.tokenSecret }}
              - secret: {name: {{ .Values.controller.server.tokenSecret }}, items: [{key: token, path: token}]}
              {{- else }}
              - serviceAccountToken: {path: token, audience: {{ .Values.controller.server.audience }}, expirationSeconds: 3600}
              {{- end }}
        {{- if $ca }}
        - name: ca
          configMap: {name: {{ $ca }}}
        {{- end }}
{{- end }}
