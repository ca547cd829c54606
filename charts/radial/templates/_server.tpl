{{- /* radial.config renders the configuration file that API servers and workers share. They differ only in their flags. */ -}}
{{- define "radial.config" -}}
{{- $config := dict
    "listen" "0.0.0.0:8443"
    "metricsListen" "0.0.0.0:9090"
    "cluster" .Values.cluster
    "log" (dict "level" .Values.server.log.level "format" .Values.server.log.format)
    "workerServer" (dict "maxOperationConcurrency" (int .Values.workerServer.maxOperationConcurrency)) -}}
{{- $config = merge $config (include "radial.storeConfig" . | fromYaml) -}}
{{- if .Values.server.tls.existingSecret -}}
{{- $_ := set $config "tlsCertFile" "/etc/radial/tls/tls.crt" }}{{ $_ := set $config "tlsKeyFile" "/etc/radial/tls/tls.key" -}}
{{- else -}}
{{- /* All replicas share the Secret. The server publishes its CA certificate in the ConfigMap radial-server-tls-ca. */ -}}
{{- $_ := set $config "tlsSelfMade" (printf "secret:%s/radial-server-tls" .Release.Namespace) -}}
{{- $_ := set $config "tlsNames" (concat (list (printf "radial-server.%s.svc" .Release.Namespace)
    (printf "radial-server.%s.svc.cluster.local" .Release.Namespace) "localhost" "127.0.0.1") .Values.server.tls.names) -}}
{{- end -}}
{{- if .Values.server.aggregation.enabled -}}
{{- $_ := set $config "aggregate" (printf "%s/radial-server:%d" .Release.Namespace (int .Values.server.service.port)) -}}
{{- end -}}
{{- if .Values.controller.enabled -}}
{{- $_ := set $config "controllers" (list (printf "%s=serviceAccount:%s/radial-controller" .Values.cluster .Release.Namespace)) -}}
{{- end -}}
{{- with .Values.server.extensions -}}
{{- $list := list -}}
{{- range $i, $x := . -}}
{{- $one := pick $x "name" "version" "url" -}}
{{- if $x.caConfigMap }}{{ $_ := set $one "caFile" (printf "/etc/radial/extensions/%d-ca/ca.crt" $i) }}{{ end -}}
{{- if $x.tokenSecret }}{{ $_ := set $one "tokenFile" (printf "/etc/radial/extensions/%d-token/token" $i) }}{{ end -}}
{{- $list = append $list $one -}}
{{- end -}}
{{- $_ := set $config "extensions" $list -}}
{{- end -}}
{{- with index .Chart.Annotations "radapp.io/chart" }}{{ $_ := set $config "memberChart" (printf "%s:%s" . $.Chart.Version) }}{{ end -}}
{{- with .Values.server.memberClusters -}}
{{- $list := list -}}
{{- range . }}{{ $list = append $list (printf "%s=/etc/radial/clusters/%s/kubeconfig" .name .name) }}{{ end -}}
{{- $_ := set $config "memberCluster" $list -}}
{{- end -}}
{{- if include "radial.metricsSecret" . }}{{ $_ := set $config "metricsTokenFile" "/etc/radial/metrics/token" }}{{ end -}}
{{- if .Values.server.oidcIssuers }}{{ $_ := set $config "oidcFile" "/etc/radial/config/issuers.yaml" }}{{ end -}}
{{- with .Values.server.allowPrivateAddresses }}{{ $_ := set $config "allowPrivateAddresses" . }}{{ end -}}
{{- with .Values.server.azure.scopes }}{{ $_ := set $config "azureScopes" . }}{{ end -}}
{{- with .Values.server.azure.endpoint }}{{ $_ := set $config "azureEndpoint" . }}{{ end -}}
{{- with .Values.recovery.window }}{{ $_ := set $config "recoveryWindow" . }}{{ end -}}
{{- if eq (toString .Values.keepData) "false" }}{{ $_ := set $config "keepData" false }}{{ end -}}
{{- $_ := set $config "storeMark" "radial" -}}
{{- $_ := set $config (ternary "defaultEnvironment" "defaultGroup" .Values.defaultEnvironment.enabled) true -}}
{{- range $k, $v := .Values.server.limits }}{{ $_ := set $config $k $v }}{{ end -}}
{{- range $k, $v := .Values.server.config }}
{{- if and (kindIs "map" $v) (hasKey $config $k) -}}
{{- $_ := set $config $k (merge (deepCopy $v) (get $config $k)) -}}
{{- else -}}
{{- $_ := set $config $k $v -}}
{{- end -}}
{{- end -}}
{{- range .Values.server.memberClusters -}}
{{- if .controller -}}
{{- $_ := set $config "controllers" (append ($config.controllers | default list) (printf "%s=%s" .name .controller)) -}}
{{- end -}}
{{- end -}}
{{ toYaml $config }}
{{- end -}}

