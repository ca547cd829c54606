// What a run learns from the existing StatefulSet (set), and from the ConfigMap that records the last complete run
// (record). Both are null on the first run.
//
// An existing server keeps its image, its command, and the variables and volumes that go with that. No new version of
// a recipe thus restarts it.
import { Probe, Variable } from 'kubernetes.bicep'
import { recordedPlacement } from 'placement.bicep'
import { readyCommand } from 'pods.bicep'
import { mebibytesOf, problemIf, refuseOr } from 'text.bicep'

func named(entries array?, name string) array => filter(entries ?? [], entry => entry.name == name)

func productOf(labels object?) string => labels[?'radapp.io/product'] ?? labels[?'app.kubernetes.io/name'] ?? ''

func serverAmong(containers array?, product string) object => named(containers, product)[?0] ?? containers[?0] ?? {}

// The server is the container with the product's name, or else the first, so a sidecar may have any position.
func containerOf(set object?) object => serverAmong(set.?spec.template.spec.containers, productOf(set.?metadata.?labels))

func variableOf(set object?, name string) array => named(containerOf(set).?env, name)

func hasVolumes(set object?) bool => !empty(set.?spec.?volumeClaimTemplates)

func isReady(set object?) bool => (set.?status.?readyReplicas ?? 0) > 0

func isRolledOut(set object) bool =>
  set.?status.?currentRevision == set.?status.?updateRevision && set.?status.?observedGeneration == set.metadata.?generation

// A StatefulSet without the variable REPLICAS predates the record.
func runsItsImage(set object) bool => isRolledOut(set) && (isReady(set) || empty(variableOf(set, 'REPLICAS')))

func recordedImage(record object?) string => record.?data.?image ?? ''

func isRecovered(record object?) bool => !empty(record.?metadata.?annotations[?'radapp.io/recovered'])

// During a rollout, the writer is the image that was ready last, so that a failed change can be undone.
func writerOfSet(set object?, record object?) string =>
  !hasVolumes(set) ? '' : runsItsImage(set!) ? containerOf(set).image : recordedImage(record)

@export()
@description('The image that wrote the volumes, or an empty text. Without a StatefulSet, only an undeleted record counts.')
func writerOf(set object?, record object?) string =>
  !hasVolumes(set) && isRecovered(record) ? recordedImage(record) : writerOfSet(set, record)

// The image of a first run that has never become ready does not count, so that it can be corrected.
func lastImage(set object?, record object?) string =>
  record.?data.?image ?? (isReady(set) || empty(variableOf(set, 'REPLICAS')) ? containerOf(set).?image ?? '' : '')

func recordedDefault(set object?, record object?) string? =>
  isRecovered(record) ? null : set.?metadata.?annotations[?'radapp.io/initial-image']

@export()
@description('The image that a server has while the parameter image is empty. Only a new server gets the official one of this version.')
func defaultImageOf(official string, image string, set object?, record object?) string =>
  recordedDefault(set, record) ?? (contains(['', image], lastImage(set, record)) ? official : lastImage(set, record))

@export()
@description('The annotations of the StatefulSet from which later runs and radial doctor learn about this one.')
func runRecord(defaultImage string) object => {
  // radapp.io/initial-image holds the image that the server has while the parameter image is empty.
  //radial:annotation on StatefulSets of the bundled servers; by the recipe
  'radapp.io/initial-image': defaultImage
  // radapp.io/recipe-revision counts the releases that have mended an outage, a loss or a leak in the bundled recipes.
  //radial:annotation on StatefulSets of the bundled servers; by the recipe
  'radapp.io/recipe-revision': '1'
}

@export()
func legacyProblem(set object?) string =>
  problemIf(
    set.?spec.?podManagementPolicy == 'OrderedReady',
    'The existing StatefulSet is of a legacy template. Register this one under another name, and copy the data.'
  )

func neverStarted(set object?, record object?) bool =>
  !empty(variableOf(set, 'ROLLOUT_SETTINGS')) && empty(record) && !isReady(set)

@export()
@description('Objects to new settings for a server without a volume, unless its first settings have never let it start.')
func restartProblem(rolloutEnv array, set object?, record object?) string =>
  problemIf(
    !empty(set) && !hasVolumes(set) && variableOf(set, 'ROLLOUT_SETTINGS') != rolloutEnv && !neverStarted(set, record),
    'Changed settings restart the server, which has no volume and would lose its data: take the change back, or create a new resource with these settings.'
  )

