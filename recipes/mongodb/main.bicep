metadata description = 'A MongoDB replica set with one user.'

// A copy keeps the guards, alerts and commands of the product as long as it keeps this, and product.name below.
metadata radial = { product: 'mongodb' }

import {
  Jobs
  backupPodOf
  backupSettingsOf
  bucketAccountOf
  bucketProblems
  encryptionProblem
  verifyPodOf
} from '../shared/backups.bicep'
import {
  defaultImageOf
  hasInitSql
  isUnprivileged
  keptContainer
  keptEnv
  keptProbe
  keptWarning
  legacyProblem
  onlyKept
  restartProblem
  runRecord
  writerOf
} from '../shared/earlier.bicep'
import { generatedVersion, recordAnnotations, rotationEnv, rotationPod, rotationRefusalOf, suppliedVersion } from '../shared/passwords.bicep'
import { Pod, jobPlacementOf, moveProblem, placementOf, placementProblems, placementRecord } from '../shared/placement.bicep'
import {
  claimAnnotations
  claimSpec
  containerSecurity
  memoryVariable
  peersVariables
  podSecurityOf
  scriptVariables
  settingsVariable
  startCommand
  variablesOf
} from '../shared/pods.bicep'
import { Product } from '../shared/product.bicep'
import { Rules, settingProblems, settingWords } from '../shared/settings.bicep'
import { byteLength, isQuantity, problemIf, refuseOr, script } from '../shared/text.bicep'
import { Compatibility, imageProblem, lastPatchOf, majorOf, minorOf, versionOf } from '../shared/versions.bicep'

extension kubernetes with { namespace: context.runtime.kubernetes.namespace, kubeConfig: '' } as kubernetes

@description('The recipe context, supplied by Radial.')
param context object

@description('Container image of the server. If empty, a new server gets the official one, and keeps it.')
param image string = ''

@description('Number of servers.')
@minValue(1)
@maxValue(7)
param replicas int = 1

@description('Requests and limits of the server\'s container. If empty, the resource\'s size decides.')
param resources object = {}

@description('Size of each server\'s persistent volume. If empty, the data is lost with the pod.')
param storage string = '8Gi'

@description('Storage class of the volumes. If empty, the cluster\'s default is used.')
param storageClass string = ''

@description('Name of one more Service, for clients that need a host that is known in advance. If empty, there is none.')
param serviceName string = ''

@description('Labels, annotations, nodeSelector, tolerations, affinity, priorityClassName and imagePullSecrets of the pods. A change restarts the servers.')
@metadata({ locked: true })
param pod Pod = {}

@description('Whether several replicas get a PodDisruptionBudget.')
param disruptionBudget bool = true

@description('Whether the cluster assigns the user and group ids of the pods.')
param openShift bool = false

@description('Whether a server from before 0.9.0 gets the present start scripts now, which restarts it.')
param updateScripts bool = false

@description('Cron schedule of backups, in UTC. If empty, there are none.')
param backupSchedule string = ''

@description('Number of backups to keep.')
@minValue(1)
param backupKeep int = 7

@description('Existing PersistentVolumeClaim for the backups. If empty, the recipe creates one.')
param backupClaim string = ''

@description('Size of the backup volume that the recipe creates. With backupBucket, it may be empty.')
param backupStorage string = '16Gi'

@description('Disk of the node that a backup without a volume requests, and a restore besides the backup\'s size.')
param backupDisk string = '4Gi'

@description('URL of an S3 bucket for the backups, as https://HOST/BUCKET/PREFIX. If empty, they stay on the volume.')
param backupBucket string = ''

@description('Secret with the keys accountName, accountKey and region for backupBucket.')
#disable-next-line secure-secrets-in-params // It is the name of a Secret.
param backupSecret string = ''

@description('ServiceAccount in the namespace whose IAM role reaches backupBucket. If backupSecret is set, that wins.')
param backupServiceAccount string = ''

@description('Encryption that uploads to backupBucket request: AES256, aws:kms, or a KMS key\'s ARN. If empty, the bucket decides.')
param backupEncryption string = ''

@description('Container image with rclone.')
param backupImage string = 'docker.io/rclone/rclone:1.73'

@description('Cron schedule, in UTC, on which the newest backup is restored into a throwaway server. If empty, it is not.')
param backupVerifySchedule string = ''

@description('Disk of the node for the throwaway server and its copy of the backup.')
param backupVerifyDisk string = '10Gi'

