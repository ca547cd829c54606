# Values of the chart. values.schema.json holds them to their types and refuses what is not named here;
# docs/operate.md has the sizes and the procedures.

image:
  # Where the images radial-server and radial-controller are.
  registry: ghcr.io/radial-project
  # Tag of both; "" is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Name of this cluster in ids and environments.
cluster: local

# The kinds that workloads use (Recipe). They stay when the release goes, and what was made of them with them.
crds:
  install: true

# Admission that holds a rollout until its connections are there (docs/holding.md).
holding:
  enabled: true

# The control plane. Switch it off where the control plane is elsewhere, and set controller.server.url.
server:
  enabled: true
  # Replicas that answer the API, or do everything where workers.separate is false. sqlite: 1.
  replicas: 1
  log:
    level: info
    format: json
  serviceAccount:
    annotations: {}
  service:
    type: ClusterIP
    port: 443
    annotations: {}
  tls:
    # Secret of type kubernetes.io/tls with the server's certificate; "" lets the server make its own and renew it.
    existingSecret: ""
    # Further names and addresses that its own certificate is for, such as that of a load balancer.
    names: []
    # ConfigMap with the authority's certificate under ca.crt, for the controller; "" trusts the system's, or the
    # server's own where it makes its certificates.
    caConfigMap: ""
  # Kubernetes' aggregation layer in front, for clients that need it. An aggregated API that is down holds up the
  # deletion of every namespace (docs/operate.md).
  aggregation:
    enabled: false
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  podDisruptionBudget:
    # Only where there is more than one replica.
    maxUnavailable: 1
  # Extensions that templates may import, each {name, version, url, caConfigMap, tokenSecret}: the ConfigMap has the
  # authority of its certificate under ca.crt, the Secret its bearer token under token (docs/extensions.md).
  extensions: []
  # Other clusters, each {name, kubeconfigSecret, controller}: the Secret has a kubeconfig under kubeconfig, and the
  # optional controller is the principal of that cluster's controller (docs/member-clusters.md).
  memberClusters: []
  # OIDC issuers whose tokens the server accepts, each as in the file of --oidc-file (docs/authentication.md).
  oidcIssuers: []
  # Private destinations that users' recipes, kubeconfigs and linked templates may lead to, such as a registry in the
  # cluster: HOST[:PORT], *.DOMAIN, IP[:PORT] or CIDR (docs/outgoing-requests.md).
  allowPrivateAddresses: []
  # Clusters in Azure: the ids that scopes may be in; none turns the type off. With workloadIdentity the pods get the label
  # of its webhook, and serviceAccount.annotations name the identity (azure.workload.identity/client-id).
  azure:
    scopes: []
    endpoint: ""
    workloadIdentity: false
  # What one tenant or caller may take; 0 is no limit (docs/limits.md).
  limits:
    tenantStorageQuota: 512Mi
    auditMaxSize: 1Gi
    maxRequestsPerCaller: 256
  # Further keys of the server's configuration file, as radial-server --help names them.
  config: {}
  # Further variables, such as OTEL_EXPORTER_OTLP_ENDPOINT.
  env: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

# What works on operations.
workerServer:
  # Operations at a time in one process, of all kinds together.
  maxOperationConcurrency: 32

workers:
  # Workers in a Deployment of their own. Takes PostgreSQL.
  separate: false
  replicas: 2
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  podDisruptionBudget:
    maxUnavailable: 1
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

# Where the control plane keeps everything.
store:
  # sqlite (one replica, a volume) or postgres.
  kind: sqlite
  sqlite:
    # A claim that exists; "" makes one, which stays when the release goes.
    existingClaim: ""
    size: 8Gi
    # "" is the cluster's default.
    storageClass: ""
  postgres:
    # Secret with the URL (postgres://user:password@host/database?sslmode=verify-full).
    existingSecret: ""
    key: url

# The key that wraps the keysets with which secrets are sealed. Whoever loses it loses every stored secret.
keys:
  # Secret with the key; make it by `radial server key new` and keep a copy elsewhere. "" lets the server make one
  # beside the store, which only sqlite allows.
  existingSecret: ""
  key: key

# The controller of this cluster.
controller:
  enabled: true
  replicas: 2
  log:
    level: info
    format: json
  serviceAccount:
    annotations: {}
  server:
    # Base URL of a control plane elsewhere; "" is the one of this release.
    url: ""
    # ConfigMap with the authority of its certificate under ca.crt; "" trusts the system's.
    caConfigMap: ""
    # Audience of the controller's ServiceAccount token, which the control plane must accept.
    audience: radial
    # Secret with a token under token, where the control plane does not know this cluster's ServiceAccounts.
    tokenSecret: ""
    # Installs the ServiceAccount radial-server and its grants, with which a control plane elsewhere runs recipes here.
    grantAccess: false
  resources:
    requests: {cpu: 50m, memory: 96Mi}
    limits: {memory: 384Mi}
  podDisruptionBudget:
    maxUnavailable: 1
  env: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

# Services and projects, and what they get of a cloud account (docs/cloud). Off: none of their kinds, grants and processes.
services:
  enabled: false
  # What the installation is. ConfigMap ankka-platform shows it; operator, control plane and cloud provider get their
  # variables from here, and nothing of it is said elsewhere.
  platform:
    # none, or the name of a provider that the platform knows: gcp, s3. With one, everything that a provider needs
    # is installed but its workload, which is the provider's own install.
    cloudProvider: none
    # The one account that everything is made in, and where, in the installation's own words. Needed with a provider.
    cloudAccount: ""
    cloudLocation: ""
    # The one key that the installation wraps with, or empty.
    cloudKmsKey: ""
    # How long a request may go unanswered before a service says so.
    cloudAcknowledgementBound: 2m
    # How long a replaced credential goes on working.
    cloudRotationGrace: 1h
    # What is kept in the cloud account: cloud takes a provider.
    objectStorage: none # or cloud
    projectSecrets: cluster # or cloud
    backups: none # or cloud
    keyring: local # or cloud, which takes cloudKmsKey
    # Starts the names of buckets.
    objectStorageNamePrefix: ankka
  # Runs services and asks the cloud for them. It is in namespace ankka-platform, which the grants name.
  operator:
    replicas: 2
    log:
      level: info
      format: json
    resources:
      requests: {cpu: 50m, memory: 96Mi}
      limits: {memory: 384Mi}
    podDisruptionBudget:
      maxUnavailable: 1
    env: []
    podAnnotations: {}
    nodeSelector: {}
    tolerations: []
    affinity: {}
    topologySpreadConstraints: []
    priorityClassName: ""

networkPolicy:
  enabled: true
  # Who may reach the API, as `from` of an ingress rule; empty is everybody.
  api: []
  # Who may reach /metrics, as `from` of an ingress rule; empty is everybody in the cluster.
  metrics: []

monitoring:
  # For the Prometheus operator.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  rules:
    enabled: false
    labels: {}
  # A ConfigMap that Grafana's sidecar finds by its label.
  dashboard:
    enabled: false
    labels: {grafana_dashboard: "1"}
