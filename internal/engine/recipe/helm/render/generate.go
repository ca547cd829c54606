package render

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"text/template"
	"time"

	"github.com/Masterminds/sprig/v3"
	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/engine/recipe/helm/wire"
)

// generator makes the random functions of a chart return what they returned in earlier runs. The key of a call is made of its
// file, the key or variable that receives the result, the items of its loops, its arguments, and its position among the
// calls that agree in these. Stored values depend on the keys, so these must never change.
type generator struct {
	release wire.Release
	used    map[string]wire.Generated
	// texts holds the texts of each used value, and those that the chart has made of them.
	texts map[string][]string
	// calls holds the description of each call by its key.
	calls map[string]string
	// files is the stack of the templates that are being executed.
	files []*templateFile
	// key identifies the call in progress.
	key string
	// next holds the items of the loops in a named template, for the call that follows.
	next []string
}

type templateFile struct {
	name, receiver, site string
	items                []string
	calls                map[string]int
}

func newGenerator(r wire.Release) *generator {
	return &generator{
		release: r, used: map[string]wire.Generated{}, texts: map[string][]string{}, calls: map[string]string{},
		files: []*templateFile{{calls: map[string]int{}}},
	}
}

// textKinds has the [wire.Generated].Kind of the functions whose result remains good if their argument changes.
var textKinds = map[string]string{
	"randAlphaNum": "word", "randAlpha": "word", "uuidv4": "word", "randNumeric": "digits", "randAscii": "ascii", "randBytes": "bytes",
}

// transformations are the functions through which a generated text is followed to its place.
var transformations = []string{
	"b64enc", "b64dec", "b32enc", "sha1sum", "sha256sum", "sha512sum", "lower", "upper", "title", "swapcase", "trunc", "substr", "nospace",
	"replace", "regexReplaceAll", "regexReplaceAllLiteral", "regexFind", "trimAll", "trimSuffix", "derivePassword",
}

const (
	letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits  = "0123456789"
	symbols = " !\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
)

// functions returns the replacements of Helm's functions whose results would differ from run to run.
func (g *generator) functions() template.FuncMap {
	random := template.FuncMap{
		"randAlphaNum": g.text(letters + digits), "randAlpha": g.text(letters), "randNumeric": g.text(digits),
		"randAscii": g.text(letters + digits + symbols),
		"randInt":   func(from, to int) int { return from + rand.New(g.source()).IntN(to-from) },
		"randBytes": func(n int) string {
			raw := make([]byte, n)
			_, _ = g.source().Read(raw) // It never fails.
			return base64.StdEncoding.EncodeToString(raw)
		},
		"uuidv4": func() string { return uuid.Must(uuid.NewRandomFromReader(g.source())).String() },
	}
	library := sprig.TxtFuncMap()
	for _, name := range []string{
		"shuffle", "bcrypt", "htpasswd", "encryptAES", "genPrivateKey", "genCA", "genCAWithKey", "genSelfSignedCert",
		"genSelfSignedCertWithKey", "genSignedCert", "genSignedCertWithKey",
	} {
		random[name] = library[name]
	}
	all := template.FuncMap{
		enterFunction: g.enter, leaveFunction: g.leave, receiverFunction: g.receiver, nextFunction: g.announce, itemFunction: itemName,
		"now": func() time.Time { return g.release.Time }, "keys": sortedKeys, "values": sortedValues,
	}
	for name, f := range random {
		all[name] = g.remember(name, reflect.ValueOf(f))
	}
	for _, name := range transformations {
		all[name] = g.follow(name, reflect.ValueOf(library[name]))
	}
	return all
}

func (g *generator) enter(name string) string {
	g.files = append(g.files, &templateFile{name: name, calls: map[string]int{}})
	return ""
}

func (g *generator) leave() string {
	g.files = g.files[:max(1, len(g.files)-1)]
	return ""
}

func (g *generator) receiver(name, site string, items ...string) string {
	file := g.files[len(g.files)-1]
	file.receiver, file.site, file.items, g.next = name, site, items, nil
	return ""
}

func (g *generator) announce(items ...string) string {
	g.next = items
	return ""
}

// itemName returns what tells the item of a loop from the others and outlasts a change of its settings, or "" if nothing does.
func itemName(key, item any) string {
	if name, ok := key.(string); ok && name != "" {
		return name
	}
	switch item := item.(type) {
	case string:
		if !strings.ContainsAny(item, " \n") { // Any other text is content, such as a template in the values.
			return item
		}
	case int, int64, float64:
		return fmt.Sprint(item)
	case map[string]any:
		for _, field := range []string{"name", "username", "user", "id", "metadata"} {
			if name := itemName(nil, item[field]); name != "" {
				return name
			}
		}
	}
	return ""
}