@description('Memory of the throwaway server.')
param backupVerifyMemory string = '1Gi'

@description('Whether the user of a new database owns only that database, and is no superuser.')
param unprivilegedOwner bool = true

@description('Generated password of a new server. Leave it unset.')
@secure()
param generated string = '${newGuid()}${newGuid()}'

@description('Generated key with which replicas authenticate. Leave it unset.')
@secure()
param generatedKey string = replace(newGuid(), '-', '')

// ---- The product ----

@description('Name of the administrator.')
param username string = 'admin'

var product Product = {
  name: 'mongodb'
  port: 27017
  user: 999
  shell: 'bash'
  memory: { S: '512Mi' }
  startedCommand: 'test -e /tmp/started'
  fixedPrimary: false
  sizesCache: true
}

var scripts = {
  start: script('${loadTextContent('peers.sh')}${loadTextContent('start.sh')}')
  ready: script(loadTextContent('ready.sh'))
  backup: script('${loadTextContent('../shared/compress.sh')}${loadTextContent('backup.sh')}')
  identify: script(loadTextContent('identify.sh'))
  restore: script('${loadTextContent('format.sh')}${loadTextContent('../shared/compress.sh')}${loadTextContent('restore.sh')}')
  verify: script('${loadTextContent('format.sh')}${loadTextContent('verify.sh')}')
  rotate: script(loadTextContent('rotate.sh'))
}

// The scripts get these variables, besides NAME, HOST, DOMAIN and PASSWORD.
var productEnv = { DATABASE: properties.?database ?? 'mongo_db', USERNAME: username }
var database = productEnv.DATABASE

var officialImage = 'docker.io/library/mongo:7.0-jammy'
var defaultImage = defaultImageOf(officialImage, image, earlierServer, earlierRecord)
var wantedImage = empty(image) ? defaultImage : image
var numbering = { firstMajor: 4, lastMinor: { '4': 4, '5': 0, '6': 0, '7': 0 } }
var version = versionOf(wantedImage, numbering)
var volumeProblem = imageProblem(wantedImage, writer, compatibility)
var compatibility Compatibility = {
  numbering: numbering
  oldest: (majorOf(version) - (minorOf(version) == 0 ? 1 : 0)) * 10000
  newest: lastPatchOf(version)
  rule: 'MongoDB cannot be downgraded, and an upgrade cannot skip a release such as 7.0 or 8.0'
}

var settings = {}
var settingRules Rules = {}

var productProblems = [
  problemIf(empty(username), 'MongoDB needs a user name: set username.')
  problemIf(
    byteLength(database) > 63 || !empty(filter([' ', '.', '/', '\\', '"', '$'], c => contains(database, c))),
    'MongoDB refuses this name: set database to at most 63 bytes without spaces, dots, slashes, double quotes or $.'
  )
  problemIf(replicas % 2 == 0, 'The servers need a majority to elect a leader: set replicas to an odd number.')
]

var ownerProblems = [
  problemIf(username == 'radial_admin', 'The user name radial_admin is reserved: set another username.')
]

@nullIfNotFound()
resource earlierPeers 'core/ConfigMap@v1' existing = {
  metadata: { name: '${name}-peers' }
}

var unprivileged = isUnprivileged(unprivilegedOwner, ownerProblems, earlierServer, earlierRecord, earlierPeers)
var suppliedPassword = ''
var suppliedSecrets = {}

// A rotation replaces the password at once, and restarts no pod.
var twoPasswords = false
var rotationRestarts = ''

var password = base64ToString(secret.data.password)
var values = { endpoint: '${host}:27017', database: database, username: username }
var secrets = {
  connectionString: 'mongodb://${uriComponent(username)}:${uriComponent(password)}@${host}:27017/${uriComponent(database)}?authSource=admin&replicaSet=${name}'
  password: password
}

// ---- The server ----
//
// A function's result is unknown or secret as a whole if one argument is. The server's objects are therefore written
// out, so that validation and previews see each field.

var properties = context.resource.?properties ?? {}
var namespace = context.runtime.kubernetes.namespace
var replicated = replicas > 1
var placement = placementOf(pod)

var problems = [
  ...productProblems
  ...placementProblems(placement)
  problemIf(
    !empty(storage) && !isQuantity(storage),
    'The parameter storage is not a size: set it to one such as 8Gi or 500Mi.'
  )
  problemIf(
    empty(storage) && (replicated || !empty(storageClass)),
    'Several replicas and storageClass need a persistent volume: set storage to a size such as 8Gi.'
  )
  ...settingProblems(settings, settingRules)
]

