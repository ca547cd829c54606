package manifest

import (
	"cmp"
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
	// RulesInactive is that of [Facts].
	RulesInactive  bool
	FormerDefaults schema.FormerDefaults
}

// Has reports whether the type has a capability.
func (v *TypeVersion) Has(capability string) bool { return slices.Contains(v.Capabilities, capability) }

// Inert reports whether resources of the type are stored and run no recipe.
func (v *TypeVersion) Inert() bool { return v.Has(capabilityManual) || v.Synchronous() }

// Synchronous reports whether writes of the type complete without an operation.
func (v *TypeVersion) Synchronous() bool { return v.Has(capabilitySynchronous) }

// Registry holds the resource types of a process. Readers never wait for writers: each call uses the latest immutable
// snapshot.
//
// A registered type shadows the built-in type with the same name until it is removed.
type Registry struct {
	mu       sync.Mutex            // serializes writers
	builtin  map[string]*namespace // keyed by lowercase name
	snapshot atomic.Pointer[snapshot]
	compiled compiledTypes
}

type snapshot struct {
	namespaces map[string]*namespace      // keyed by lowercase name
	aliases    map[string]*registeredType // keyed by lowercase alias
	names      func() []string            // canonical names, sorted
}

// namespace holds the built-in and registered types of one namespace.
type namespace struct {
	manifest *Manifest
	types    map[string]*registeredType // keyed by lowercase "Namespace/type"
}

// newNamespace indexes the types of m. Those that are unchanged since previous, which may be nil, stay compiled.
func newNamespace(m *Manifest, previous *namespace) *namespace {
	n := &namespace{manifest: m, types: make(map[string]*registeredType, len(m.Types))}
	for short, t := range m.Types {
		name := m.Namespace + "/" + short
		key := strings.ToLower(name)
		if old := previous.find(key); old != nil && old.Type == t && old.name == name {
			n.types[key] = old
		} else {
			n.types[key] = &registeredType{Type: t, name: name}
		}
	}
	return n
}

// find returns the type with a lowercase name. n may be nil.
func (n *namespace) find(key string) *registeredType {
	if n == nil {
		return nil
	}
	return n.types[key]
}

// NewRegistry returns a registry of the built-in manifests, which must have different namespaces.
func NewRegistry(builtin ...*Manifest) *Registry {
	r := &Registry{builtin: map[string]*namespace{}}
	for _, m := range builtin {
		r.builtin[strings.ToLower(m.Namespace)] = newNamespace(m, nil)
	}
	r.publish(r.builtin)
	return r
}

// Set registers manifests, replacing any earlier ones with the same namespaces.
func (r *Registry) Set(manifests ...*Manifest) {
	r.mu.Lock()
	defer r.mu.Unlock()
	namespaces := maps.Clone(r.snapshot.Load().namespaces)
	for _, m := range manifests {
		key := strings.ToLower(m.Namespace)
		if builtin := r.builtin[key]; builtin != nil {
			m = shadow(builtin.manifest, m)
		}
		namespaces[key] = newNamespace(m, namespaces[key])
	}
	r.publish(namespaces)
}

// Remove unregisters a manifest, which restores any built-in types that it shadowed.
func (r *Registry) Remove(namespace string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	namespaces := maps.Clone(r.snapshot.Load().namespaces)
	delete(namespaces, strings.ToLower(namespace))
	if builtin := r.builtin[strings.ToLower(namespace)]; builtin != nil {
		namespaces[strings.ToLower(namespace)] = builtin
	}
	r.publish(namespaces)
}

// shadow returns m with the types of builtin that it does not replace. A replacement inherits the aliases.
func shadow(builtin, m *Manifest) *Manifest {
	merged := *m
	merged.Types = maps.Clone(builtin.Types)
	spelling := lowerNames(builtin.Types)
	for name, t := range m.Types {
		delete(merged.Types, spelling[strings.ToLower(name)])
		if old := builtin.Types[name]; old != nil && len(old.Aliases) > 0 {
			aliased := *t
			aliased.Aliases = old.Aliases
			t = &aliased
		}
		merged.Types[name] = t
	}
	return &merged
}

// publish replaces the snapshot.
func (r *Registry) publish(namespaces map[string]*namespace) {
	s := &snapshot{namespaces: namespaces, aliases: map[string]*registeredType{}}
	for key, builtin := range r.builtin {
		for name := range builtin.types { // Only these names can have aliases.
			t := namespaces[key].types[name]
			for _, alias := range t.Aliases {
				s.aliases[strings.ToLower(alias)] = t
			}
		}
	}
	s.names = sync.OnceValue(func() (names []string) {
		for _, n := range namespaces {
			for _, t := range n.types {
				names = append(names, t.name)
			}
		}
		slices.Sort(names)
		return names
	})
	r.snapshot.Store(s)
}

