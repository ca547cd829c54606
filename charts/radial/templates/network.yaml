{{- $provider := and .Values.services.enabled (ne .Values.services.platform.cloudProvider "none") }}
{{- $namespaces := list .Release.Namespace (ternary "ankka-platform" "" .Values.services.enabled) }}
{{- if .Values.privateCA }}
{{- if contains "PRIVATE KEY" .Values.privateCA }}{{ fail "privateCA contains a private key: give it only certificates" }}{{ end }}
{{- range append $namespaces (ternary "ankka-cloud-provider" "" $provider) | compact | uniq }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: radial-private-ca
  namespace: {{ . }}
  labels: {{- include "radial.labels" (dict "root" $ "name" "radial-private-ca") | nindent 4 }}
data:
  ca.crt: {{ quote $.Values.privateCA }}
{{- end }}
{{- end }}
{{- with and $provider (include "radial.networkVariables" . | fromYaml) }}
---
# A provider's Deployment reads these variables with envFrom, and mounts radial-private-ca at SSL_CERT_DIR.
apiVersion: v1
kind: ConfigMap
metadata:
  name: radial-network
  namespace: ankka-cloud-provider
  labels: {{- include "radial.labels" (dict "root" $ "name" "radial-network") | nindent 4 }}
data: {{- toYaml . | nindent 2 }}
{{- end }}
{{- if and .Values.server.enabled .Values.networkPolicy.blockMetadata }}
---
# The programs of recipes share the network of these pods. A metadata service would give them the node's cloud identity.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: radial-block-metadata
  namespace: {{ .Release.Namespace }}
  labels: {{- include "radial.labels" (dict "root" . "name" "radial-server") | nindent 4 }}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/instance: {{ .Release.Name }}}
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [radial-server, radial-workers]}]
  policyTypes: [Egress]
  egress:
    - to:
        - namespaceSelector: {}
        - ipBlock: {cidr: 0.0.0.0/0, except: [169.254.0.0/16, 100.100.100.200/32, 168.63.129.16/32]}
        # The network agent of an IPv4 cluster in EKS refuses a policy with a prefix of more than 32 bits.
        - ipBlock: {cidr: "::/0", except: ["fe80::/10", "fd00:ec2::/32", "fd20:ce::/32"]}
    # Some clusters serve DNS at one of those addresses.
    - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
{{- end }}
