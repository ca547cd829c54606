# Written by devcluster up --node real.
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
failCgroupV1: false
cgroupDriver: cgroupfs
cgroupRoot: /{{.Cgroup}}
enforceNodeAllocatable: [pods]
containerRuntimeEndpoint: unix://{{.Socket}}
authentication:
  anonymous: {enabled: false}
  webhook: {enabled: true}
  x509: {clientCAFile: {{.CAFile}}}
authorization: {mode: Webhook}
failSwapOn: false
address: {{.Address}}
port: {{.KubeletPort}}
readOnlyPort: 0
healthzPort: 0
resolvConf: ""
clusterDNS: ["{{.Address}}"]
clusterDomain: cluster.local
podLogsDir: {{.Data}}/pod-logs
volumePluginDir: {{.Data}}/volume-plugins
imageGCHighThresholdPercent: 99
imageGCLowThresholdPercent: 98
evictionHard: {memory.available: 100Mi, nodefs.available: 2%, imagefs.available: 2%}
# Otherwise the kubelet would leave a KUBE-FIREWALL chain behind.
makeIPTablesUtilChains: false
nodeStatusUpdateFrequency: 5s
shutdownGracePeriod: 0s
