// The types of Kubernetes for the parts of objects that functions return.
extension kubernetes with { namespace: '', kubeConfig: '' } as kubernetes

@export()
type PodSpec = resourceInput<'core/Pod@v1'>.spec

@export()
type PodTemplate = resourceInput<'batch/Job@v1'>.spec.template

@export()
type PodSecurity = resourceInput<'core/Pod@v1'>.spec.securityContext

@export()
type ContainerSecurity = resourceInput<'core/Pod@v1'>.spec.containers[*].securityContext

@export()
type Variable = resourceInput<'core/Pod@v1'>.spec.containers[*].env[*]

@export()
type Probe = resourceInput<'core/Pod@v1'>.spec.containers[*].readinessProbe

@export()
type Volume = resourceInput<'core/Pod@v1'>.spec.volumes[*]

@export()
type ClaimSpec = resourceInput<'core/PersistentVolumeClaim@v1'>.spec
