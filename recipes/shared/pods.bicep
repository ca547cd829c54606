// The parts of the pods of a server and of its Jobs.
import { ClaimSpec, ContainerSecurity, PodSecurity, Variable } from 'kubernetes.bicep'

@export()
func podSecurityOf(user int, openShift bool) PodSecurity => {
  fsGroupChangePolicy: 'OnRootMismatch'
  runAsNonRoot: true
  seccompProfile: { type: 'RuntimeDefault' }
  ...(openShift ? {} : { fsGroup: user, runAsGroup: user, runAsUser: user })
}

@export()
var containerSecurity ContainerSecurity = {
  allowPrivilegeEscalation: false
  capabilities: { drop: ['ALL'] }
  runAsNonRoot: true
}

@export()
func claimSpec(size string, storageClass string) ClaimSpec => {
  accessModes: ['ReadWriteOnce']
  ...(empty(storageClass) ? {} : { storageClassName: storageClass })
  resources: { requests: { storage: size } }
}

@export()
@description('The annotations with which Radial deletes the PVCs of a server. That of a removed member of a cluster stays.')
func claimAnnotations(fixedPrimary bool, replicas int) object => {
  'radapp.io/delete-pvcs': 'true'
  ...(fixedPrimary ? { 'radapp.io/declared-replicas': string(replicas) } : {})
}

@export()
@description('A variable with a text of the user. Doubling $ keeps Kubernetes from expanding $(NAME) in it.')
func literal(name string, value string) Variable => { name: name, value: replace(value, '$', '$$') }

func secretVariable(name string, source object) Variable => { name: name, valueFrom: { secretKeyRef: source } }

@export()
@description('The variables that all scripts get, with the values of a product and the keys of Secrets that the user supplies.')
func variablesOf(name string, domain string, values object, suppliedSecrets object) Variable[] => [
  ...map(
    items({ NAME: name, HOST: '${name}.${domain}', DOMAIN: '${name}-pods.${domain}', HOME: '/tmp', ...values }),
    v => literal(v.key, v.value)
  )
  ...map(
    items({
      PASSWORD: { key: 'password', name: name }
      INTERNAL_KEY: { key: 'internalKey', name: name }
      ...suppliedSecrets
    }),
    v => secretVariable(v.key, v.value)
  )
]

@export()
@description('The variables from the ConfigMap of the peers. Unlike values in the pod template, they can change without a restart of the primary.')
func peersVariables(name string) Variable[] => [
  { name: 'REPLICAS', valueFrom: { configMapKeyRef: { name: '${name}-peers', key: 'replicas' } } }
  {
    name: 'UNPRIVILEGED'
    valueFrom: { configMapKeyRef: { name: '${name}-peers', key: 'unprivileged', optional: true } }
  }
]

@export()
func settingsVariable(name string) Variable => {
  name: 'SETTINGS'
  valueFrom: { configMapKeyRef: { name: '${name}-peers', key: 'settings', optional: true } }
}

@export()
@description('Kubernetes supplies the pod\'s own request in mebibytes, which is 0 if it has none.')
var memoryVariable Variable = {
  name: 'MEMORY_REQUEST'
  valueFrom: { resourceFieldRef: { resource: 'requests.memory', divisor: '1Mi' } }
}

// A container reads its start script and its probe from a ConfigMap when it starts. So a new version of the recipe
// restarts nothing, and unlike with mounted files, no running server meets a later probe. A script must work beside
// peers that have the last release's, and without any variable or volume that is newer than START_SCRIPT.

@export()
func startCommand(shell string) string[] => [shell, '-c', 'eval "\${START_SCRIPT:?}"']

@export()
var readyCommand = ['bash', '-c', 'eval "$READY_SCRIPT"']

@export()
@description('They are optional, because they stay when an earlier template brings back its own scripts.')
func scriptVariables(name string) Variable[] => [
  { name: 'START_SCRIPT', valueFrom: { configMapKeyRef: { name: '${name}-scripts', key: 'start.sh', optional: true } } }
  { name: 'READY_SCRIPT', valueFrom: { configMapKeyRef: { name: '${name}-scripts', key: 'ready.sh', optional: true } } }
]
