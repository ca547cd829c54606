// Package syntax reads .bicep and .bicepparam files into syntax trees.
//
// Parsing always yields a whole tree. Where the source is wrong, a required child is a *Bad node and a required name is
// an *Ident with an empty Name; a child is nil only if its comment says that it is optional. Punctuation, comments and
// white space are kept in File.Tokens, which covers the text byte for byte, and File.TokensOf returns those of a node.
package syntax

import "github.com/radial-project/radial/internal/engine/bicep/diag"

// Node is a node of the syntax tree.
type Node interface {
	// ID is unique in the file and less than File.NodeCount, so that later stages can keep their results in slices.
	ID() int
	// Span covers the node without surrounding trivia. The span of a declaration includes its decorators.
	Span() diag.Span
	// Parent returns the enclosing node, or nil for a top-level declaration.
	Parent() Node
	header() *node
}

// Expr is a node in the position of a value.
type Expr = Node

// Type is a node in the position of a type.
type Type = Node

type node struct {
	parent         Node
	id, start, end int32
}

func (n *node) ID() int         { return int(n.id) }
func (n *node) Span() diag.Span { return diag.Span{Start: int(n.start), End: int(n.end)} }
func (n *node) Parent() Node    { return n.parent }
func (n *node) header() *node   { return n }

// Bad takes the place of something missing or unreadable, which the parser has already reported.
type Bad struct{ node }

// Ident is a name that is declared or selected. Name is empty if the parser has reported it as missing.
type Ident struct {
	node
	Name string
}

// Decorator is `@X`. In a valid file, X is a *Call.
type Decorator struct {
	node
	X Expr
}

// Decorated is embedded in the nodes that decorators can precede.
type Decorated struct{ Decorators []*Decorator }

// DecoratorList returns the decorators in source order.
func (d *Decorated) DecoratorList() []*Decorator { return d.Decorators }

// Decorable is a declaration, a *PropertyType or a *TupleItem.
type Decorable interface {
	Node
	DecoratorList() []*Decorator
}

// Decl is a declaration.
type Decl interface {
	Decorable
	// KeywordSpan returns the span of the keyword that introduces the declaration.
	KeywordSpan() diag.Span
	declHeader() *decl
}

type decl struct {
	node
	Decorated
	keyword diag.Span
}

func (d *decl) KeywordSpan() diag.Span { return d.keyword }
func (d *decl) declHeader() *decl      { return d }

// Declarations.
type (
	// TargetScopeDecl is `targetScope = Value`.
	TargetScopeDecl struct {
		decl
		Value Expr
	}
	// MetadataDecl is `metadata Name = Value`.
	MetadataDecl struct {
		decl
		Name  *Ident
		Value Expr
	}
	// ParamDecl is `param Name Type = Default`. Default is optional.
	ParamDecl struct {
		decl
		Name    *Ident
		Type    Type
		Default Expr
	}
	// TypeDecl is `type Name = Value`.
	TypeDecl struct {
		decl
		Name  *Ident
		Value Type
	}
	// VarDecl is `var Name Type = Value`. Type is optional.
	VarDecl struct {
		decl
		Name  *Ident
		Type  Type
		Value Expr
	}
	// FuncDecl is `func Name(Params) Result => Body`.
	FuncDecl struct {
		decl
		Name   *Ident
		Params []*Local
		Result Type
		Body   Expr
	}
	// ResourceDecl is `resource Name Type existing = Value`. Type is a *String, and Value an *Object, *If or *For.
	ResourceDecl struct {
		decl
		Name     *Ident
		Type     Expr
		Existing bool
		Value    Expr
	}
	// ModuleDecl is `module Name Path = Value`. Path is a *String, and Value an *Object, *If or *For.
	ModuleDecl struct {
		decl
		Name  *Ident
		Path  Expr
		Value Expr
	}
	// TestDecl is `test Name Path = Value`.
	TestDecl struct {
		decl
		Name  *Ident
		Path  Expr
		Value Expr
	}
	// OutputDecl is `output Name Type = Value`.
	OutputDecl struct {
		decl
		Name  *Ident
		Type  Type
		Value Expr
	}
	// AssertDecl is `assert Name = Value`.
	AssertDecl struct {
		decl
		Name  *Ident
		Value Expr
	}
	// ExtensionDecl is `extension Spec with Config as Alias` or one of its older spellings, such as
	// `import Spec as Alias Config`. Keyword is "extension", "provider" or "import". Spec is an *Ident or a *String,
	// and Config an *Object. Config and Alias are optional.
	ExtensionDecl struct {
		decl
		Keyword string
		Spec    Node
		Config  Expr
		Alias   *Ident
	}
	// ImportDecl is `import {Items} from Path` or, if Wildcard is set, `import * as name from Path`.
	ImportDecl struct {
		decl
		Items    []*ImportItem
		Wildcard *ImportWildcard
		Path     Expr
	}
	// MissingDecl holds decorators that no declaration follows. Reporting it is left to the check of decorators.
	MissingDecl struct{ decl }
)