// source returns the random numbers of the call in progress.
func (g *generator) source() *rand.ChaCha8 {
	h := hmac.New(sha256.New, g.release.Seed)
	fmt.Fprintf(h, "helm/%d/%s", g.release.Revision, g.key)
	return rand.NewChaCha8([32]byte(h.Sum(nil)))
}

func (g *generator) text(alphabet string) func(int) string {
	return func(n int) string {
		numbers, text := rand.New(g.source()), make([]byte, max(n, 0))
		for i := range text {
			text[i] = alphabet[numbers.IntN(len(alphabet))]
		}
		return string(text)
	}
}

// remember wraps a function that returns a value, and possibly an error.
func (g *generator) remember(name string, f reflect.Value) any {
	return reflect.MakeFunc(f.Type(), func(args []reflect.Value) []reflect.Value {
		g.key = g.identify(name, args)
		known, ok := g.used[g.key]
		if !ok {
			known, ok = g.release.Generated[g.key]
		}
		if value := reflect.New(f.Type().Out(0)); ok && json.Unmarshal(known.Value, value.Interface()) == nil {
			g.use(name, args, known)
			return []reflect.Value{value.Elem(), reflect.Zero(reflect.TypeFor[error]())}[:f.Type().NumOut()]
		}
		results := f.Call(args)
		if len(results) == 1 || results[1].IsNil() {
			raw, _ := json.Marshal(results[0].Interface()) // It is a text, a number or a certificate.
			g.use(name, args, wire.Generated{Value: raw, Renew: g.renewal(name, args)})
		}
		return results
	}).Interface()
}

// use notes the result of the call in progress.
func (g *generator) use(function string, args []reflect.Value, result wire.Generated) {
	if _, noted := g.used[g.key]; noted {
		return // Another file includes that of the call.
	}
	if result.Kind, result.Site = textKinds[function], g.files[len(g.files)-1].site; result.Kind == "" {
		result.Kind = fmt.Sprintf("%.12x", sha256.Sum256(describeCall(args, function)))
	}
	texts := result.Texts()
	for _, arg := range args { // A password also ends up where its hash does, and an authority where its certificates do.
		g.derive(fmt.Sprint(arg.Interface()), texts...)
	}
	g.used[g.key], g.texts[g.key] = result, texts
}

// derive notes that the chart has made some texts of another.
func (g *generator) derive(from string, made ...string) {
	for key := range g.texts {
		in := func(text string) bool {
			return slices.ContainsFunc(g.texts[key], func(generated string) bool { return wire.Index(text, generated) >= 0 })
		}
		if in(from) {
			g.texts[key] = append(g.texts[key], slices.DeleteFunc(slices.Clone(made), in)...)
		}
	}
}

// follow wraps a function that makes a text of others. The checksum of a file is no place of the values in that file.
func (g *generator) follow(name string, f reflect.Value) any {
	return reflect.MakeFunc(f.Type(), func(args []reflect.Value) []reflect.Value {
		results := f.Call(args)
		for _, arg := range args {
			if arg.Kind() == reflect.String && (name == "b64enc" || !strings.Contains(arg.String(), "\n")) {
				g.derive(arg.String(), results[0].String())
			}
		}
		return results
	}).Interface()
}

// describeCall returns the parts of a call and then its arguments as JSON.
func describeCall(args []reflect.Value, parts ...any) []byte {
	for _, arg := range args {
		parts = append(parts, arg.Interface())
	}
	raw, _ := json.Marshal(parts) // The function itself refuses an argument that is not JSON.
	return raw
}

func (g *generator) identify(function string, args []reflect.Value) string {
	file := g.files[len(g.files)-1]
	raw := describeCall(args, file.name, file.receiver, slices.Concat(file.items, g.next), function)
	g.next = nil
	file.calls[string(raw)]++
	key := keyOf(string(raw), file.calls[string(raw)])
	g.calls[key] = string(raw)
	return key
}

// keyOf returns the key of a call at a position among the calls with its description.
func keyOf(description string, position int) string {
	sum := sha256.Sum256(fmt.Append([]byte(description), position))
	return base64.RawURLEncoding.EncodeToString(sum[:15])
}

// renewal returns the time at which a new certificate has passed two thirds of its life. It is zero for other values.
func (g *generator) renewal(function string, args []reflect.Value) time.Time {
	days := slices.IndexFunc(args, reflect.Value.CanInt)
	if !strings.HasPrefix(function, "gen") || days < 0 {
		return time.Time{}
	}
	return g.release.Time.AddDate(0, 0, int(min(args[days].Int(), 100*365)*2/3))
}

// sortedKeys and sortedValues replace functions whose order is random.
func sortedKeys(objects ...map[string]any) []string {
	all := []string{}
	for _, o := range objects {
		all = append(all, slices.Sorted(maps.Keys(o))...)
	}
	return all
}

func sortedValues(object map[string]any) []any {
	all := []any{}
	for _, key := range sortedKeys(object) {
		all = append(all, object[key])
	}
	return all
}
