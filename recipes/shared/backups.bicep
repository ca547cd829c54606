// The pods that write and verify backups. CronJobs run them, and radial backup finds them in the ConfigMap NAME-backup.
// It needs the names of their containers and volumes.
import { PodSecurity, PodSpec, PodTemplate, Variable, Volume } from 'kubernetes.bicep'
import { containerSecurity, literal } from 'pods.bicep'
import { isObjectName, problemIf, script } from 'text.bicep'

var jobCommand = ['sh', '-c', script(loadTextContent('../job.sh')), 'job']

@description('The annotations that ask the Cluster Autoscaler and Karpenter not to evict a pod in order to save a node.')
var doNotEvict = { 'cluster-autoscaler.kubernetes.io/safe-to-evict': 'false', 'karpenter.sh/do-not-disrupt': 'true' }

func hasHostAndBucket(parts string[]) bool =>
  contains(['http:,', 'https:,'], join(take(parts, 2), ',')) && !empty(parts[?2]) && !empty(parts[?3])

@export()
func bucketProblems(url string, secretName string, account string, ownHost string) string[] => [
  problemIf(
    !hasHostAndBucket(split(url, '/')) || contains(url, '@') || contains(url, '?'),
    'The parameter backupBucket must have the form https://HOST/BUCKET or https://HOST/BUCKET/PREFIX, without keys.'
  )
  problemIf(empty(secretName) && empty(account), 'The parameter backupBucket needs backupSecret or backupServiceAccount.')
  problemIf(
    !empty(account) && !isObjectName(account),
    'The parameter backupServiceAccount is not the name of a ServiceAccount: use lower-case letters, digits, dots and hyphens.'
  )
  problemIf(contains(url, '//${ownHost}'), 'A server cannot hold its own backups: set backupBucket to another bucket.')
]

@export()
@description('The ServiceAccount that signs in to a bucket, or an empty text. A Secret wins, so that a Recipe can replace a registered account.')
func bucketAccountOf(url string, secretName string, account string) string => empty(url) || !empty(secretName) ? '' : account

@description('The ServiceAccount of a Job. It is never left out, because Kubernetes would then keep the earlier one.')
func jobAccountOf(account string) string => empty(account) ? 'default' : account

@description('The annotations that keep the token of a ServiceAccount from a container.')
func withoutToken(account string, container string) object =>
  empty(account) ? {} : { 'eks.amazonaws.com/skip-containers': container }

func keyVariables(secretName string) Variable[] => [
  { name: 'BUCKET_ACCOUNT', valueFrom: { secretKeyRef: { name: secretName, key: 'accountName', optional: true } } }
  { name: 'BUCKET_KEY', valueFrom: { secretKeyRef: { name: secretName, key: 'accountKey' } } }
  { name: 'BUCKET_REGION', valueFrom: { secretKeyRef: { name: secretName, key: 'region', optional: true } } }
]

func bucketVariables(url string, secretName string, account string) Variable[] => [
  literal('BACKUP_BUCKET', url)
  ...(empty(account) ? keyVariables(secretName) : [literal('BUCKET_SERVICE_ACCOUNT', account)])
]

@export()
func encryptionProblem(encryption string) string =>
  problemIf(
    !contains(['', 'AES256', 'aws:kms'], encryption) && !startsWith(encryption, 'arn:'),
    'The parameter backupEncryption must be AES256, aws:kms, or the ARN of a KMS key.'
  )

func encryptionVariables(encryption string) Variable[] =>
  empty(encryption) ? [] : [literal('BUCKET_ENCRYPTION', encryption)]

@description('The variables from which a backup learns its origin.')
func originVariables(name string, image string, resourceId string) Variable[] => [
  { name: 'CLUSTER_CA', valueFrom: { configMapKeyRef: { name: 'kube-root-ca.crt', key: 'ca.crt', optional: true } } }
  {
    name: 'BACKUP_ANCESTRY'
    valueFrom: { configMapKeyRef: { name: '${name}-ancestry', key: 'ancestry', optional: true } }
  }
  { name: 'BACKUP_IMAGE', value: image }
  literal('BACKUP_RESOURCE', resourceId)
]

func backupVolumeOf(claim string) Volume =>
  empty(claim) ? { name: 'backup', emptyDir: {} } : { name: 'backup', persistentVolumeClaim: { claimName: claim } }

@export()
@sealed()
@description('What the pods need to know about their server, and about the place of its backups.')
type Jobs = {
  name: string
  resourceId: string
  serverImage: string
  @description('The image with the programs that the scripts call.')
  clientImage: string
  shell: string
  scripts: { backup: string, identify: string, restore: string, verify: string?, *: string }
  env: Variable[]
  security: PodSecurity
  placement: object
  claim: string
  bucket: { url: string, secretName: string, account: string, encryption: string, image: string }
}

func bucketEnv(bucket object) Variable[] =>
  empty(bucket.url) ? [] : bucketVariables(bucket.url, bucket.secretName, bucket.account)

func transferImage(jobs Jobs) string => empty(jobs.bucket.url) ? jobs.clientImage : jobs.bucket.image

