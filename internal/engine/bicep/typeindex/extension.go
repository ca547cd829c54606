// Package typeindex provides the resource types of Bicep extensions. It reads and writes the format in which they are
// published, and derives them from the schemas of registered types and from Go types. A type is built on first use.
package typeindex

import (
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Source finds resource types by a name of the form "type@version".
type Source interface {
	// Resource ignores case, and returns nil for an unknown name.
	Resource(name string) (*types.ResourceType, error)
	// Names lists all types.
	Names() []string
}

// Extension is the type information of one extension. It is safe for concurrent use. A nil Extension has no types.
type Extension struct {
	// Name and Version identify the extension in a template.
	Name, Version string
	// Singleton extensions may be declared only once in a file.
	Singleton bool
	// Registered is set if the types are those of a control plane. Another extension that has the same type is then a
	// copy of it, and takes precedence.
	Registered bool

	source   Source
	config   types.Type
	fallback *types.ResourceType
	lookups  sync.Map // lookup by lowercase name
}

type lookup struct {
	resource *types.ResourceType
	err      error
}

// New returns an extension that takes no configuration.
func New(name, version string, source Source) *Extension {
	return &Extension{Name: name, Version: version, source: source}
}

// Config returns the type of the extension's configuration, or nil if it takes none.
func (e *Extension) Config() types.Type {
	if e == nil {
		return nil
	}
	return e.config
}

// ConfigRequired reports whether the configuration has a required property.
func (e *Extension) ConfigRequired() bool {
	object, ok := e.Config().(*types.ObjectType)
	if !ok {
		return e.Config() != nil
	}
	return slices.ContainsFunc(object.Properties, func(p types.Property) bool {
		return p.Flags&types.Required != 0 && !types.IsNullable(p.Type.Resolve())
	})
}

// Resource returns the type with a name such as "apps/Deployment@v1", ignoring case. It returns nil if the type is
// unknown or cannot be read. The result is shared and must not be changed.
func (e *Extension) Resource(name string) *types.ResourceType { return e.lookup(name).resource }

// Err returns the reason why a type cannot be read, or nil if it can be read or is unknown.
func (e *Extension) Err(name string) error { return e.lookup(name).err }

func (e *Extension) lookup(name string) lookup {
	if e == nil || e.source == nil {
		return lookup{}
	}
	key := strings.ToLower(name)
	found, ok := e.lookups.Load(key)
	if !ok {
		resource, err := e.source.Resource(name)
		if resource == nil && err == nil {
			return lookup{} // Caching unknown names would let input grow a long-lived extension without limit.
		}
		found, _ = e.lookups.LoadOrStore(key, lookup{resource, err})
	}
	return found.(lookup)
}

// Fallback returns the type whose body applies to unknown types, or nil if the extension accepts only known ones.
func (e *Extension) Fallback() *types.ResourceType {
	if e == nil {
		return nil
	}
	return e.fallback
}

// ResourceNames returns the sorted names of all types. It may be slow, and is meant for suggestions.
func (e *Extension) ResourceNames() []string {
	if e == nil || e.source == nil {
		return nil
	}
	return slices.Compact(slices.Sorted(slices.Values(e.source.Names())))
}

// newResource returns a type that can be deployed at every scope.
func newResource(name string, body types.Ref) *types.ResourceType {
	name, version, _ := strings.Cut(name, "@")
	return &types.ResourceType{Name: name, Version: version, Body: body, Scopes: types.ScopeAll | types.ScopeLocal}
}

// identifier is the flags of a property that is part of a resource's identity.
const identifier = types.Identifier | types.LoopVariant

// property returns a property that accepts null if it is optional.
func property(name string, t types.Ref, flags types.PropertyFlags) types.Property {
	if flags&(types.Required|types.ReadOnly) == 0 {
		flags |= types.AllowNull
	}
	return types.Property{Name: name, Type: t, Flags: flags}
}

// lazyType is a reference that builds its type on first use.
type lazyType struct {
	once  sync.Once
	build func() types.Type
	built types.Type
}

func lazy(build func() types.Type) types.Ref { return &lazyType{build: build} }

// Resolve implements [types.Ref].
func (l *lazyType) Resolve() types.Type {
	l.once.Do(func() { l.built = l.build() })
	return l.built
}

// enum returns the union of string literals.
func enum(values ...string) types.Type {
	members := make([]types.Type, len(values))
	for i, value := range values {
		members[i] = types.StringLiteral(value)
	}
	return types.Union(members...)
}

// bounds returns the range between two optional limits.
func bounds(low, high *int64) (r types.Range) {
	if low != nil {
		r.Min, r.HasMin = *low, true
	}
	if high != nil {
		r.Max, r.HasMax = *high, true
	}
	return r
}