{{- /* radial.metricsSecret is the name of the Secret with the token for the metrics that name resources, or empty. */ -}}
{{- define "radial.metricsSecret" -}}
{{- if .Values.server.enabled -}}
{{- .Values.monitoring.tokenSecret | default (ternary "radial-metrics" "" (not (empty .Values.monitoring.serviceMonitor.enabled))) -}}
{{- end -}}
{{- end -}}

{{- /* radial.neededMemory is the memory in MiB for the server, two renderings of Helm charts and its concurrent Terraform runs. */ -}}
{{- define "radial.neededMemory" -}}
{{- if .Values.terraform.enabled }}{{ add 1024 (mul 1024 (int .Values.terraform.concurrency)) }}{{ else }}1024{{ end -}}
{{- end -}}

{{- /*
radial.serverResources renders the resources of a server container, with the memory "auto" replaced. With Terraform, it requests the
memory of one run, unless a limit of the user's may be lower. It requests the disk of Terraform's volume unless the values name an amount,
because GKE Autopilot evicts a pod that uses more than it has requested.
*/ -}}
{{- define "radial.serverResources" -}}
{{- $resources := deepCopy (.resources | default dict) -}}
{{- $autoLimit := eq (toString ($resources.limits).memory) "auto" -}}
{{- if eq (toString ($resources.requests).memory) "auto" -}}
{{- $_ := set $resources.requests "memory" (and $autoLimit .root.Values.terraform.enabled | empty | ternary "128Mi" "1Gi") -}}
{{- end -}}
{{- if $autoLimit -}}
{{- $_ := set $resources.limits "memory" (print (include "radial.neededMemory" .root) "Mi") -}}
{{- end -}}
{{- $requests := $resources.requests | default dict -}}
{{- if and .root.Values.terraform.enabled (not (hasKey ($resources.limits | default dict) "ephemeral-storage")) -}}
{{- if not (hasKey $requests "ephemeral-storage") }}{{ $_ := set $requests "ephemeral-storage" .root.Values.terraform.cacheSize }}{{ end -}}
{{- $_ := set $resources "requests" $requests -}}
{{- end -}}
{{- toYaml $resources -}}
{{- end -}}

{{- /* radial.serverDeployment renders a server Deployment from a name, replicas, args and scheduling values. */ -}}
{{- define "radial.serverDeployment" -}}
{{- $root := .root -}}
{{- $sqlite := eq $root.Values.store.kind "sqlite" -}}
{{- $worker := include "radial.workerValues" $root | fromYaml -}}
{{- /* An API server builds no images, but needs OpenTofu to read the variables of modules and to preview them. */ -}}
{{- if has "--workers=false" .args }}{{ $_ := unset $worker "buildkit" }}{{ end -}}
{{- $image := include "radial.image" (dict "root" $root "name" (ternary "radial-server" "radial-worker" (empty $worker))) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .name }}
  namespace: {{ $root.Release.Namespace }}
  labels: {{- include "radial.labels" . | nindent 4 }}