// Every object has this name in its own, so a run with problems changes none.
var name = refuseOr(problems, '${product.name}-${uniqueString(toLower(context.resource.id))}')
var host = '${name}.${namespace}.svc'
var selector = { 'app.kubernetes.io/instance': name }
var labels = {
  'app.kubernetes.io/name': product.name
  'app.kubernetes.io/instance': name
  'app.kubernetes.io/managed-by': 'radial'
}
// Commands find the product by this label. In a pod template or a selector, adding it would restart existing servers.
var productLabels = { ...labels, 'radapp.io/product': product.name }
var podSecurity = podSecurityOf(product.user, openShift)
var env = variablesOf(name, '${namespace}.svc', productEnv, suppliedSecrets)

@nullIfNotFound()
resource earlierServer 'apps/StatefulSet@v1' existing = {
  metadata: { name: name }
}

@nullIfNotFound()
resource earlierPod 'core/Pod@v1' existing = if (empty(storage)) {
  metadata: { name: '${name}-0' }
}

var placementProblem = empty(storage) ? moveProblem(placement, earlierServer, earlierPod) : ''

@nullIfNotFound()
resource earlierRecord 'core/ConfigMap@v1' existing = {
  metadata: { name: '${name}-version' }
}

var writer = writerOf(earlierServer, earlierRecord)

// ROLLOUT_SETTINGS only makes Kubernetes replace the pods. The script reads the ConfigMap, so that a corrected value
// also reaches a primary that keeps crashing, which Kubernetes would replace only after its replicas are ready.
var checkedSettings = settingWords(settings, settingRules)
var rolloutEnv = empty(settings) ? [] : [{ name: 'ROLLOUT_SETTINGS', value: checkedSettings }]

// All other objects depend on this one, so that a run which the existing server rules out changes none.
resource peers 'core/ConfigMap@v1' = {
  metadata: { name: '${name}-peers', labels: labels }
  data: {
    image: refuseOr([legacyProblem(earlierServer)], wantedImage)
    replicas: refuseOr([volumeProblem, placementProblem], string(replicas))
    settings: refuseOr([restartProblem(rolloutEnv, earlierServer, earlierRecord)], checkedSettings)
    unprivileged: unprivileged ? 'true' : 'false'
  }
}

var serverImage = peers.data.image
var clientImage = serverImage

var rotationRefusal = rotationRefusalOf(suppliedSecrets, suppliedPassword)
var rotation = empty(rotationRefusal)
  ? {
      key: 'password'
      overlap: twoPasswords
      pod: rotationPod(wantedImage, scripts.rotate, rotationEnv(env, replicas, twoPasswords), podSecurity)
      restart: rotationRestarts
    }
  : { unsupported: rotationRefusal }

resource secret 'core/Secret@v1' = {
  metadata: {
    name: name
    labels: labels
    annotations: {
      'radapp.io/keep': empty(suppliedPassword) ? 'password,internalKey' : 'internalKey'
      'radapp.io/rotation': string(rotation)
    }
  }
  stringData: { internalKey: generatedKey, password: empty(suppliedPassword) ? generated : suppliedPassword }
  dependsOn: [peers]
}

// AKS Automatic refuses two Services with equal selectors, so these select the same pods by different labels.
var ports = [{ name: product.name, port: product.port, targetPort: product.port }]
var primary = product.fixedPrimary ? { 'apps.kubernetes.io/pod-index': '0' } : {}
var hasReadService = product.fixedPrimary && replicated

resource service 'core/Service@v1' = {
  metadata: { name: name, labels: labels }
  spec: { selector: { ...selector, ...primary }, ports: ports }
  dependsOn: [peers]
}

resource namedService 'core/Service@v1' = if (!empty(serviceName)) {
  metadata: { name: serviceName, labels: labels }
  spec: { selector: { ...labels, ...primary }, ports: ports }
  dependsOn: [peers]
}

resource readService 'core/Service@v1' = if (hasReadService) {
  metadata: { name: '${name}-read', labels: labels }
  spec: { selector: selector, ports: ports }
  dependsOn: [peers]
}

resource podsService 'core/Service@v1' = {
  metadata: { name: '${name}-pods', labels: labels }
  spec: {
    clusterIP: 'None'
    publishNotReadyAddresses: true
    selector: { 'app.kubernetes.io/instance': name, 'app.kubernetes.io/name': product.name }
    ports: ports
  }
  dependsOn: [peers]
}