func hasOtherImage(image string, set object?, record object?) bool =>
  !contains([recordedImage(record), containerOf(set).?image], image)

func hasOtherValue(variable object, set object?) bool =>
  !empty(filter(variableOf(set, variable.name), earlier => (earlier.?value ?? '') != (variable.?value ?? '')))

func memoryOf(quantities object?) int? => mebibytesOf(string(quantities.?memory ?? ''))

func isOtherSize(a int?, b int?) bool => a != null && b != null && a != b

// Kubernetes rewrites quantities, so only those that are sure to differ count.
func hasOtherMemory(resources object, earlier object?) bool =>
  !empty(filter(
    ['requests', 'limits'],
    kind => isOtherSize(memoryOf(resources[?kind]), memoryOf(earlier[?kind]))
  ))

@sealed()
type PodInputs = { image: string, env: array, rolloutEnv: array, placement: object, resources: object }

func restartsAnyway(pod PodInputs, set object?, record object?) bool =>
  contains(
    [
      hasOtherImage(pod.image, set, record)
      !empty(filter(pod.env, v => hasOtherValue(v, set)))
      variableOf(set, 'ROLLOUT_SETTINGS') != pod.rolloutEnv
      pod.placement != recordedPlacement(set)
      hasOtherMemory(pod.resources, containerOf(set).?resources)
    ],
    true
  )

@export()
@description('The container whose command is kept, or an empty object. A server gives it up when its pods are replaced anyway.')
func keptContainer(updateScripts bool, pod PodInputs, set object?, record object?) object =>
  updateScripts || restartsAnyway(pod, set, record) ? {} : containerOf(set)

@export()
@description('Leaves out the additions to a list of the kept container that the server was created without.')
func onlyKept(kept object, list string, additions array) array =>
  filter(additions, addition => empty(kept) || !empty(named(kept[?list], addition.name)))

@export()
func hasInitSql(env array) bool => !empty(named(env, 'INIT_SQL')[?0].?value)

@export()
@description('Keeps INIT_SQL once the volume has data, because a restart would not run it. Until then, a failing one can be corrected.')
func keptEnv(env array, set object?, record object?) Variable[] =>
  empty(variableOf(set, 'INIT_SQL')) || empty(writerOfSet(set, record))
    ? env
    : map(env, v => v.name == 'INIT_SQL' ? { value: '', ...variableOf(set, 'INIT_SQL')[0] } : v)

@export()
@description('The readiness probe. It only tries the port if the server has no script, or was created without one.')
func keptProbe(kept object, port int, script string) Probe =>
  (empty(kept) ? empty(script) : empty(kept.?readinessProbe.?exec))
    ? { tcpSocket: { port: port }, periodSeconds: 2 }
    : { exec: kept.?readinessProbe.exec ?? { command: readyCommand }, periodSeconds: 3, timeoutSeconds: 15 }

@export()
func keptWarning(ignoresInitSql bool, ignoresReplicas bool) string =>
  trim(join(
    [
      problemIf(
        ignoresInitSql,
        'The changed initSql has not run, because the database exists already: undo the change, and run the statements yourself (docs/reference/data-services.md#the-owner).'
      )
      problemIf(
        ignoresReplicas,
        'With the scripts of 0.2.0, a first pod that loses its volume may start empty beside its replicas: set updateScripts, which restarts the servers.'
      )
    ],
    ' '
  ))

// A server whose scripts predate the variable has a superuser. One that has never been ready can still be corrected.
func keptOwner(wanted bool, set object?, record object?, peers object?) bool =>
  !empty(set) && empty(variableOf(set, 'UNPRIVILEGED'))
    ? false
    : (empty(record) && !isReady(set)) || empty(peers.?data.?unprivileged) ? wanted : peers!.data.unprivileged == 'true'

@export()
@description('Whether the user is no superuser, in which case the problems refuse the run. An existing server keeps its kind of user, also for when it starts without data.')
func isUnprivileged(wanted bool, problems string[], set object?, record object?, peers object?) bool =>
  keptOwner(wanted, set, record, peers) ? refuseOr(problems, 'true') == 'true' : false
