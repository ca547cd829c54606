// Package manifest parses the manifests that register resource types. A manifest declares a namespace, its
// types, their API versions and their schemas. The built-in types are manifests too, embedded in this package,
// so generic code does not need to know any type by name.
//
// [Parse] validates the entire manifest and returns either a fully usable result or every error with its path.
// A [Registry] holds all manifests of a process and serves lookups. A manifest holds only the text of its schemas;
// the registry compiles a type when it is looked up.
package manifest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// Manifest is a validated manifest returned by [Parse]. It must not be modified. Its JSON encoding is itself a
// valid manifest.
type Manifest struct {
	Namespace   string            `json:"namespace"`
	Description string            `json:"description,omitempty"`
	Location    map[string]string `json:"location,omitempty"`
	Types       map[string]*Type  `json:"types"`

	// parsed is set by Parse, and spares Revise a second validation.
	parsed bool
}

// Type is one type of a manifest.
type Type struct {
	Description       string                 `json:"description,omitempty"`
	Capabilities      []string               `json:"capabilities,omitempty"`
	DefaultAPIVersion string                 `json:"defaultApiVersion,omitempty"`
	APIVersions       map[string]*APIVersion `json:"apiVersions"`
	// Icon is an SVG document that user interfaces may display.
	Icon string `json:"icon,omitempty"`
	// Aliases are former names of the type, as "Namespace/type". Only built-in types have aliases.
	Aliases []string `json:"-"`
}

// APIVersion is one version of a type.
type APIVersion struct {
	// Schema is the schema as it was registered, without the common properties.
	Schema json.RawMessage `json:"schema,omitempty"`
	// Capabilities overrides the type's capabilities unless it is nil. An empty list means none.
	Capabilities []string `json:"capabilities,omitzero"`

	// enumError is the result of [schema.Schema.CheckEnums], if Parse has compiled the schema.
	enumError error
	Facts     `json:"-"`
}

// Facts are what Radial knows about an API version beyond its manifest. No request can set them.
type Facts struct {
	// RulesInactive means that the rules of the schema only warn, because they were registered when rules had no effect.
	RulesInactive bool `json:"rulesInactive,omitempty"`
	// FormerDefaults is set by the edits that change a default in place.
	FormerDefaults schema.FormerDefaults `json:"formerDefaults,omitempty"`
}

// Default returns the API version for requests that specify none: the manifest's default, or else the newest version.
func (t *Type) Default() string {
	if t.DefaultAPIVersion != "" || len(t.APIVersions) == 0 {
		return t.DefaultAPIVersion
	}
	return slices.MaxFunc(slices.Sorted(maps.Keys(t.APIVersions)), CompareVersions)
}

// CompareVersions orders API versions from old to new. A release is newer than its preview.
func CompareVersions(a, b string) int {
	return cmp.Or(cmp.Compare(a[:min(10, len(a))], b[:min(10, len(b))]), cmp.Compare(len(b), len(a)))
}

const maxErrors = 100

// typesPerGoroutine is the number of types that justifies another goroutine.
const typesPerGoroutine = 32

var (
	namespacePattern  = lazyregexp.New(`^[A-Z][A-Za-z0-9]+\.[A-Z][A-Za-z0-9]+$`)
	typePattern       = lazyregexp.New(`^[a-z][A-Za-z0-9]+$`)
	apiVersionPattern = lazyregexp.New(`^\d{4}-\d{2}-\d{2}(-preview)?$`)
)

// maxName is the maximum length of a namespace or type name in bytes.
const maxName = 63

// Parse reads a manifest from YAML or JSON. The error is a [core.Error] with one detail per problem, whose
// Target is the problem's path in the manifest.
func Parse(data []byte) (*Manifest, error) { return (&parser{}).parse(data) }

// IsManifest reports whether a text is meant as a manifest, and not as a Kubernetes object or a template. It may still be invalid.
func IsManifest(data []byte) bool {
	doc, _ := decode(data) // Parse reports the errors.
	if doc == nil && checkSize(data) == nil {
		// The first of several documents decides.
		if all, _ := document.ReadAll(data, document.Options{MaxValues: maxValues, KeepAmbiguous: true}); len(all) > 0 {
			doc = all[0]
		}
	}
	o, _ := doc.(map[string]any)
	_, hasTypes := o["types"]
	return hasTypes && o["kind"] == nil && o["resources"] == nil
}

func (p *parser) parse(data []byte) (*Manifest, error) {
	var doc any
	if doc, p.errs = decode(data); len(p.errs) > 0 && doc == nil {
		return nil, p.err("")
	}
	m := p.manifest(doc)
	if len(p.errs) > 0 {
		return nil, p.err(m.Namespace)
	}
	m.parsed = true
	return m, nil
}

type parser struct {
	errorList
	builtin bool
	// uncompiled skips the compilation of schemas, for manifests that are known to be valid.
	uncompiled bool
}

