package types

import (
	"sync"
	"sync/atomic"
)

// PropertyFlags say how a property may be used.
type PropertyFlags uint16

// The flags of properties.
const (
	// Required properties must be given unless their type is nullable.
	Required PropertyFlags = 1 << iota
	ReadOnly
	WriteOnly
	// DeployTimeConstant properties take only values that are known when the deployment starts.
	DeployTimeConstant
	// ReadableAtDeployTime properties can be read when the deployment starts.
	ReadableAtDeployTime
	// Identifier properties are part of the identity of a resource.
	Identifier
	// LoopVariant properties are expected to differ between the iterations of a loop.
	LoopVariant
	// System properties belong to the language and not to a type index, so their faults are always errors.
	System
	// Fallback properties are not declared by the type. They are accepted with a warning.
	Fallback
	// AllowNull properties accept null although their type does not.
	AllowNull
	// DisallowAny properties refuse values of type any.
	DisallowAny
	// KeepsValue properties have the type of the value that a declaration gives them, although they are optional.
	KeepsValue
)

// Property is a named member of an object type.
type Property struct {
	Name  string
	Type  Ref
	Flags PropertyFlags
	// Source is what declares the property, for editors. It may be nil.
	Source Source
}

// Source is the declaration of a property.
type Source interface {
	// Description returns the text that explains the property to users, or "".
	Description() string
}

// Text is a Source of which only the description is known.
type Text string

// Description returns the text.
func (t Text) Description() string { return string(t) }

// Described returns the property with a description, which may be empty.
func (p Property) Described(description string) Property {
	if description != "" {
		p.Source = Text(description)
	}
	return p
}

// Method is a function of a resource, such as listSecrets. Input is nil if it takes none.
type Method struct {
	Name          string
	Input, Output Ref
}

// ObjectType is an object with named properties. Copy it with Clone.
type ObjectType struct {
	// Name is shown in diagnostics. Without one, the properties are shown.
	Name       string
	Properties []Property
	// Additional is the type of all other properties. If it is nil, there are none.
	Additional      Ref
	AdditionalFlags PropertyFlags
	Flags           Flags
	// Scope is set on the results of functions such as resourceGroup().
	Scope ScopeKinds
	// Origin is the syntax node of the call that made a scope.
	Origin  any
	Methods []Method

	index atomic.Pointer[map[string]int]
}

// maxScanned is the number of properties or members above which a lookup uses a map.
const maxScanned = 24

// Property returns the property with exactly this name, or nil.
func (t *ObjectType) Property(name string) *Property {
	if i := t.Position(name); i >= 0 {
		return &t.Properties[i]
	}
	return nil
}

// Position returns the index in Properties of the property with exactly this name, or -1.
func (t *ObjectType) Position(name string) int {
	if len(t.Properties) <= maxScanned {
		for i := range t.Properties {
			if t.Properties[i].Name == name {
				return i
			}
		}
		return -1
	}
	index := t.index.Load()
	if index == nil {
		positions := make(map[string]int, len(t.Properties))
		for i := range t.Properties {
			positions[t.Properties[i].Name] = i
		}
		index = &positions
		t.index.Store(index)
	}
	if i, ok := (*index)[name]; ok {
		return i
	}
	return -1
}

// Names returns the names of the properties that have none of the excluded flags.
func (t *ObjectType) Names(excluded PropertyFlags) []string {
	var names []string
	for _, p := range t.Properties {
		if p.Flags&excluded == 0 {
			names = append(names, p.Name)
		}
	}
	return names
}

// IsOpen reports whether the type declares that it has properties beyond the named ones.
func (t *ObjectType) IsOpen() bool { return t.Additional != nil && t.AdditionalFlags&Fallback == 0 }

// Clone returns a copy that shares the slice of properties.
func (t *ObjectType) Clone() *ObjectType {
	return &ObjectType{
		Name: t.Name, Properties: t.Properties, Additional: t.Additional, AdditionalFlags: t.AdditionalFlags,
		Flags: t.Flags, Scope: t.Scope, Origin: t.Origin, Methods: t.Methods,
	}
}

// Variant is one member of a discriminated type. Type is an *ObjectType that has all its properties, including the
// common ones and the discriminator.
type Variant struct {
	Value string
	Type  Ref
}

// DiscriminatedType is a union of objects in which the string property Key selects the member.
type DiscriminatedType struct {
	Name     string
	Key      string
	Variants []Variant
	Flags    Flags
}

// Variant returns the member that the value of the discriminator selects, or nil.
func (t *DiscriminatedType) Variant(value string) *ObjectType {
	for _, v := range t.Variants {
		if v.Value == value {
			object, _ := v.Type.Resolve().(*ObjectType)
			return object
		}
	}
	return nil
}

// KeyType returns the union of the values of the discriminator.
func (t *DiscriminatedType) KeyType() Type {
	values := make([]Type, len(t.Variants))
	for i, v := range t.Variants {
		values[i] = StringLiteral(v.Value)
	}
	return Union(values...)
}

// WithoutPropertyFlags returns a view of t in which no property, at any depth, has the given flags.
func WithoutPropertyFlags(t Type, flags PropertyFlags) Type {
	return (&flagFilter{flags: flags}).apply(t)
}

// flagFilter copies each type once and on first use, so the copy of a recursive type is recursive too.
type flagFilter struct {
	flags  PropertyFlags
	copies sync.Map
}

func (f *flagFilter) deferred(ref Ref) Ref {
	if ref == nil || ref == Any {
		return ref
	}
	return RefFunc(func() Type { return f.apply(ref.Resolve()) })
}

func (f *flagFilter) apply(t Type) Type {
	result, ok := f.copies.Load(t)
	if !ok {
		result, _ = f.copies.LoadOrStore(t, f.copy(t))
	}
	return result.(Type)
}

func (f *flagFilter) copy(t Type) Type {
	switch t := t.(type) {
	case *ArrayType:
		return &ArrayType{Item: f.deferred(t.Item), Length: t.Length, Flags: t.Flags}
	case *ObjectType:
		object := t.Clone()
		object.Properties, object.Additional = nil, f.deferred(t.Additional)
		for _, p := range t.Properties {
			object.Properties = append(object.Properties, Property{p.Name, f.deferred(p.Type), p.Flags &^ f.flags, p.Source})
		}
		return object
	case *DiscriminatedType:
		union := &DiscriminatedType{Name: t.Name, Key: t.Key, Flags: t.Flags}
		for _, variant := range t.Variants {
			union.Variants = append(union.Variants, Variant{variant.Value, f.deferred(variant.Type)})
		}
		return union
	}
	return t
}
