// What a run learns about existing data: from the Cluster, and from the Secret that records the last complete run (record).
// Both are null on the first run. The record holds these objects as text, so another order of their keys changes it.
import { problemIf } from '../shared/text.bicep'

func tagOf(image string) string => last(split(split(image, '@')[0], ':'))

@export()
func majorVersionOf(image string) string => split(tagOf(image), ['.', '-'])[0]

var distributions = ['bullseye', 'bookworm', 'trixie', 'forky', 'jammy', 'noble', 'ubi8', 'ubi9', 'ubi10']

@export()
func distributionOf(image string) string => join(intersection(distributions, split(tagOf(image), '-')), '')

@export()
@description('Whether two distributions may have the same C library. An empty one is unknown.')
func sortsAlike(a string, b string) bool => empty(a) || empty(b) || a == b

func cannotChange(what string) string =>
  'An existing cluster cannot change its ${what}: take the change back, or move the data into a new resource with `radial resource copy`.'

// ---- Fixed values ----

@export()
@sealed()
@description('What cannot change in a Cluster. The operator would ignore it, or stop all servers for an upgrade.')
type Fixed = {
  database: string
  @description('The key of the script in its Secret, which is a hash of the script.')
  initSql: string
  'major version': string
  storageClass: string
  username: string
}

// A recovered cluster has run no script, so any counts as its own.
func fixedOf(spec object, wanted Fixed) Fixed => {
  database: items(spec.bootstrap)[0].value.database
  initSql: contains(spec.bootstrap, 'initdb')
    ? spec.bootstrap.initdb.?postInitApplicationSQLRefs.?secretRefs[?0].?key ?? ''
    : wanted.initSql
  'major version': majorVersionOf(spec.imageName)
  storageClass: spec.storage.?storageClass ?? ''
  username: items(spec.bootstrap)[0].value.owner
}

func earlierFixed(cluster object?, record object?, wanted Fixed) object =>
  !empty(cluster) ? fixedOf(cluster!.spec, wanted) : empty(record) ? {} : base64ToJson(record!.data.fixed)

func differences(earlier object, wanted object) string[] =>
  map(filter(items(earlier), f => f.value != wanted[f.key]), f => f.key == 'initSql' ? f.key : '${f.key} "${f.value}"')

func problemWith(changed string[]) string => problemIf(!empty(changed), cannotChange(join(changed, ' and ')))

@export()
func fixedProblem(cluster object?, record object?, wanted Fixed) string =>
  problemWith(differences(earlierFixed(cluster, record, wanted), wanted))

// ---- The origin of the data ----

@export()
type Origin = {
  @description('The distribution whose C library has sorted the indexes. It is empty with the locale C.')
  distribution: string
  locale: string
  @description('The folder, the backup and the time from which the data was recovered, or an empty text.')
  recovery: string
}

@export()
func newOrigin(image string, locale string, recovery string) Origin => {
  distribution: locale == 'C' ? '' : distributionOf(image)
  locale: locale
  recovery: recovery
}

@export()
func recoveryText(folder string, target object?) string =>
  '${folder} ${target.?backupID ?? ''} ${target.?targetTime ?? ''}'

// The spec of a recovered cluster does not show its locale.
func originOfSpec(spec object, wanted Origin) Origin =>
  contains(spec.bootstrap, 'recovery')
    ? newOrigin(
        spec.imageName,
        wanted.locale,
        recoveryText(spec.externalClusters[0].plugin.parameters.serverName, spec.bootstrap.recovery.?recoveryTarget)
      )
    : newOrigin(spec.imageName, spec.bootstrap.?initdb.?localeCollate ?? 'C', '')

// This is the origin of the clusters of earlier releases, whose records have none.
var plainOrigin = { distribution: '', locale: 'C', recovery: '' }

@export()
@description('The origin of the existing data, or the wanted one if there is none.')
func originOf(cluster object?, record object?, wanted Origin) Origin =>
  !empty(record)
    ? (contains(record!.data, 'origin') ? base64ToJson(record!.data.origin) : plainOrigin)
    : empty(cluster) ? wanted : originOfSpec(cluster!.spec, wanted)

@export()
func originRecord(origin Origin) object => origin == plainOrigin ? {} : { origin: string(origin) }

@export()
@description('Objects to another recovery. Its parameters may go once it is complete.')
func recoveryProblem(origin Origin, wanted string, isComplete bool) string =>
  problemIf(
    origin.recovery != wanted && (!empty(wanted) || !isComplete),
    'A recovery fills only a new resource, and this one has data: take the change of restoreFrom, restoreTime or restoreBackup back, or use another name. To give its data up, delete it and purge its entry of `radial recovery list`.'
  )

@export()
@description('Objects to a locale or an image with another collation. An empty locale keeps the present one.')
func collationProblem(origin Origin, locale string, image string) string =>
  !empty(locale) && locale != origin.locale
    ? cannotChange('locale "${origin.locale}"')
    : problemIf(
        !sortsAlike(origin.distribution, distributionOf(image)),
        cannotChange('distribution "${origin.distribution}", whose C library has sorted its indexes')
      )