spec:
  replicas: {{ .replicas }}
  revisionHistoryLimit: 5
  selector:
    matchLabels: {{- include "radial.selector" . | nindent 6 }}
  strategy:
    {{- if $sqlite }}
    # Only one process at a time may open the SQLite file.
    type: Recreate
    {{- else }}
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
    {{- end }}
  template:
    metadata:
      labels:
        {{- include "radial.labels" . | nindent 8 }}
        {{- if $root.Values.server.azure.workloadIdentity }}
        azure.workload.identity/use: "true"
        {{- end }}
      annotations:
        {{- /*
        # radapp.io/config-hash holds a hash of the configuration file, so that a change restarts the server.
        #radial:annotation on pod templates of the server; by the chart

        # radapp.io/issuers-hash holds a hash of the OIDC issuers, so that a change restarts the server.
        #radial:annotation on pod templates of the server; by the chart
        */}}
        radapp.io/config-hash: {{ include "radial.config" $root | sha256sum | trunc 16 }}
        {{- with $root.Values.server.oidcIssuers }}
        radapp.io/issuers-hash: {{ toYaml . | sha256sum | trunc 16 | quote }}
        {{- end }}
        {{- with $worker.buildkit }}
        checksum/buildkit-config: {{ include "radial.buildkitConfig" . | sha256sum | quote }}
        # Builds must not get the server's cloud identity.
        azure.workload.identity/skip-containers: buildkit
        eks.amazonaws.com/skip-containers: buildkit
        {{- end }}
        {{- with include "radial.podAnnotations" (dict "root" $root "annotations" $root.Values.server.podAnnotations) }}
        {{- . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: radial-server
      automountServiceAccountToken: true
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {{- include "radial.podSecurity" $root | nindent 8 }}
        {{- if $worker.buildkit }}
        supplementalGroups: [1000] # This group owns BuildKit's socket.
        {{- end }}
      {{- include "radial.pullSecrets" $root | nindent 6 }}
      {{- include "radial.replicaPlacement" . | nindent 6 }}
      {{- with $root.Values.backup.restore }}
      {{- $from := print ($root.Values.backup.bucket | default "" | trimSuffix "/") "/" (ternary "" . (eq . "newest")) }}
      initContainers:
        - name: restore
          {{- /* An installation that takes over the schedule replaces the lost one. A drill has none. */}}
          args: [server, restore, --if-empty, {{ print "--from=" $from | quote }}{{ if $root.Values.backup.schedule }}, --recovery{{ end }}]
          terminationMessagePolicy: FallbackToLogsOnError
          {{- include "radial.storeContainer" $ | nindent 10 }}
      {{- end }}
      containers:
        - name: server
          image: {{ and $worker $root.Values.workers.image | default $image }}
          imagePullPolicy: {{ $root.Values.image.pullPolicy }}
          {{- $args := concat .args (include "radial.workerArgs" $worker | fromYamlArray) }}
          {{- if eq (toString $root.Values.workers.sandbox.required) "false" }}
          {{- $args = append $args "--require-sandbox=false" }}
          {{- end }}
          args: [--config, /etc/radial/config/config.yaml{{ range $args }}, {{ . | quote }}{{ end }}]
          env:
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            {{- if not $sqlite }}
            - name: RADIAL_STORE
              valueFrom:
                secretKeyRef: {name: {{ $root.Values.store.postgres.existingSecret }}, key: {{ $root.Values.store.postgres.key }}}
            {{- end }}
            {{- with include "radial.env" (dict "root" $root "env" $root.Values.server.env) | trim }}
            {{- . | nindent 12 }}
            {{- end }}
            {{- if $root.Values.services.enabled }}
            {{- include "radial.platformEnv" $root | nindent 12 }}
            {{- end }}
          ports:
            - {name: api, containerPort: 8443}
            - {name: operator, containerPort: 9090}
          {{- /* The load balancer of GKE takes its health check from a readiness probe only if that is on the serving port. */}}
          {{- $readyPort := ternary "operator" "api" (has "--api=false" .args) }}
          {{- include "radial.probes" (dict "port" "operator" "readyPort" $readyPort "scheme" "HTTPS") | nindent 10 }}
          lifecycle:
            # Allow time for the pod to be removed from the Service's endpoints.
            preStop: {sleep: {seconds: 5}}
          resources: {{- include "radial.serverResources" . | nindent 12 }}
          {{- if and $worker $root.Values.workers.sandbox.separateUser (not $root.Values.openShift) }}
          securityContext: {{- include "radial.workerSecurity" $root | nindent 12 }}
          {{- else }}
          securityContext: {{- include "radial.containerSecurity" $root | nindent 12 }}
          {{- end }}
          volumeMounts:
            - {name: config, mountPath: /etc/radial/config, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $root.Values.privateCA }}{{ include "radial.privateCAMount" . | nindent 12 }}{{ end }}
            {{- if $sqlite }}
            - {name: store, mountPath: /var/lib/radial}
            {{- end }}
            {{- if $root.Values.keys.existingSecret }}
            - {name: key, mountPath: /etc/radial/key, readOnly: true}
            {{- end }}
            {{- if $root.Values.server.tls.existingSecret }}
            - {name: tls, mountPath: /etc/radial/tls, readOnly: true}
            {{- end }}
            {{- if include "radial.metricsSecret" $root }}
            - {name: metrics, mountPath: /etc/radial/metrics, readOnly: true}
            {{- end }}
            {{- range $i, $x := $root.Values.server.extensions }}
            {{- if $x.caConfigMap }}
            - {name: extension-{{ $i }}-ca, mountPath: /etc/radial/extensions/{{ $i }}-ca, readOnly: true}
            {{- end }}
            {{- if $x.tokenSecret }}
            - {name: extension-{{ $i }}-token, mountPath: /etc/radial/extensions/{{ $i }}-token, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range $i, $issuer := $root.Values.server.oidcIssuers }}
            {{- if dig "dashboard" "existingSecret" "" $issuer }}
            - {name: oidc-{{ $i }}, mountPath: /etc/radial/oidc/{{ $i }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- range $root.Values.server.memberClusters }}
            - {name: cluster-{{ .name }}, mountPath: /etc/radial/clusters/{{ .name }}, readOnly: true}
            {{- end }}
            {{- with $worker }}{{ include "radial.workerMounts" . | trim | nindent 12 }}{{ end }}
        {{- with $worker.buildkit }}{{ include "radial.buildkitContainer" (dict "root" $root "buildkit" .) | nindent 8 }}{{ end }}
      volumes:
        {{- with $worker }}{{ include "radial.workerVolumes" . | trim | nindent 8 }}{{ end }}
        {{- if $root.Values.privateCA }}{{ include "radial.privateCAVolume" . | nindent 8 }}{{ end }}
        - name: config
          configMap: {name: radial-server}
        {{- range $i, $issuer := $root.Values.server.oidcIssuers }}
        {{- with dig "dashboard" "existingSecret" "" $issuer }}
        # Without this Secret, only the dashboard's sign-in fails.
        - name: oidc-{{ $i }}
          secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}
        {{- end }}
        {{- end }}
        {{- with include "radial.metricsSecret" $root }}
        # Without this Secret, only the scrapes fail.
        - name: metrics
          secret: {secretName: {{ quote . }}, defaultMode: 0440, optional: true}
        {{- end }}
        {{- range $root.Values.server.memberClusters }}
        - name: cluster-{{ .name }}
          secret: {secretName: {{ .kubeconfigSecret }}, defaultMode: 0440}
        {{- end }}
        {{- include "radial.storeVolumes" $root | nindent 8 }}
        {{- if $root.Values.backup.restore }}{{ include "radial.bucketVolume" $root | nindent 8 }}{{ end }}
        {{- with $root.Values.server.tls.existingSecret }}
        - name: tls
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        {{- range $i, $x := $root.Values.server.extensions }}
        {{- with $x.caConfigMap }}
        - name: extension-{{ $i }}-ca
          configMap: {name: {{ . }}}
        {{- end }}
        {{- with $x.tokenSecret }}
        - name: extension-{{ $i }}-token
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        {{- end }}
{{- end -}}
