// Package semantic loads a Bicep file with the files that it refers to, binds names to symbols and checks types.
// The result is one Model for each file, which the rules, the linter and the emitter read.
package semantic

import (
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Model is a checked file: a Bicep file, a parameters file, or an ARM template that one of those refers to.
type Model struct {
	Path string
	// File is nil for an ARM template, and JSON is nil for other files.
	File        *syntax.File
	JSON        []byte
	Config      *Config
	TargetScope types.ScopeKinds
	Diagnostics diag.List

	// Symbols holds every symbol of the file. Ordered holds the declarations, each after those that it depends on.
	Symbols, Ordered []*Symbol
	// These lists hold the file's own declarations in source order. A resource precedes those nested in it.
	Params, Variables, Types, Functions, Resources, Modules, Outputs, Metadata, Asserts, Tests []*Symbol
	ParamAssignments, ExtensionConfigs                                                         []*Symbol
	// Imports holds the imported names and wildcards.
	Imports []*Symbol
	// Namespaces holds the declared extensions, followed by the implicit ones, such as az and sys.
	Namespaces []*Symbol
	// Exports holds the declarations that other files can import.
	Exports map[string]*Symbol

	// UsingDecl is the first `using` of a parameters file. Using and Extends are nil if absent or not loaded.
	UsingDecl      *syntax.UsingDecl
	Using, Extends *Model
	// usedParams holds the parameters of Using by name.
	usedParams map[string]*Symbol

	globals         map[string]*Symbol
	templateSymbols map[templateKey]*Symbol
	// hasDerivedFault is set if an ARM template has a derivedFault anywhere.
	hasDerivedFault bool
	// bindings and nodeTypes are indexed by node id.
	bindings  []*Symbol
	nodeTypes []types.Type
	// referenced holds the files that paths name.
	referenced       map[syntax.Node]*Model
	failed, withheld bool
	expressionResults
	declarationResults
}

// HasErrors reports whether the file has errors. It is valid once the file has been loaded.
func (m *Model) HasErrors() bool { return m.failed }

// Lookup returns the top-level symbol with the given name, or nil.
func (m *Model) Lookup(name string) *Symbol { return m.globals[name] }

// SymbolOf returns the symbol that a node declares or refers to, or nil. References are names, `a::b`, calls of
// declared names, and the members and functions of a wildcard import, which yield a symbol of the other file.
func (m *Model) SymbolOf(n syntax.Node) *Symbol {
	if n == nil {
		return nil
	}
	return m.bindings[n.ID()]
}

// TypeOf returns the type of an expression. It is types.Error for one that an error kept from being checked.
func (m *Model) TypeOf(n syntax.Node) types.Type {
	if n == nil || m.nodeTypes[n.ID()] == nil {
		return types.Error
	}
	return m.nodeTypes[n.ID()]
}

// Decorator returns the first call of the built-in decorator with the given name on a node, or nil.
func (m *Model) Decorator(n syntax.Node, name string) *syntax.Call {
	decorable, ok := n.(syntax.Decorable)
	if !ok {
		return nil
	}
	for _, decorator := range decorable.DecoratorList() {
		call, ok := decorator.X.(*syntax.Call)
		if !ok || call.Name.Name != name || m.SymbolOf(call) != nil {
			continue
		}
		if namespace := m.SymbolOf(call.X); call.X == nil || namespace != nil && namespace.Builtin == "sys" {
			return call
		}
	}
	return nil
}

// ResourceOf returns the resource, module or resource parameter that an expression names, directly or through
// variables, and the index if it names one of a loop. The symbol is nil for any other expression.
func (m *Model) ResourceOf(x syntax.Expr) (resource *Symbol, index syntax.Expr) {
	for {
		switch n := x.(type) {
		case *syntax.Paren:
			x = n.X
		case *syntax.NonNull:
			x = n.X
		case *syntax.Index:
			if index != nil {
				return nil, nil
			}
			x, index = n.X, n.Index
		case *syntax.Ref, *syntax.ResourceAccess:
			s := m.SymbolOf(n)
			if s == nil || s.Cyclic || s.Model != m {
				return nil, nil
			}
			if s.Kind == KindVariable {
				x = s.aliased
				continue
			}
			if !s.isResourceLike() || index != nil && s.Loop == nil {
				return nil, nil
			}
			return s, index
		default:
			return nil, nil
		}
	}
}

func (s *Symbol) isResourceLike() bool {
	if param, ok := s.Decl.(*syntax.ParamDecl); ok {
		_, ok = param.Type.(*syntax.ResourceType)
		return ok
	}
	return s.Kind == KindResource || s.Kind == KindModule
}
