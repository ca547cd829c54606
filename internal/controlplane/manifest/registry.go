package manifest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
)

// TypeVersion is one version of a registered type.
type TypeVersion struct {
	// Type is the canonical name, "Namespace/type", with the casing that it was registered with.
	Type       string
	APIVersion string
	Schema     *schema.Schema
	// Capabilities lists the version's capabilities, or the type's if the version does not override them.
	Capabilities []string
	// AllSchemas are the schemas of all API versions of the type.
	AllSchemas []*schema.Schema
}

// Has reports whether the type has a capability.
func (v *TypeVersion) Has(capability string) bool { return slices.Contains(v.Capabilities, capability) }

// Inert reports whether resources of the type are stored and run no recipe.
func (v *TypeVersion) Inert() bool { return v.Has(capabilityManual) || v.Synchronous() }

// Synchronous reports whether writes of the type complete without an operation.
func (v *TypeVersion) Synchronous() bool { return v.Has(capabilitySynchronous) }

// Registry holds the resource types of a process. Readers never block: each call uses the latest immutable
// snapshot.
//
// A registered type shadows the built-in type with the same name until it is removed.
type Registry struct {
	mu       sync.Mutex // serializes writers
	builtin  []*Manifest
	added    map[string]*Manifest // keyed by lowercase namespace
	snapshot atomic.Pointer[snapshot]
}

type snapshot struct {
	manifests []*Manifest                // merged and sorted by namespace
	types     map[string]*registeredType // keyed by lowercase name
	aliases   map[string]string          // lowercase alias to canonical name
	names     []string                   // canonical names, sorted
	all       []string                   // names and aliases, sorted
}

type registeredType struct {
	name           string
	versions       map[string]*TypeVersion // keyed by lowercase version
	versionNames   []string
	defaultVersion string
}

// NewRegistry returns a registry of the built-in manifests.
func NewRegistry(builtin ...*Manifest) *Registry {
	r := &Registry{builtin: builtin, added: map[string]*Manifest{}}
	r.publish()
	return r
}

// Set registers a manifest from [Parse], replacing any earlier one with the same namespace.
func (r *Registry) Set(m *Manifest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.added[strings.ToLower(m.Namespace)] = m
	r.publish()
}

// Remove unregisters a manifest, which restores any built-in types that it shadowed.
func (r *Registry) Remove(namespace string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.added, strings.ToLower(namespace))
	r.publish()
}

// publish rebuilds the snapshot from the built-in and registered manifests.
func (r *Registry) publish() {
	merged := map[string]*Manifest{}
	layer := func(m *Manifest) {
		key := strings.ToLower(m.Namespace)
		base := merged[key]
		if base == nil {
			merged[key] = m
			return
		}
		c := *m
		c.Types = maps.Clone(base.Types)
		for name, t := range m.Types {
			maps.DeleteFunc(c.Types, func(n string, _ *Type) bool { return strings.EqualFold(n, name) })
			if old := base.Types[name]; old != nil && len(t.Aliases) == 0 && len(old.Aliases) > 0 {
				t2 := *t
				t2.Aliases = old.Aliases
				t = &t2
			}
			c.Types[name] = t
		}
		merged[key] = &c
	}
	for _, m := range r.builtin {
		layer(m)
	}
	for _, k := range sortedKeys(r.added) {
		layer(r.added[k])
	}
	s := &snapshot{types: map[string]*registeredType{}, aliases: map[string]string{}}
	for _, k := range sortedKeys(merged) {
		m := merged[k]
		s.manifests = append(s.manifests, m)
		for _, name := range sortedKeys(m.Types) {
			s.add(m.Namespace+"/"+name, m.Types[name])
		}
	}
	for alias := range s.aliases {
		if s.types[alias] != nil { // A registered type takes precedence over an alias with the same name.
			delete(s.aliases, alias)
		}
	}
	slices.Sort(s.names)
	slices.Sort(s.all)
	r.snapshot.Store(s)
}

