// Package types is the type model of Bicep: primitives with their literals and bounds, arrays, objects, unions,
// resources, modules and scopes, and the relations between them. Types are pointers and never change once they are
// built, so compilations may share them.
package types

import "sync/atomic"

// Ref yields a type. Every Type is a Ref to itself. Other implementations resolve on first use, which is how
// recursive types and large type indexes are represented; they must return the same pointer each time.
type Ref interface {
	Resolve() Type
}

// Type is a Bicep type. String returns the type as diagnostics show it.
type Type interface {
	Ref
	String() string
}

// RefFunc is a Ref that calls a function, such as the result of sync.OnceValue.
type RefFunc func() Type

// Resolve calls the function.
func (f RefFunc) Resolve() Type { return f() }

// Flags change how values are checked against a type.
type Flags uint8

// The flags of types.
const (
	// WarnOnMismatch makes every mismatch a warning. Types inside the "properties" of a resource have it.
	WarnOnMismatch Flags = 1 << iota
	// WarnOnPropertyMismatch makes missing, unknown and read-only properties warnings.
	WarnOnPropertyMismatch
	// Loose lets a string, int or bool be assigned to any literal of its kind. Declared types have it.
	Loose
	// Secure marks a secret.
	Secure
)

// Basic is a type without structure. Compare it with the variables Any, Error, Null and Never.
type Basic struct{ name string }

// The types that need no arguments.
var (
	Any Type = &Basic{"any"}
	// Error is the type of an expression whose fault has been reported. It causes no further diagnostics.
	Error Type = &Basic{"error"}
	Null  Type = &Basic{"null"}
	// Never has no values. It is the empty union.
	Never Type = &Basic{"never"}

	String Type = &StringType{}
	Int    Type = &IntType{}
	Bool   Type = &BoolType{}
	True   Type = &BoolType{Literal: true, Value: true}
	False  Type = &BoolType{Literal: true}
	Array  Type = &ArrayType{Item: Any}
	Object Type = &ObjectType{Name: "object", Additional: Any}

	LooseBool    Type = &BoolType{Flags: Loose}
	SecureString Type = &StringType{Flags: Loose | Secure}
)

// Range holds the inclusive bounds of an integer or a length. The zero value has none.
type Range struct {
	Min, Max       int64
	HasMin, HasMax bool
}

// Between returns the range with both bounds.
func Between(low, high int64) Range { return Range{Min: low, Max: high, HasMin: true, HasMax: true} }

// StringType is the one string Value if Literal is set, and otherwise the strings that fit Length and Pattern.
type StringType struct {
	Literal bool
	Flags   Flags
	Value   string
	Length  Range
	Pattern string
}

// IntType is the one integer Value if Literal is set, and otherwise the integers in Range.
type IntType struct {
	Literal bool
	Flags   Flags
	Value   int64
	Range   Range
}

// BoolType is the one Value if Literal is set, and otherwise both.
type BoolType struct {
	Literal bool
	Flags   Flags
	Value   bool
}

// StringLiteral returns the type whose only value is the given string.
func StringLiteral(value string) Type { return &StringType{Literal: true, Value: value} }

// IntLiteral returns the type whose only value is the given integer.
func IntLiteral(value int64) Type { return &IntType{Literal: true, Value: value} }

// BoolLiteral returns True or False.
func BoolLiteral(value bool) Type {
	if value {
		return True
	}
	return False
}

// ArrayType is an array whose items have one type.
type ArrayType struct {
	Item   Ref
	Length Range
	Flags  Flags
}

// ArrayOf returns the type of arrays of item.
func ArrayOf(item Ref) Type { return &ArrayType{Item: item} }

// TupleType is an array with a type for each position.
type TupleType struct {
	Items []Ref
	Flags Flags

	item atomic.Pointer[Type]
}

// UnionType has the values of any of its members. Union builds it.
type UnionType struct {
	Members []Type

	flags     Flags
	index     func() map[any]bool
	collapsed atomic.Pointer[Type]
}

// LambdaType is the type of a lambda. The last Optional parameters may be left out.
type LambdaType struct {
	Params   []Type
	Optional int
	Result   Type
}

// ScopeKinds is a set of kinds of deployment scope.
type ScopeKinds uint8

// The kinds of scope.
const (
	ScopeResource ScopeKinds = 1 << iota
	ScopeModule
	ScopeTenant
	ScopeManagementGroup
	ScopeSubscription
	ScopeResourceGroup
	ScopeLocal

	// ScopeAll is every scope at which a resource can be deployed.
	ScopeAll = ScopeResource | ScopeTenant | ScopeManagementGroup | ScopeSubscription | ScopeResourceGroup
)

// ScopeType accepts a reference to a scope of the given kinds: a resource, a module or an object with a Scope.
type ScopeType struct {
	ScopeKinds ScopeKinds
	// Collections also accepts the array that a loop of resources or modules yields.
	Collections bool
}

// ResourceType is the type of a resource, or of a parameter or output that refers to one.
type ResourceType struct {
	// Name is the full type name without the version, such as "Radius.Core/applications".
	Name    string
	Version string
	// Extension is the name by which the file knows the extension of the type. It is empty for Azure.
	Extension string
	// Body is an *ObjectType or a *DiscriminatedType.
	Body Ref
	// Scopes says where the resource can be read, and ReadOnlyScopes where of those it cannot be deployed.
	Scopes, ReadOnlyScopes ScopeKinds
	// ReadOnly types can only be declared with "existing".
	ReadOnly bool
	// WriteOnly types cannot be declared with "existing".
	WriteOnly bool
	// Untyped is set when no type information was found and Body accepts anything.
	Untyped bool
}

// ModuleType is the type of a module. Scope is the target scope of its file.
type ModuleType struct {
	ScopeKinds ScopeKinds
	Body       *ObjectType
}

// Resolve returns the type itself.
func (t *Basic) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *StringType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *IntType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *BoolType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *ArrayType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *TupleType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *ObjectType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *DiscriminatedType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *UnionType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *LambdaType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *ScopeType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *ResourceType) Resolve() Type { return t }

// Resolve returns the type itself.
func (t *ModuleType) Resolve() Type { return t }