var memory = product.memory[?string(properties.?size ?? 'S')] ?? product.memory.S
var serverResources = empty(resources) ? { requests: { cpu: '50m', memory: memory } } : resources
var ownEnv = keptEnv(env, earlierServer, earlierRecord)
var podInputs = { image: wantedImage, env: ownEnv, rolloutEnv: rolloutEnv, placement: placement, resources: serverResources }
var kept = keptContainer(updateScripts, podInputs, earlierServer, earlierRecord)
var peersEnv = peersVariables(name)
var startEnv = [
  ...scriptVariables(name)
  ...peersEnv
  ...(empty(settingRules) ? [] : [settingsVariable(name)])
  ...((product.?sizesCache ?? false) ? [memoryVariable] : [])
]
var serverEnv = [...ownEnv, ...onlyKept(kept, 'env', startEnv), ...rolloutEnv]
var podAnnotations = empty(suppliedPassword)
  ? generatedVersion(secret.data, earlierRecord)
  : suppliedVersion(secret.data)
var hasSharedMemory = (product.?sharedMemory ?? false) && !empty(onlyKept(kept, 'volumeMounts', [{ name: 'shm' }]))

resource serverScripts 'core/ConfigMap@v1' = {
  metadata: { name: '${name}-scripts', labels: labels }
  data: { 'start.sh': scripts.start, 'ready.sh': scripts.ready }
  dependsOn: [peers]
}

resource server 'apps/StatefulSet@v1' = {
  metadata: {
    name: name
    labels: productLabels
    annotations: { ...claimAnnotations(product.fixedPrimary, replicas), ...placementRecord(placement), ...runRecord(defaultImage) }
  }
  spec: {
    replicas: replicas
    serviceName: '${name}-pods'
    podManagementPolicy: 'Parallel' // After a full stop, members of a cluster wait for each other.
    selector: { matchLabels: selector }
    persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' } // Only Radial deletes the PVCs.
    volumeClaimTemplates: empty(storage)
      ? []
      : [{ metadata: { name: 'data', namespace: namespace }, spec: claimSpec(storage, storageClass) }]
    template: {
      metadata: {
        labels: { ...(placement.?labels ?? {}), ...labels }
        annotations: { ...(placement.?annotations ?? {}), ...podAnnotations }
      }
      spec: {
        nodeSelector: placement.?nodeSelector
        tolerations: placement.?tolerations
        affinity: placement.?affinity
        priorityClassName: placement.?priorityClassName
        imagePullSecrets: placement.?imagePullSecrets
        automountServiceAccountToken: false
        enableServiceLinks: false
        securityContext: podSecurity
        topologySpreadConstraints: [
          {
            maxSkew: 1
            topologyKey: 'kubernetes.io/hostname'
            whenUnsatisfiable: 'ScheduleAnyway'
            labelSelector: { matchLabels: selector }
          }
        ]
        containers: [
          {
            name: product.name
            image: serverImage
            command: kept.?command ?? startCommand(product.shell)
            workingDir: '/data'
            env: serverEnv
            ports: [{ name: product.name, containerPort: product.port }]
            resources: serverResources
            startupProbe: {
              exec: { command: ['sh', '-c', product.startedCommand] }
              periodSeconds: 1
              failureThreshold: 86400 // Copying the data to a new replica may take up to a day.
            }
            readinessProbe: keptProbe(kept, product.port, scripts.ready)
            securityContext: containerSecurity
            volumeMounts: [
              { name: 'data', mountPath: '/data' }
              ...(hasSharedMemory ? [{ name: 'shm', mountPath: '/dev/shm' }] : [])
            ]
          }
        ]
        volumes: [
          ...(empty(storage) ? [{ name: 'data', emptyDir: {} }] : [])
          ...(hasSharedMemory ? [{ name: 'shm', emptyDir: { medium: 'Memory' } }] : [])
        ]
      }
    }
  }
  dependsOn: [serverScripts]
}

resource record 'core/ConfigMap@v1' = {
  metadata: { name: '${name}-version', labels: labels, annotations: recordAnnotations(secret.data, earlierRecord) }
  data: { image: serverImage }
  dependsOn: [server]
}