func (s *snapshot) add(name string, t *Type) {
	reg := &registeredType{
		name: name, versions: map[string]*TypeVersion{}, versionNames: sortedKeys(t.APIVersions), defaultVersion: t.Default(),
	}
	var all []*schema.Schema
	for _, a := range t.APIVersions {
		all = append(all, a.compiled)
	}
	for v, a := range t.APIVersions {
		c := a.Capabilities
		if c == nil {
			c = t.Capabilities
		}
		reg.versions[strings.ToLower(v)] = &TypeVersion{Type: name, APIVersion: v, Schema: a.compiled, Capabilities: c, AllSchemas: all}
	}
	s.types[strings.ToLower(name)] = reg
	s.names = append(s.names, name)
	s.all = append(s.all, name)
	for _, a := range t.Aliases {
		s.aliases[strings.ToLower(a)] = name
		s.all = append(s.all, a)
	}
}

// find looks up a type by name or alias, ignoring case.
func (s *snapshot) find(resourceType string) *registeredType {
	key := strings.ToLower(resourceType)
	if canonical, ok := s.aliases[key]; ok {
		key = strings.ToLower(canonical)
	}
	return s.types[key]
}

// Canonical returns the registered name for a type name or alias, ignoring case. It reports whether the type
// exists.
func (r *Registry) Canonical(resourceType string) (string, bool) {
	t := r.snapshot.Load().find(resourceType)
	if t == nil {
		return "", false
	}
	return t.name, true
}

// Lookup returns one version of a type. An InvalidResourceType error suggests similar types, and an
// InvalidApiVersionParameter error lists the supported versions.
func (r *Registry) Lookup(resourceType, apiVersion string) (*TypeVersion, error) {
	s := r.snapshot.Load()
	t := s.find(resourceType)
	if t == nil {
		hint := "register it with radial resource-type create, or see radial resource-type list"
		if similar := NearestTypes(resourceType, s.all); len(similar) > 0 {
			hint = "did you mean " + strings.Join(similar, " or ") + "?"
		}
		return nil, core.Errorf(core.CodeInvalidResourceType, "resource type %q is not registered: %s", resourceType, hint).
			WithTarget(resourceType)
	}
	v := t.versions[strings.ToLower(apiVersion)]
	if v == nil {
		return nil, core.Errorf(core.CodeInvalidAPIVersion, "API version '%s' for type '%s' is not supported. "+
			"The supported api-versions are '%s'.", apiVersion, t.name, strings.Join(t.versionNames, ", ")).WithTarget(t.name)
	}
	return v, nil
}

// Default returns the default version of a type.
func (r *Registry) Default(resourceType string) (*TypeVersion, error) {
	if t := r.snapshot.Load().find(resourceType); t != nil {
		return r.Lookup(t.name, t.defaultVersion)
	}
	return r.Lookup(resourceType, "")
}

// Types returns the sorted names of all registered types, excluding aliases.
func (r *Registry) Types() []string { return slices.Clone(r.snapshot.Load().names) }

// Aliases maps each alias, with its original casing, to the canonical type name.
func (r *Registry) Aliases() map[string]string {
	out := map[string]string{}
	for _, m := range r.snapshot.Load().manifests {
		for name, t := range m.Types {
			for _, a := range t.Aliases {
				out[a] = m.Namespace + "/" + name
			}
		}
	}
	return out
}

// Manifests returns all manifests sorted by namespace, with registered types shadowing built-in ones. The
// caller must not modify them.
func (r *Registry) Manifests() []*Manifest { return slices.Clone(r.snapshot.Load().manifests) }

// Manifest returns the manifest of a namespace, ignoring case.
func (r *Registry) Manifest(namespace string) (*Manifest, bool) {
	s := r.snapshot.Load()
	i, ok := slices.BinarySearchFunc(s.manifests, strings.ToLower(namespace), func(m *Manifest, n string) int {
		return cmp.Compare(strings.ToLower(m.Namespace), n)
	})
	if !ok {
		return nil, false
	}
	return s.manifests[i], true
}

// Builtin reports whether a type is built in.
func (r *Registry) Builtin(resourceType string) bool {
	for _, m := range r.builtin {
		for name := range m.Types {
			if strings.EqualFold(fmt.Sprintf("%s/%s", m.Namespace, name), resourceType) {
				return true
			}
		}
	}
	return false
}
