package secrecy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// A declaration cannot name what is added to a map of settings, and a chart declares hardly any secret. So names and texts decide too.

var (
	secretName = lazyregexp.New(`(?i:pass(word|wd|phrase)?|pwd|secret|token|credential|key|cookie|dsn|connection_?string)|` +
		`(^|[_.-])(?i:pw|pin|salt)$|[a-z](Pw|PW|Pin|Salt)$`)
	// harmlessWord matches the common words that have a secretName in them, and are none.
	harmlessWord = lazyregexp.New(`(?i)(val|mon|hot|tur)key|key(cloak|db|space|word|_?vault)|ology_?key|bypass|passive|passthrough`)
	// propertyName matches the names that say something about a secret, such as tokenType.
	propertyName = lazyregexp.New(`[a-z](Level|Mode|Type|Size|Length|Enabled|Timeout|TTL|Version)$|` +
		`[_.-](?i:level|mode|type|size|length|enabled|timeout|ttl|version)$`)
	referenceName = lazyregexp.New(`(?i)^existing|(name|ref|path|file|policy|(password|secret|token)keys?)$`)
	// accessKey matches the names that can mean a secret as well as the name of a Secret's entry.
	accessKey = lazyregexp.New(`(?i)secret_?key$`)
	// numericSecret matches the names of secrets that can be numbers. Most numbers with a secretName are sizes and durations.
	numericSecret = lazyregexp.New(`(?i)(password|pwd?|pin|secret|token)$`)
	// structureName matches the parts of Kubernetes objects that everyone who can list pods sees, and whose keys are no secrets.
	structureName = lazyregexp.New(`(?i)(tolerations|nodeSelector|affinity|topologySpreadConstraints|labels|securityContext|accessModes|` +
		`pullSecrets|updateStrategy)$`)
	settingWord = lazyregexp.New(`(?i)^(class|count|database|enabled|host|hostname|image|kind|level|mode|name|namespace|policy|port|` +
		`protocol|region|registry|replicas|repository|size|tag|timeout|type|user|username|version|zone)$`)
	lastWord     = lazyregexp.New(`([A-Z]?[a-z]+|[A-Z]+)$`)
	settingValue = lazyregexp.New(`^(true|false|\d{1,5}(m|ms|s|h|[KMGT]i?))$`)
	secretInText = lazyregexp.New(`(?i)://([^/\s@:]*:[^/\s@]+|[^/\s@:]{16,})@|PRIVATE KEY|requirepass +\S|` +
		`(pass(word|wd|phrase)?|pwd?|secret|token|credentials?|(api|access|account|private)[-_]?key|\bsig)["']?\s*[=:]\s*["']?[^\s"';&]`)
)

// MayHoldSecret reports whether the name of a value suggests a secret or a reference to one.
func MayHoldSecret(name string) bool {
	return secretName().MatchString(harmlessWord().ReplaceAllString(name, ""))
}

// NamesSecret reports whether the name of a value suggests that it is the secret itself.
func NamesSecret(name string) bool {
	return MayHoldSecret(name) && !namesReference(name) && !propertyName().MatchString(name)
}

// namesReference reports whether the name of a value suggests that it only says where to find something.
func namesReference(name string) bool {
	return referenceName().MatchString(name) && !strings.EqualFold(name, "secretKey")
}

// InText reports whether a text presents a part of itself as a secret: as the login of a URL, as a private key, or after a name such as
// password.
func InText(text string) bool { return secretInText().MatchString(text) }

// Guess classifies the values that are given to a recipe.
type Guess struct {
	// Declared is what the recipe says about the value. Its secret parts are secrets, whatever their marks. Its hidden parts can hold
	// anything, so only what is known to be a setting is public there.
	Declared Tree
	// Marks decide instead of names and texts.
	Marks Marks
	// Named is the level of a text whose name says that it is a secret.
	Named Level

	// structure means that the value is below a [structureName], and guarded that it is below the name of a secret.
	structure, guarded bool
	// selector means that the value is the name of a label or of a Secret's entry, although its field is called key.
	selector bool
}