func jobSpec(jobs Jobs, first object, second object, volumes Volume[]) PodSpec => {
  nodeSelector: jobs.placement.?nodeSelector
  tolerations: jobs.placement.?tolerations
  affinity: jobs.placement.?affinity
  priorityClassName: jobs.placement.?priorityClassName
  imagePullSecrets: jobs.placement.?imagePullSecrets
  restartPolicy: 'Never'
  serviceAccountName: jobAccountOf(jobs.bucket.account)
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext: jobs.security
  initContainers: [first]
  containers: [second]
  volumes: volumes
}

func backupStep(jobs Jobs, disk string) object => {
  command: jobCommand
  workingDir: '/backup'
  resources: { requests: { cpu: '50m', memory: '64Mi', ...(empty(jobs.claim) ? { 'ephemeral-storage': disk } : {}) } }
  securityContext: containerSecurity
  volumeMounts: [{ name: 'backup', mountPath: '/backup', subPath: jobs.name }] // The subPath hides all other data in the claim.
}

@export()
@description('The pod that writes a backup, stores it, and deletes all but the newest ones.')
func backupPodOf(jobs Jobs, keep int, disk string) PodTemplate => {
  metadata: {
    labels: { ...(jobs.placement.?labels ?? {}), 'app.kubernetes.io/instance': '${jobs.name}-backup' }
    annotations: { ...(jobs.placement.?annotations ?? {}), ...doNotEvict, ...withoutToken(jobs.bucket.account, 'dump') }
  }
  spec: jobSpec(
    jobs,
    {
      ...backupStep(jobs, disk)
      name: 'dump'
      image: jobs.clientImage
      args: ['dump', jobs.shell, jobs.scripts.backup, jobs.scripts.identify]
      env: [...originVariables(jobs.name, jobs.serverImage, jobs.resourceId), ...jobs.env]
    },
    {
      ...backupStep(jobs, disk)
      name: 'store'
      image: transferImage(jobs)
      args: ['store']
      env: [
        { name: 'BACKUP_CLAIM', value: jobs.claim }
        { name: 'BACKUP_KEEP', value: string(keep) }
        ...bucketEnv(jobs.bucket)
        ...encryptionVariables(jobs.bucket.encryption)
      ]
    },
    [backupVolumeOf(jobs.claim)]
  )
}

var workMount = { name: 'work', mountPath: '/scratch' }

func verifyStep(limits object) object => {
  resources: { requests: { cpu: '50m', ...limits }, limits: limits }
  securityContext: containerSecurity
}

@export()
@description('The pod that restores the newest backup into a throwaway server. The container that runs the backup\'s code gets no Secret, and cannot see other backups.')
func verifyPodOf(jobs Jobs, memory string, disk string) PodTemplate => {
  // It inherits no labels or annotations, which could admit it to a network or give it an identity.
  metadata: {
    labels: { 'app.kubernetes.io/instance': '${jobs.name}-verify' }
    annotations: { ...doNotEvict, ...withoutToken(jobs.bucket.account, 'verify') }
  }
  spec: jobSpec(
    jobs,
    {
      ...verifyStep({ memory: memory, 'ephemeral-storage': disk })
      name: 'fetch'
      image: transferImage(jobs)
      command: jobCommand
      args: ['fetch_newest', jobs.name, '/scratch/backup']
      workingDir: '/backup'
      env: bucketEnv(jobs.bucket)
      volumeMounts: [
        empty(jobs.bucket.url)
          ? { name: 'backup', mountPath: '/backup/${jobs.name}', subPath: jobs.name, readOnly: true }
          : { name: 'backup', mountPath: '/backup' }
        workMount
      ]
    },
    {
      ...verifyStep({ memory: memory, 'ephemeral-storage': disk })
      name: 'verify'
      image: jobs.serverImage
      command: ['bash', '-c', jobs.scripts.?verify, 'verify']
      args: [jobs.scripts.restore]
      workingDir: '/scratch/backup'
      volumeMounts: [workMount]
    },
    [backupVolumeOf(empty(jobs.bucket.url) ? jobs.claim : ''), { name: 'work', emptyDir: {} }]
  )
}

@export()
@description('The keys of the ConfigMap NAME-backup from which radial backup builds its other Jobs.')
func backupSettingsOf(jobs Jobs, keep int, disk string) object => {
  server: jobs.name
  image: jobs.clientImage
  shell: jobs.shell
  'backup.sh': jobs.scripts.backup
  'identify.sh': jobs.scripts.identify
  'restore.sh': jobs.scripts.restore
  keep: string(keep)
  claim: jobs.claim
  disk: disk
  bucket: jobs.bucket.url
  bucketSecret: jobs.bucket.secretName
  bucketServiceAccount: jobs.bucket.account
  bucketImage: jobs.bucket.image
  ...(empty(jobs.bucket.encryption) ? {} : { bucketEncryption: jobs.bucket.encryption })
  ...(empty(jobs.placement) ? {} : { placement: string(jobs.placement) })
}