// find looks up a type by name or alias, ignoring case. A registered type takes precedence over an alias.
func (s *snapshot) find(resourceType string) *registeredType {
	key := strings.ToLower(resourceType)
	namespace, _, _ := strings.Cut(key, "/")
	return cmp.Or(s.namespaces[namespace].find(key), s.aliases[key])
}

// namesAndAliases returns every name that a type has, sorted.
func (s *snapshot) namesAndAliases() []string {
	all := slices.Clone(s.names())
	for _, t := range s.aliases {
		all = append(all, t.Aliases...)
	}
	slices.Sort(all)
	return slices.Compact(all)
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

// CanonicalID returns an id with the canonical name of its type. The id of an unknown type is unchanged.
func (r *Registry) CanonicalID(id core.ID) core.ID {
	if t, ok := r.Canonical(id.Type()); ok {
		return id.WithType(t)
	}
	return id
}

// Lookup returns one version of a type, with its compiled schemas. An InvalidResourceType error suggests similar types,
// and an InvalidApiVersionParameter error lists the supported versions.
func (r *Registry) Lookup(resourceType, apiVersion string) (*TypeVersion, error) {
	s := r.snapshot.Load()
	t := s.find(resourceType)
	if t == nil {
		hint := "register it with radial resource-type create -f FILE, or see radial resource-type list"
		if similar := NearestTypes(resourceType, s.namesAndAliases()); len(similar) > 0 {
			hint = "did you mean " + strings.Join(similar, " or ") + "?"
		}
		return nil, core.Errorf(core.CodeInvalidResourceType, "resource type %q is not registered: %s", resourceType, hint).
			WithTarget(resourceType)
	}
	versions, err := r.compiled.versions(t)
	if err != nil {
		return nil, err
	}
	v := versions[strings.ToLower(apiVersion)]
	if v == nil {
		return nil, core.Errorf(core.CodeInvalidAPIVersion, "API version '%s' for type '%s' is not supported. "+
			"The supported api-versions are '%s'.", apiVersion, t.name,
			strings.Join(slices.Sorted(maps.Keys(t.APIVersions)), ", ")).WithTarget(t.name)
	}
	return v, nil
}

// Default returns the default version of a type.
func (r *Registry) Default(resourceType string) (*TypeVersion, error) {
	if t := r.snapshot.Load().find(resourceType); t != nil {
		return r.Lookup(t.name, t.Default())
	}
	return r.Lookup(resourceType, "")
}

// DefaultVersion returns the name of a type's default version, or "" if the type has none or does not exist. It compiles no schema.
func (r *Registry) DefaultVersion(resourceType string) string {
	if t := r.snapshot.Load().find(resourceType); t != nil {
		return t.Default()
	}
	return ""
}

// Provisioned reports whether a type exists and its default version is not inert. It compiles no schema.
func (r *Registry) Provisioned(resourceType string) bool {
	t := r.snapshot.Load().find(resourceType)
	return t != nil && t.APIVersions[t.Default()] != nil && !t.version(t.Default()).Inert()
}

// Types returns the sorted names of all registered types, excluding aliases.
func (r *Registry) Types() []string { return slices.Clone(r.snapshot.Load().names()) }

// Aliases maps each alias, with its original casing, to the canonical type name.
func (r *Registry) Aliases() map[string]string {
	out := map[string]string{}
	for _, t := range r.snapshot.Load().aliases {
		for _, alias := range t.Aliases {
			out[alias] = t.name
		}
	}
	return out
}

// Manifests returns all manifests sorted by namespace, with registered types shadowing built-in ones. The
// caller must not modify them.
func (r *Registry) Manifests() (sorted []*Manifest) {
	namespaces := r.snapshot.Load().namespaces
	for _, key := range slices.Sorted(maps.Keys(namespaces)) {
		sorted = append(sorted, namespaces[key].manifest)
	}
	return sorted
}

// Manifest returns the manifest of a namespace, ignoring case.
func (r *Registry) Manifest(namespace string) (*Manifest, bool) {
	if n := r.snapshot.Load().namespaces[strings.ToLower(namespace)]; n != nil {
		return n.manifest, true
	}
	return nil, false
}

// Builtin reports whether a type is built in.
func (r *Registry) Builtin(resourceType string) bool {
	key := strings.ToLower(resourceType)
	namespace, _, _ := strings.Cut(key, "/")
	return r.builtin[namespace].find(key) != nil
}

// ReplacesBuiltin reports whether a registered type hides a built-in type, or an alias of one.
func (r *Registry) ReplacesBuiltin(resourceType string) bool {
	key := strings.ToLower(resourceType)
	namespace, _, _ := strings.Cut(key, "/")
	s := r.snapshot.Load()
	current := s.namespaces[namespace].find(key)
	if current == nil {
		return false
	}

	if builtin := r.builtin[namespace].find(key); builtin != nil {
		return builtin.Type != current.Type
	}
	return s.aliases[key] != nil
}
