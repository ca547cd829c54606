package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
	"github.com/radial-project/radial/internal/engine/bicep/types"
	"github.com/radial-project/radial/internal/engine/template"
)

// Kind says what a symbol names.
type Kind uint8

// The kinds of symbol. An imported name has the kind of its Origin.
const (
	// KindInvalid is an import that failed.
	KindInvalid Kind = iota
	KindParam
	KindVariable
	KindType
	KindFunction
	KindResource
	KindModule
	KindOutput
	KindMetadata
	KindAssert
	KindTest
	// KindLocal is a variable of a loop or lambda, or a parameter of a function. Decl.Parent() says which.
	KindLocal
	// KindNamespace is sys, az or an extension.
	KindNamespace
	// KindWildcard is the name of `import * as name`.
	KindWildcard
	// KindThis is `this` in the body of a resource, which is its Parent.
	KindThis
	KindParamAssignment
	KindExtensionConfig
	// KindBase is `base` in a parameters file that extends another.
	KindBase
)

func (k Kind) String() string {
	return [...]string{
		"import", "parameter", "variable", "type", "function", "resource", "module", "output", "metadata", "assertion",
		"test", "local variable", "namespace", "namespace", "namespace", "parameter", "extension configuration", "base",
	}[k]
}

// Symbol is something that has a name. Fields that do not apply to its kind are zero.
type Symbol struct {
	Kind Kind
	// Name is empty if the parser has reported it as missing.
	Name     string
	NameSpan diag.Span
	// Model is the file that has the symbol, and Index the symbol's position in Model.Symbols.
	Model *Model
	Index int
	// Decl is a syntax.Decl, *syntax.Local, *syntax.ImportItem or *syntax.ImportWildcard. It is nil for implicit
	// namespaces, this, base and the symbols of an ARM template.
	Decl syntax.Node
	// JSON is the declaration of a symbol of an ARM template.
	JSON any
	// Value is what follows the equals sign, the body of a function or the configuration of an extension, or nil.
	Value syntax.Expr
	// Type is the type of the value, the type that an alias names, or the *types.LambdaType of a function.
	Type types.Type
	// References are the distinct symbols that the declaration uses, without locals. Those that a nested resource
	// uses belong to that resource. Used reports whether anything refers to this symbol.
	References []*Symbol
	Used       bool
	// Cyclic marks a declaration that depends on itself, or on too long a chain. Its type is types.Error.
	Cyclic bool
	// CyclicType is the type that a cyclic declaration would have without the cycle, or nil.
	CyclicType types.Type
	// HasDefault marks a parameter with a default value, and Exported a declaration with @export().
	HasDefault, Exported bool

	// Origin is the declaration in another file that an imported name denotes.
	Origin *Symbol
	// Target is the file of a module, test, wildcard import or base. It is nil if the file could not be loaded.
	Target *Model

	// Body, Loop and Condition are the parts of a resource or module. Each is nil if it is absent.
	Body      *syntax.Object
	Loop      *syntax.For
	Condition *syntax.If
	Existing  bool
	// Parent is the enclosing resource if Nested is set, and otherwise the resource or parameter that the property
	// "parent" names. ParentIndex is the index in `parent: name[index]`.
	Parent      *Symbol
	ParentIndex syntax.Expr
	Nested      bool

	// Builtin is "sys" or "az" for those namespaces, whatever their alias.
	Builtin string
	// Extension has the types of a namespace. It is nil for sys, for az without types, and if loading failed.
	Extension *typeindex.Extension

	// properties caches the results of Property for a long body.
	properties map[string]syntax.Expr
	// children holds the nested resources of a resource.
	children map[string]*Symbol
	// aliased is the value of a variable or, if that only names another variable, the value at the end of the chain.
	aliased           syntax.Expr
	uses              []use
	checking, tooDeep bool
}

// Definition returns the symbol that an imported name denotes, and any other symbol unchanged.
func (s *Symbol) Definition() *Symbol {
	if s.Origin != nil {
		return s.Origin
	}
	return s
}

// Required reports whether a parameter must be given a value.
func (s *Symbol) Required() bool {
	if param, ok := s.Decl.(*syntax.ParamDecl); ok {
		if _, optional := param.Type.(*syntax.NullableType); optional {
			return false
		}
	}
	return !s.HasDefault && !types.IsNullable(s.Type) && !template.Field[bool](s.JSON, "nullable")
}

// QualifiedName returns the name with those of the enclosing resources, such as "account::container".
func (s *Symbol) QualifiedName() string {
	if s.Nested {
		return s.Parent.QualifiedName() + "::" + s.Name
	}
	return s.Name
}

// Property returns the value of a property in the body of a resource or module, or nil.
func (s *Symbol) Property(name string) syntax.Expr {
	value, known := s.properties[name]
	if known || s.Body == nil {
		return value
	}
	if property := s.Body.Property(name); property != nil {
		value = property.Value
	}
	const maxScannedItems = 32
	if len(s.Body.Items) > maxScannedItems {
		store(&s.properties, name, value)
	}
	return value
}

// ResourceType returns the type of a resource, of each resource of a loop, or of a resource parameter, or nil.
func (s *Symbol) ResourceType() *types.ResourceType {
	t := s.Type
	if s.Loop != nil {
		t = types.Item(t)
	}
	resource, _ := t.(*types.ResourceType)
	return resource
}
