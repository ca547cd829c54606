// Reads scripts, numbers and names, and refuses a run.

@export()
@description('A script as a shell can read it, also if its file was saved with CRLF.')
func script(text string) string => replace(text, '\r\n', '\n')

var digits = ['0', '1', '2', '3', '4', '5', '6', '7', '8', '9']

@export()
func withoutDigits(text string) string => join(split(text, digits), '')

@export()
func byteLength(text string) int => length(replace(base64(text), '=', '')) * 3 / 4

func leadingDigits(text string) string =>
  empty(withoutDigits(text)) ? text : split(text, take(withoutDigits(text), 1))[0]

@export()
@description('The number with which a text begins, up to three digits of it.')
func leadingNumber(text string) int? => empty(leadingDigits(text)) ? null : int(take(leadingDigits(text), 3))

var quantityUnits = split(',Ki,Mi,Gi,Ti,Pi,Ei,n,u,m,k,M,G,T,P,E,e,E-,e-', ',')

func isNumberWithUnit(words string[]) bool =>
  length(words) > 1 && empty(words[0]) && contains(quantityUnits, join(words, ''))

@export()
@description('Whether a text is a quantity of Kubernetes, whose own refusal of another text names no field.')
func isQuantity(text string) bool => isNumberWithUnit(split(trim(text), [...digits, '.', '+']))

func numberBefore(unit string, text string) int? =>
  withoutDigits(text) == unit && endsWith(text, unit) && text != unit ? int(replace(text, unit, '')) : null

func timesKibi(number int?) int? => number == null ? null : number! * 1024

@export()
@description('The size of a whole number of Mi or Gi, and null for any other quantity.')
func mebibytesOf(quantity string) int? => numberBefore('Mi', quantity) ?? timesKibi(numberBefore('Gi', quantity))

var nameCharacters = 'abcdefghijklmnopqrstuvwxyz0123456789.-'

@export()
@description('Whether a text has 3 to 63 lower-case letters, digits, dots or hyphens, and starts with a letter or digit.')
func isPlainName(text string) bool =>
  length(text) >= 3 && length(text) <= 63 && !contains('.-', take(text, 1)) && empty(otherCharacters(text))

@export()
@description('Whether Kubernetes accepts a text as the name of an object such as a ServiceAccount.')
func isObjectName(text string) bool =>
  length(text) <= 253 && empty(otherCharacters(text)) && length(split('.${text}.', ['..', '.-', '-.'])) == 1

func otherCharacters(text string) array =>
  filter(range(0, length(text)), i => !contains(nameCharacters, substring(text, i, 1)))

@export()
func problemIf(condition bool, problem string) string => condition ? problem : ''

@export()
@description('Returns the value if all problems are empty, and otherwise refuses the run with them.')
func refuseOr(problems string[], value string) string =>
  empty(trim(join(problems, ' '))) ? value : fail(trim(join(problems, ' ')))