resource budget 'policy/PodDisruptionBudget@v1' = if (replicated && disruptionBudget) {
  metadata: { name: name, labels: labels }
  spec: { selector: { matchLabels: selector }, maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow' }
  dependsOn: [server]
}

// ---- Backups ----

var hasBucket = !empty(backupBucket)
var bucketAccount = bucketAccountOf(backupBucket, backupSecret, backupServiceAccount)

// With a bucket, the claim holds a backup during its upload. Setting a bucket thus deletes no earlier backups.
var hasOwnClaim = !empty(backupSchedule) && empty(backupClaim) && !empty(backupStorage)
var claim = hasOwnClaim ? '${name}-backup' : backupClaim

var backupProblems = [
  ...(hasBucket ? bucketProblems(backupBucket, backupSecret, bucketAccount, host) : [])
  encryptionProblem(backupEncryption)
  problemIf(
    !empty(backupSchedule) && !hasBucket && empty(claim),
    'The parameter backupSchedule needs backupBucket, backupClaim or backupStorage.'
  )
  problemIf(
    !empty(backupVerifySchedule) && !hasBucket && empty(claim),
    'The parameter backupVerifySchedule needs backupBucket, backupClaim or backupSchedule.'
  )
]
var backupName = refuseOr(backupProblems, '${name}-backup')

resource backupVolume 'core/PersistentVolumeClaim@v1' = if (hasOwnClaim) {
  metadata: { name: backupName, labels: labels }
  spec: claimSpec(backupStorage, storageClass)
  dependsOn: [peers]
}

var jobs Jobs = {
  name: name
  resourceId: context.resource.id
  serverImage: serverImage
  clientImage: clientImage
  shell: product.shell
  scripts: scripts
  env: env
  security: podSecurity
  placement: jobPlacementOf(placement)
  claim: claim
  bucket: { url: backupBucket, secretName: backupSecret, account: bucketAccount, encryption: backupEncryption, image: backupImage }
}

// Scheduled and manual backups both run in this pod.
var backupPod = backupPodOf(jobs, backupKeep, backupDisk)
var verifyPod = verifyPodOf(jobs, backupVerifyMemory, backupVerifyDisk)

resource backupSettings 'core/ConfigMap@v1' = {
  metadata: { name: backupName, labels: productLabels }
  data: {
    ...backupSettingsOf(jobs, backupKeep, backupDisk)
    backupPod: string(backupPod)
    verifyPod: string(verifyPod)
    verifyDisk: backupVerifyDisk
    verifyMemory: backupVerifyMemory
  }
  dependsOn: [server, backupVolume]
}

// A Job has a deadline, because a backup that hangs must not block all later ones.
resource backup 'batch/CronJob@v1' = if (!empty(backupSchedule)) {
  metadata: { name: backupName, labels: labels }
  spec: {
    schedule: backupSchedule
    timeZone: 'Etc/UTC'
    concurrencyPolicy: 'Forbid'
    jobTemplate: { spec: { backoffLimit: 2, activeDeadlineSeconds: 21600, template: backupPod } }
  }
  dependsOn: [server, backupVolume]
}

resource verify 'batch/CronJob@v1' = if (!empty(backupVerifySchedule)) {
  metadata: { name: '${name}-verify', labels: labels }
  spec: {
    schedule: backupVerifySchedule
    timeZone: 'Etc/UTC'
    concurrencyPolicy: 'Forbid'
    jobTemplate: { spec: { backoffLimit: 1, activeDeadlineSeconds: 21600, template: verifyPod } }
  }
  dependsOn: [server, backupVolume]
}

// ---- The result ----

// Containers read the secrets of Radius.* types from the Secret that properties.secrets.name names.
var hasConnection = startsWith(context.resource.type, 'Radius.') && empty(suppliedSecrets)

resource connection 'core/Secret@v1' = if (hasConnection) {
  metadata: { name: '${name}-connection', labels: labels }
  stringData: secrets
  dependsOn: [server] // Clients must not get the values of a change that is refused.
}

output recipeWarning string = keptWarning(
  hasInitSql(env) && ownEnv != env,
  replicated && empty(onlyKept(kept, 'env', peersEnv))
)

// Previews find the names of the values through union, but not through a spread.
@secure()
output result object = {
  values: union(
    { host: host, port: product.port },
    values,
    hasConnection ? { secrets: { name: '${name}-connection' } } : {},
    hasReadService ? { readHost: '${name}-read.${namespace}.svc' } : {}
  )
  secrets: secrets
}