// Declarations that only parameters files have.
type (
	// UsingDecl is `using Path with Config`. Path is nil for `using none`, and Config is optional.
	UsingDecl struct {
		decl
		Path   Expr
		Config Expr
	}
	// ExtendsDecl is `extends Path`.
	ExtendsDecl struct {
		decl
		Path Expr
	}
	// ParamAssignment is `param Name = Value`.
	ParamAssignment struct {
		decl
		Name  *Ident
		Value Expr
	}
	// ExtensionConfigDecl is `extensionConfig Alias with Config`.
	ExtensionConfigDecl struct {
		decl
		Alias  *Ident
		Config Expr
	}
)

// Parts of declarations.
type (
	// ImportItem is `Name as Alias`. Name is an *Ident or a *String, and Alias is optional.
	ImportItem struct {
		node
		Name  Node
		Alias *Ident
	}
	// ImportWildcard is `* as Alias`.
	ImportWildcard struct {
		node
		Alias *Ident
	}
	// Local declares a variable of a loop or lambda, or a parameter of a function. Only the last has a Type.
	Local struct {
		node
		Name *Ident
		Type Type
	}
)

// Expressions. Literals, Ref, Member, Index, Paren, Unary and NonNull also occur as types.
type (
	// Null is `null`.
	Null struct{ node }
	// Bool is `true` or `false`.
	Bool struct {
		node
		Value bool
	}
	// Int is an integer without a sign. Whether it fits a signed integer depends on a preceding minus.
	Int struct {
		node
		Value uint64
	}
	// String is a string with Exprs interpolated between its Segments, of which there is always one more.
	// The escapes in the segments are decoded.
	String struct {
		node
		Segments  []string
		Exprs     []Expr
		Multiline bool
	}
	// Ref is the use of a name.
	Ref struct {
		node
		Name string
	}
	// Array is `[Items]`. An item is an expression or a *Spread.
	Array struct {
		node
		Items []Expr
	}
	// Object is `{Items}`. An item is a *Property, *Spread, *ResourceDecl, *MissingDecl or *Bad.
	Object struct {
		node
		Items []Node
	}
	// Property is `Key: Value`. Key is an *Ident or a *String.
	Property struct {
		node
		Key   Node
		Value Expr
	}
	// Spread is `...X`.
	Spread struct {
		node
		X Expr
	}
	// Paren is `(X)`.
	Paren struct {
		node
		X Expr
	}
	// Unary is `!X` or `-X`.
	Unary struct {
		node
		Op TokenKind
		X  Expr
	}
	// Binary is `X Op Y`.
	Binary struct {
		node
		Op   TokenKind
		X, Y Expr
	}
	// Ternary is `Cond ? Then : Else`.
	Ternary struct {
		node
		Cond, Then, Else Expr
	}
	// Member is `X.Name` or, if Safe, `X.?Name`.
	Member struct {
		node
		X    Expr
		Name *Ident
		Safe bool
	}
	// Index is `X[Index]`, with a question mark before the index if Safe and a caret if FromEnd.
	Index struct {
		node
		X, Index      Expr
		Safe, FromEnd bool
	}
	// ResourceAccess is `X::Name`.
	ResourceAccess struct {
		node
		X    Expr
		Name *Ident
	}
	// NonNull is `X!`.
	NonNull struct {
		node
		X Expr
	}
	// Call is `Name(Args)` or, if X is set, `X.Name(Args)`. Parens spans the arguments with their parentheses.
	Call struct {
		node
		X      Expr
		Name   *Ident
		Args   []Expr
		Parens diag.Span
		// Unclosed is set if the parser has reported that the closing parenthesis is missing.
		Unclosed bool
	}
	// Lambda is `(Params) => Body`. ParamsSpan covers what precedes the arrow.
	Lambda struct {
		node
		Params     []*Local
		ParamsSpan diag.Span
		Body       Expr
	}
	// For is `[for (Item, Index) in Source: Body]`. Index is optional. The body of a resource or module can be an *If.
	For struct {
		node
		Keyword      diag.Span
		Item, Index  *Local
		Source, Body Expr
	}
	// If is `if Cond Body` in a resource or module. Cond is a *Paren, and Body an *Object.
	If struct {
		node
		Cond, Body Expr
	}
)

// Types.
type (
	// ObjectType is `{Properties}`.
	ObjectType struct {
		node
		Properties []*PropertyType
	}
	// PropertyType is `Key: Value`, where Key is an *Ident or a *String. Key is nil for `*: Value`.
	PropertyType struct {
		node
		Decorated
		Key   Node
		Value Type
	}
	// TupleType is `[Items]`.
	TupleType struct {
		node
		Items []*TupleItem
	}
	// TupleItem is an item of a tuple type.
	TupleItem struct {
		node
		Decorated
		Value Type
	}
	// ArrayType is `Item[]`.
	ArrayType struct {
		node
		Item Type
	}
	// UnionType is `A | B`.
	UnionType struct {
		node
		Members []Type
	}
	// NullableType is `X?`.
	NullableType struct {
		node
		X Type
	}
	// ResourceType is `resource Type`, where Type is a *String. An output may leave Type out.
	ResourceType struct {
		node
		Type Expr
	}
	// GenericType is `Name<Args>` or, if X is set, `X.Name<Args>`. Brackets spans the arguments with their brackets.
	GenericType struct {
		node
		X        Type
		Name     *Ident
		Args     []Type
		Brackets diag.Span
	}
	// ItemsAccess is `X[*]`.
	ItemsAccess struct {
		node
		X Type
	}
	// AdditionalAccess is `X.*`.
	AdditionalAccess struct {
		node
		X Type
	}
)