func (p *parser) err(namespace string) error {
	name := "the manifest"
	if namespace != "" {
		name += " of " + namespace
	}
	messages := make([]string, len(p.errs))
	for i, f := range p.errs {
		messages[i] = f.Message
		if f.Target != "" {
			messages[i] = f.Target + ": " + f.Message
		}
	}
	return core.Errorf(p.errs[0].Code, "%s is not valid and nothing was changed: %s", name, strings.Join(messages, "; ")).
		WithDetails(p.errs...)
}

// anyObject returns v as an object with any keys, or nil if it is not one.
func (p *parser) anyObject(path string, v any) map[string]any {
	m, ok := v.(map[string]any)
	if v == nil {
		p.errorf(path, "must be an object, but is empty")
	} else if !ok {
		p.errorf(path, "must be an object")
	}
	return m
}

// object returns v as an object and refuses keys that are not among known.
func (p *parser) object(path string, v any, known ...string) map[string]any {
	m := p.anyObject(path, v)
	for _, k := range slices.Sorted(maps.Keys(m)) {
		if slices.Contains(known, k) {
			continue
		}
		if similar := core.Nearest(k, known); len(similar) > 0 {
			p.errorf(join(path, k), "unknown key: did you mean %s?", similar[0])
		} else {
			p.errorf(join(path, k), "unknown key: valid keys are %s", strings.Join(known, ", "))
		}
	}
	return m
}

// stringField returns the string at key, or "" if there is none.
func (p *parser) stringField(path string, m map[string]any, key string) string {
	v, ok := m[key]
	if !ok {
		return ""
	}
	s, ok := v.(string)
	if !ok {
		p.errorf(join(path, key), "must be a string")
	}
	return s
}

func (p *parser) manifest(doc any) *Manifest {
	m := &Manifest{Types: map[string]*Type{}}
	if o, ok := doc.(map[string]any); ok && o["name"] != nil && o["namespace"] == nil {
		p.errorf("name", "is now called namespace: rename the key")
		o["namespace"] = o["name"]
		delete(o, "name")
	}

	o := p.object("", doc, "namespace", "description", "location", "types")
	if o == nil {
		return m
	}
	m.Namespace = p.stringField("", o, "namespace")
	m.Description = p.stringField("", o, "description")
	switch {
	case o["namespace"] == nil:
		p.errorf("namespace", "is required, such as MyCompany.Data")
	case m.Namespace != "" && (!namespacePattern().MatchString(m.Namespace) || len(m.Namespace) > maxName):
		p.errorf("namespace",
			"%q is not a namespace: it must be two words in upper camel case separated by a dot, such as MyCompany.Data", m.Namespace)
		m.Namespace = ""
	case strings.EqualFold(m.Namespace, "System.Resources"):
		p.errorf("namespace", "%s is reserved", m.Namespace)
	}
	if l, ok := o["location"]; ok && l != nil {
		loc := p.anyObject("location", l)
		if len(loc) > 1 {
			p.errorf("location", "at most one location is allowed")
		}
		for name := range loc {
			if m.Location == nil {
				m.Location = map[string]string{}
			}
			m.Location[name] = p.stringField("location", loc, name)
		}
	}
	types, ok := o["types"]
	if !ok {
		p.errorf("types", "is required")
		return m
	}
	all := p.anyObject("types", types)
	names := slices.Sorted(maps.Keys(all))
	parsed, errs := p.resourceTypes(names, all)
	seen := map[string]string{}
	for i, name := range names {
		path := join("types", name)
		if !typePattern().MatchString(name) || len(name) > maxName {
			p.errorf(path, "%q is not a valid type name: it must be a word in lower camel case, such as redisCaches", name)
		}
		if other, duplicate := seen[strings.ToLower(name)]; duplicate {
			p.errorf(path, "differs from %q in case only, but type names are case-insensitive", other)
		}
		seen[strings.ToLower(name)] = name
		m.Types[name] = parsed[i]
		p.errs = append(p.errs, errs[i][:min(len(errs[i]), maxErrors-len(p.errs))]...)
	}
	return m
}

// resourceTypes parses the named types on all cores. It returns them and their errors in the order of the names. It
// stops once the errors exceed what is reported. It empties all, so that the memory of each parsed type can be reused.
func (p *parser) resourceTypes(names []string, all map[string]any) ([]*Type, [][]core.Error) {
	types, errs, unparsed := make([]*Type, len(names)), make([][]core.Error, len(names)), make([]any, len(names))
	for i, name := range names {
		unparsed[i] = all[name]
	}
	clear(all)
	var next, failures atomic.Int64
	work := func() {
		for failures.Load() < maxErrors {
			i := int(next.Add(1)) - 1
			if i >= len(names) {
				return
			}
			own := &parser{builtin: p.builtin, uncompiled: p.uncompiled}
			types[i] = own.resourceType(join("types", names[i]), unparsed[i])
			errs[i], unparsed[i] = own.errs, nil
			failures.Add(int64(len(own.errs)))
		}
	}
	var others task.Group
	for range min(runtime.GOMAXPROCS(0)-1, len(names)/typesPerGoroutine) {
		others.Go(work)
	}
	work()
	others.Wait()
	return types, errs
}