// Below returns the guess for a field of the value to which g applies.
func (g Guess) Below(name string) Guess {
	g.Declared, g.Marks = g.Declared.part(name), g.Marks.Below(name)
	return g
}

// Fields classifies each field of an object that has no name of its own.
func (g Guess) Fields(values map[string]any) Tree {
	return OfFields(values, func(name string, v any) Tree { return g.Below(name).Value(name, v) })
}

// Value classifies a named value.
func (g Guess) Value(name string, v any) Tree { return g.value(hintsOf(name), v) }

// hints are what a name suggests about its value. They are found once for all items of a list.
type hints struct {
	secret, numericSecret, accessKey, reference bool
	structure, resources, setting               bool
}

func hintsOf(name string) hints {
	name = name[max(len(name)-128, 0):] // The end of a name says most about its value.
	existing := strings.HasPrefix(name, "existing")
	return hints{
		secret: NamesSecret(name), numericSecret: numericSecret().MatchString(name), reference: namesReference(name),
		accessKey: !existing && accessKey().MatchString(name), structure: structureName().MatchString(name),
		resources: strings.HasSuffix(strings.ToLower(name), "resources"),
		setting:   existing || settingWord().MatchString(lastWord().FindString(name)),
	}
}

func (g Guess) value(name hints, v any) Tree {
	if g.Declared.Level == Secret {
		return Tree{Level: Secret}
	}
	switch v := v.(type) {
	case nil, bool:
		return Tree{}
	case map[string]any:
		return g.object(name, v)
	case []any:
		return g.list(name, v)
	}
	if g.Marks.Decides() {
		return Tree{}
	}
	return Tree{Level: g.scalar(name, v)}
}

// selectorFields stand beside the field key in Kubernetes' tolerations, label selectors and references to the data of a Secret.
var selectorFields = []string{"operator", "effect", "value", "values", "name", "secretName", "path"}

func (g Guess) object(name hints, object map[string]any) Tree {
	g.structure = g.structure || name.structure
	guards := !g.structure && name.secret
	g.guarded = g.guarded || guards
	selects := name.reference || slices.ContainsFunc(selectorFields, func(field string) bool { return object[field] != nil })
	t := OfFields(object, func(field string, v any) Tree {
		inner := g.Below(field)
		_, isText := v.(string)
		inner.selector = selects && isText && strings.EqualFold(field, "key")
		inner.structure = g.structure || name.resources && (field == "limits" || field == "requests")
		if field == "value" { // It has the name that stands beside it, as in the variables of a container.
			field = cmp.Or(core.StringAt(object, "name"), core.StringAt(object, "key"), field)
		}
		return inner.Value(field, v)
	})
	if guards && !t.ShowsAnything(object) { // The keys of a map of tokens may be the tokens.
		t.Level = Hidden
	}
	return t
}

// list gives a list the level of its hidden items instead of naming each, because it is hidden as a whole.
func (g Guess) list(name hints, list []any) Tree {
	g.structure = g.structure || name.structure
	level := Public
	t := OfItems(list, func(index string, v any) Tree {
		inner := g
		inner.Declared = g.Declared.part(index)
		item := inner.value(name, v)
		if item.Level == Hidden && len(item.Parts) == 0 {
			level, item = Hidden, Tree{}
		}
		return item
	})
	t.Level = level
	return t
}

func (g Guess) scalar(name hints, v any) Level {
	text, isText := v.(string)
	switch named := name.secret && !g.structure && !g.selector; {
	case isText && text == "":
		return Public
	case named && isText:
		return g.Named
	case named && name.numericSecret, InText(text):
		return Hidden
	case g.structure:
		return Public
	case g.guarded, name.accessKey, g.Declared.Level == Hidden && !name.setting && !settingValue().MatchString(text):
		return Hidden
	}
	return Public
}
