{{- /* The manifests in files/ are copies of those in installation/. A test checks that they match. */ -}}
{{- if .Values.crds.install }}
{{- range list "files/crd.yaml" "files/crd-store.yaml" }}
{{- $crd := $.Files.Get . | fromYaml }}
{{- $annotations := merge (dict "helm.sh/resource-policy" "keep") ($crd.metadata.annotations | default dict) }}
{{- $_ := set $crd.metadata "annotations" $annotations }}
---
{{ toYaml $crd }}
{{- end }}
{{- range .Files.Get "files/crd-templates.yaml" | splitList "\n---\n" }}
{{- $crd := fromYaml . }}
{{- /* Radius leaves CRDs of these names behind, which Helm would refuse to take over. The controller ignores them. */}}
{{- $found := lookup $crd.apiVersion $crd.kind "" $crd.metadata.name }}
{{- if or (not $found) (has "radial" (dig "spec" "names" "categories" list $found)) }}
{{- $_ := set $crd.metadata "annotations" (dict "helm.sh/resource-policy" "keep") }}
---
{{ toYaml $crd }}
{{- end }}
{{- end }}
{{- end }}
{{- with include "radial.holding" . }}
{{- $holding := . }}
{{- range include "radial.file" (dict "root" $ "file" "files/holding.yaml") | splitList "\n---\n" }}
{{- if or (eq $holding "policy") (hasPrefix "Validating" (fromYaml .).kind) }}
---
{{ . }}
{{- end }}
{{- end }}
{{- end }}
{{- if .Values.controller.enabled }}
---
{{ include "radial.file" (dict "root" . "file" "files/controller.yaml") }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: radial-controller
  namespace: {{ .Release.Namespace }}
  labels: {{- include "radial.labels" (dict "root" . "name" "radial-controller") | nindent 4 }}
  {{- with .Values.controller.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- if .Values.server.enabled }}
---
{{ include "radial.file" (dict "root" . "file" "files/server-tokens.yaml") }}
{{- end }}
{{- if or .Values.server.enabled .Values.controller.server.grantAccess }}
---
{{ include "radial.roles" (dict "root" . "file" "files/server.yaml") }}
---
{{ include "radial.file" (dict "root" . "file" "files/server-policy.yaml") }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: radial-server
  namespace: {{ .Release.Namespace }}
  labels: {{- include "radial.labels" (dict "root" . "name" "radial-server") | nindent 4 }}
  {{- with .Values.server.serviceAccount.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
