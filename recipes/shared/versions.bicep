// Finds out whether an image can open the volumes that another has written.
//
// A version is the number MAJOR * 10000 + MINOR * 100 + PATCH. A part that the tag leaves out counts as 99, because such
// a tag names the newest release. The version 0 is unknown.
import { leadingNumber } from 'text.bicep'

@export()
@sealed()
type Numbering = {
  @description('Below this, a tag is not one of the product\'s versions.')
  firstMajor: int
  @description('The last minor version of each finished major version.')
  lastMinor: { *: int }
}

@export()
@sealed()
@description('Which volumes an image opens.')
type Compatibility = {
  numbering: Numbering
  oldest: int
  newest: int
  @description('Explains the range from oldest to newest.')
  rule: string
  @description('Whether its indexes depend on the C library.')
  sortsByLibrary: bool?
  @description('Why the Alpine variant does not start, if so.')
  alpineProblem: string?
}

var distributions = split('alpine buster bullseye bookworm trixie forky focal jammy noble ubi8 ubi9 ubi10', ' ')

func nameAndTag(image string) string[] => split(last(split(split(image, '@')[0], '/')), ':')

@export()
@description('Whether the last part of an image\'s repository contains a word.')
func isNamed(image string, word string) bool => contains(nameAndTag(image)[0], word)

func tagOf(image string) string => nameAndTag(image)[?1] ?? ''

func distributionIn(tag string) string => filter(distributions, d => contains('-${tag}', '-${d}'))[?0] ?? ''

func distributionOf(image string) string => distributionIn(tagOf(image))

// Images with extensions of PostgreSQL have tags such as 0.8.0-pg17.
func versionWord(words string[]) string => map(filter(words, w => take(w, 2) == 'pg'), w => skip(w, 2))[?0] ?? words[0]

func versionNumber(major int, minor int, patch int, firstMajor int) int =>
  major < firstMajor || major > 99 ? 0 : major * 10000 + min(99, minor) * 100 + min(99, patch)

func parseVersion(parts string[], numbering Numbering) int =>
  versionNumber(
    leadingNumber(parts[0]) ?? 0,
    leadingNumber(parts[?1] ?? '') ?? numbering.lastMinor[?parts[0]] ?? 99,
    leadingNumber(parts[?2] ?? '') ?? 99,
    numbering.firstMajor
  )

@export()
func versionOf(image string, numbering Numbering) int =>
  parseVersion(split(versionWord(split(tagOf(image), '-')), '.'), numbering)

@export()
func majorOf(version int) int => version / 10000

@export()
func minorOf(version int) int => version / 100 % 100

@export()
func lastPatchOf(version int) int => version / 100 * 100 + 99

func mayBeSameSeries(a int, b int) bool => majorOf(a) == majorOf(b) && (minorOf(a) == 99 || minorOf(b) == 99)

func opens(version int, written int, oldest int, newest int) bool =>
  written == 0 || version == 0 || (oldest <= written && written <= newest) || mayBeSameSeries(version, written)

// A tag without a distribution is not Alpine's.
func sortsAlike(a string, b string) bool => a == b || (contains([a, b], '') && !contains([a, b], 'alpine'))

func cannotOpen(image string, writer string, reason string) string =>
  'The version of ${image} cannot open the volumes of the existing StatefulSet, which ${writer} wrote: ${reason}. Keep the present version, or move the data into a new resource with `radial resource copy`.'

var libraryRule = 'another distribution has another C library, whose collations would corrupt the indexes on text'

func reasonAgainst(image string, writer string, c Compatibility) string =>
  !opens(versionOf(image, c.numbering), versionOf(writer, c.numbering), c.oldest, c.newest)
    ? c.rule
    : (c.?sortsByLibrary ?? false) && !sortsAlike(distributionOf(image), distributionOf(writer)) ? libraryRule : ''

@export()
@description('Why an image must not start on the volumes that the image writer wrote, or else an empty text. Without such volumes, writer is empty.')
func imageProblem(image string, writer string, c Compatibility) string =>
  !empty(writer) && !empty(reasonAgainst(image, writer, c))
    ? cannotOpen(image, writer, reasonAgainst(image, writer, c))
    : distributionOf(image) == 'alpine' && distributionOf(writer) != 'alpine' ? c.?alpineProblem ?? '' : ''