func (p *parser) resourceType(path string, v any) *Type {
	t := &Type{APIVersions: map[string]*APIVersion{}}
	known := []string{"description", "capabilities", "defaultApiVersion", "apiVersions", "icon"}
	if p.builtin {
		known = append(known, "aliases")
	}
	o := p.object(path, v, known...)
	if o == nil {
		return t
	}
	t.Description = p.stringField(path, o, "description")
	t.DefaultAPIVersion = p.stringField(path, o, "defaultApiVersion")
	t.Icon = p.stringField(path, o, "icon")
	t.Capabilities = p.capabilities(join(path, "capabilities"), o["capabilities"])
	if aliases, ok := o["aliases"].([]any); ok && p.builtin {
		for _, a := range aliases {
			t.Aliases = append(t.Aliases, a.(string))
		}
	}
	if len(t.Icon) > 32<<10 {
		p.errorf(join(path, "icon"), "has %d bytes; at most %d are allowed", len(t.Icon), 32<<10)
	}
	versions, ok := o["apiVersions"]
	if !ok {
		p.errorf(join(path, "apiVersions"), "is required: specify at least one version, such as 2025-01-01-preview")
		return t
	}
	path = join(path, "apiVersions")
	for _, name := range slices.Sorted(maps.Keys(p.anyObject(path, versions))) {
		if !apiVersionPattern().MatchString(name) {
			p.errorf(join(path, name), "%q is not an API version: it must be a date, as in 2025-01-01 or 2025-01-01-preview", name)
		}
		t.APIVersions[name] = p.version(join(path, name), versions.(map[string]any)[name])
	}
	if d := t.DefaultAPIVersion; d != "" && t.APIVersions[d] == nil {
		p.errorf(strings.TrimSuffix(path, ".apiVersions")+".defaultApiVersion", "%q is not among the API versions of the type: %s",
			d, strings.Join(slices.Sorted(maps.Keys(t.APIVersions)), ", "))
	}
	return t
}

func (p *parser) version(path string, v any) *APIVersion {
	a := &APIVersion{}
	if v == nil {
		v = map[string]any{}
	}
	o := p.object(path, v, "schema", "capabilities")
	if o == nil {
		return a
	}
	a.Capabilities = p.capabilities(join(path, "capabilities"), o["capabilities"])
	path = join(path, "schema")
	own, ok := o["schema"].(map[string]any)
	if !ok && o["schema"] != nil {
		p.errorf(path, "must be an object")
		return a
	}
	if own != nil {
		raw, err := jsonvalue.Encode(own)
		if err != nil {
			p.errorf(path, "cannot be encoded as JSON")
			return a
		}
		a.Schema = raw
	}
	if !p.uncompiled {
		p.checkSchema(path, own, a)
	}
	return a
}

// checkSchema compiles the schema of a version to find its errors, and discards the result.
func (p *parser) checkSchema(path string, own map[string]any, a *APIVersion) {
	merged, errs := withCommon(own, sharedCommon(), p.builtin)
	for _, name := range slices.Sorted(maps.Keys(errs)) {
		p.errorf(join(join(path, "properties"), name), "%s", errs[name])
	}
	compiled, err := schema.CompileValue(merged)
	if err == nil {
		for _, name := range slices.Sorted(maps.Keys(sharedCommon())) {
			if compiled.Sensitive(name) && errs[name] == "" {
				p.errorf(path, "property %s would be sensitive through its own declaration or a branch's additionalProperties, "+
					"but it is common to all types and Radial needs its value", name)
			}
		}
		a.enumError = compiled.CheckEnums()
		return
	}
	e := core.AsError(err)
	if len(e.Details) == 0 {
		p.errorf(path, "%s", e.Message)
	}
	for _, d := range e.Details {
		target := path
		if d.Target != "" {
			target += "." + strings.TrimPrefix(d.Target, ".")
		}
		p.errorf(target, "%s", d.Message)
	}
}

func (p *parser) capabilities(path string, v any) []string {
	if v == nil {
		return nil
	}
	list, ok := v.([]any)
	if !ok {
		p.errorf(path, "must be a list")
		return nil
	}
	out := []string{}
	for i, e := range list {
		c, _ := e.(string)
		switch {
		case slices.Contains(out, c):
			p.errorf(index(path, i), "%q is listed twice", c)
		case slices.Contains(capabilities, c):
			out = append(out, c)
		case !strings.EqualFold(c, capabilityRecipes):
			p.errorf(index(path, i), "unknown capability %q: %s", c, capabilityAdvice(c))
		}
	}
	return out
}

// capabilityAdvice says what to do about an unknown capability. The known ones turn recipes off, so it suggests one only for a misspelling.
func capabilityAdvice(unknown string) string {
	if similar := core.Nearest(unknown, capabilities); len(similar) > 0 {
		return fmt.Sprintf("did you mean %s?", strings.Join(similar, " or "))
	}
	return fmt.Sprintf("a type with a recipe needs none, and a type without one takes %s", strings.Join(capabilities, " or "))
}
