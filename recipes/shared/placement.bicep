// The parameter pod: where the pods of a server and of its Jobs run, and what they carry. Unset, it changes no object.
import { problemIf } from 'text.bicep'

@sealed()
type Toleration = {
  key: string?
  operator: string?
  value: string?
  effect: ('' | 'NoSchedule' | 'PreferNoSchedule' | 'NoExecute')?
  tolerationSeconds: int?
}

@sealed()
type Affinity = { nodeAffinity: object?, podAffinity: object?, podAntiAffinity: object? }

@sealed()
type PullSecret = { name: string }

@export()
@sealed()
type Pod = {
  labels: { *: string }?
  annotations: { *: string }?
  nodeSelector: { *: string }?
  tolerations: Toleration[]?
  affinity: Affinity?
  priorityClassName: string?
  imagePullSecrets: PullSecret[]?
}

@export()
func withoutEmpty(fields object) object => toObject(filter(items(fields), f => !empty(f.value)), f => f.key, f => f.value)

@export()
@description('The fields that are set. An empty one counts as missing, so that it restarts nothing.')
func placementOf(pod object) object => withoutEmpty({ ...pod, affinity: withoutEmpty(pod.?affinity ?? {}) })

@export()
@description('What the Jobs inherit. A rule about other pods is meant for the servers, and could keep a Job from every node.')
func jobPlacementOf(placement object) object =>
  placementOf({ ...placement, affinity: { nodeAffinity: placement.?affinity.?nodeAffinity } })

// Radial and the controllers of Kubernetes select pods by these, or act on them.
var reservedKeys = [
  'app.kubernetes.io/name'
  'app.kubernetes.io/instance'
  'app.kubernetes.io/managed-by'
  'controller-revision-hash'
  'controller-uid'
  'job-name'
]
var reservedDomains = [
  'radapp.io'
  'ankka.thinkmorestupidless.com'
  'cnpg.io'
  'apps.kubernetes.io'
  'batch.kubernetes.io'
  'statefulset.kubernetes.io'
]

func isReserved(key string) bool =>
  contains(reservedKeys, key) || !empty(filter(reservedDomains, domain => contains('.${key}', '.${domain}/')))

@export()
func placementProblems(placement object) string[] =>
  map(
    filter([...objectKeys(placement.?labels ?? {}), ...objectKeys(placement.?annotations ?? {})], key => isReserved(toLower(key))),
    key => 'The label or annotation ${key} is reserved: remove it from the parameter pod.'
  )

@export()
@description('The annotations of the StatefulSet. Its pod template may also have what a policy of the cluster has added.')
func placementRecord(placement object) object =>
  // radapp.io/placement holds the parameter pod, so that the next run can tell whether that has changed.
  //radial:annotation on StatefulSets of the bundled servers; by the recipe
  empty(placement) ? {} : { 'radapp.io/placement': string(placement) }

@export()
func recordedPlacement(set object?) object => json(set.?metadata.?annotations[?'radapp.io/placement'] ?? '{}')

// A server that is not ready may still have its data, unless its pod has not started or could not be created.
func hasNotStarted(set object?, firstPod object?) bool =>
  empty(firstPod) ? set.?status.?replicas == 0 : firstPod.?status.?phase == 'Pending'

@export()
@description('Objects to another placement for a server that has data, but no volume.')
func moveProblem(placement object, set object?, firstPod object?) string =>
  problemIf(
    !empty(set) && empty(set.?spec.?volumeClaimTemplates) && !hasNotStarted(set, firstPod) && placement != recordedPlacement(set),
    'A change of the parameter pod restarts the server, which has no volume and would lose its data: take the change back, or delete the resource and create it again.'
  )
