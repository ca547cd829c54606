// Package manifest parses the manifests that register resource types. A manifest declares a namespace, its
// types, their API versions and their schemas. The built-in types are manifests too, embedded in this package,
// so generic code does not need to know any type by name.
//
// [Parse] validates the entire manifest and returns either a fully usable result or every error with its path.
// A [Registry] holds all manifests of a process and serves lookups.
package manifest

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/lazyregexp"
	"github.com/radial-project/radial/internal/core/schema"
)

// Manifest is a validated manifest returned by [Parse]. It must not be modified. Its JSON encoding is itself a
// valid manifest.
type Manifest struct {
	Namespace   string            `json:"namespace"`
	Description string            `json:"description,omitempty"`
	Location    map[string]string `json:"location,omitempty"`
	Types       map[string]*Type  `json:"types"`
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

	compiled *schema.Schema
}

// Default returns the API version for requests that specify none: the manifest's default, or else the newest
// version. A release is newer than its preview.
func (t *Type) Default() string {
	if t.DefaultAPIVersion != "" || len(t.APIVersions) == 0 {
		return t.DefaultAPIVersion
	}
	return slices.MaxFunc(sortedKeys(t.APIVersions), func(a, b string) int {
		return cmp.Or(cmp.Compare(a[:min(10, len(a))], b[:min(10, len(b))]), cmp.Compare(len(b), len(a)))
	})
}

const maxErrors = 100

var (
	namespacePattern  = lazyregexp.New(`^[A-Z][A-Za-z0-9]+\.[A-Z][A-Za-z0-9]+$`)
	typePattern       = lazyregexp.New(`^[a-z][A-Za-z0-9]+$`)
	apiVersionPattern = lazyregexp.New(`^\d{4}-\d{2}-\d{2}(-preview)?$`)
)

// maxName is the maximum length of a namespace or type name in bytes.
const maxName = 63

// Parse reads a manifest from YAML or JSON. The error is a [core.Error] with one detail per problem, whose
// Target is the problem's path in the manifest.
func Parse(data []byte) (*Manifest, error) { return parse(data, false) }

func parse(data []byte, builtin bool) (*Manifest, error) {
	doc, errs := decode(data)
	p := &parser{builtin: builtin, errorList: errorList{errs: errs}}
	if len(errs) > 0 && doc == nil {
		return nil, p.err("")
	}
	m := p.manifest(doc)
	if len(p.errs) > 0 {
		return nil, p.err(m.Namespace)
	}
	return m, nil
}

type parser struct {
	errorList
	builtin bool
	// uncompiled skips the compilation of schemas, for callers that only read them.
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

// object returns v as an object and refuses keys that are not among known.
func (p *parser) object(path string, v any, known ...string) map[string]any {
	m, ok := v.(map[string]any)
	if !ok {
		if v == nil {
			p.errorf(path, "must be an object, but is empty")
		} else {
			p.errorf(path, "must be an object")
		}
		return nil
	}
	for _, k := range sortedKeys(m) {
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
		loc := p.object("location", l, objectKeys(l)...)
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
	seen := map[string]string{}
	for _, name := range sortedKeys(p.object("types", types, objectKeys(types)...)) {
		path := join("types", name)
		if !typePattern().MatchString(name) || len(name) > maxName {
			p.errorf(path, "%q is not a valid type name: it must be a word in lower camel case, such as redisCaches", name)
		}
		if other, duplicate := seen[strings.ToLower(name)]; duplicate {
			p.errorf(path, "differs from %q in case only, but type names are case-insensitive", other)
		}
		seen[strings.ToLower(name)] = name
		m.Types[name] = p.resourceType(path, types.(map[string]any)[name])
	}
	return m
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
	for _, name := range sortedKeys(p.object(path, versions, objectKeys(versions)...)) {
		if !apiVersionPattern().MatchString(name) {
			p.errorf(join(path, name), "%q is not an API version: it must be a date, as in 2025-01-01 or 2025-01-01-preview", name)
		}
		t.APIVersions[name] = p.version(join(path, name), versions.(map[string]any)[name])
	}
	if d := t.DefaultAPIVersion; d != "" && t.APIVersions[d] == nil {
		p.errorf(strings.TrimSuffix(path, ".apiVersions")+".defaultApiVersion", "%q is not among the API versions of the type: %s",
			d, strings.Join(sortedKeys(t.APIVersions), ", "))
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
		raw, err := json.Marshal(own)
		if err != nil {
			p.errorf(path, "cannot be encoded as JSON")
			return a
		}
		a.Schema = raw
	}
	if p.uncompiled {
		return a
	}
	merged, errs := withCommon(own, p.builtin)
	for _, name := range sortedKeys(errs) {
		p.errorf(join(join(path, "properties"), name), "%s", errs[name])
	}
	raw, err := json.Marshal(merged)
	if err != nil {
		p.errorf(path, "cannot be encoded as JSON")
		return a
	}
	a.compiled, err = schema.Compile(raw)
	if err == nil {
		for _, name := range sortedKeys(mustDecode(commonProperties)) {
			if a.compiled.Sensitive(name) && errs[name] == "" {
				p.errorf(path, "property %s would be sensitive through its own declaration or a branch's additionalProperties, "+
					"but it is common to all types and Radial needs its value", name)
			}
		}
		return a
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
	return a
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
		default:
			similar := core.Nearest(c, capabilities)
			if len(similar) == 0 {
				similar = capabilities
			}
			p.errorf(index(path, i), "unknown capability %q: did you mean %s?", c, strings.Join(similar, " or "))
		}
	}
	return out
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

func objectKeys(v any) []string {
	m, _ := v.(map[string]any)
	return sortedKeys(m)
}
