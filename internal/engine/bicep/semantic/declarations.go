package semantic

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// featureExtensionConfigs lets modules and parameters files configure the extensions of the file that they deploy.
const featureExtensionConfigs = "moduleExtensionConfigs"

// declarationResults holds what the checks of declarations and assignments record about a file.
type declarationResults struct {
	// declared, resolving and expected are indexed by node id.
	declared  []types.Type
	resolving []bool
	expected  []*types.Property
	derived   map[*syntax.GenericType]*types.ResourceType
	assigned  map[syntax.Expr]types.Type

	resourceTypes map[resourceUse]*types.ResourceType
	moduleTypes   map[*Model]*types.ModuleType
	compared      map[comparison]types.Type
	patterns      map[string]*regexp.Regexp

	typeDepth, assignSteps int
	// tooComplex is the node at which typeDepth or assignSteps passed its bound.
	tooComplex syntax.Node
}

// DeclaredType returns the type that type syntax denotes. For a declaration, property or tuple item, the type includes
// the constraints of its decorators.
func (m *Model) DeclaredType(n syntax.Node) types.Type {
	return cmp.Or(m.declared[n.ID()], types.Error)
}

// ResourceType returns the type that a resource is declared with, or nil if it has errors.
func (m *Model) ResourceType(decl *syntax.ResourceDecl) *types.ResourceType {
	resource, _ := m.declared[decl.ID()].(*types.ResourceType)
	return resource
}

// DerivedResource returns the resource type that resourceInput or resourceOutput names, or nil.
func (m *Model) DerivedResource(n *syntax.GenericType) *types.ResourceType { return m.derived[n] }

// ExpectedProperty returns the declaration against which a property of an object was checked, or nil.
func (m *Model) ExpectedProperty(n *syntax.Property) *types.Property { return m.expected[n.ID()] }

// prepareDeclarations runs before any type is asked for.
func (c *checker) prepareDeclarations() {
	c.declarationResults = declarationResults{
		declared:      make([]types.Type, c.File.NodeCount),
		resolving:     make([]bool, c.File.NodeCount),
		expected:      make([]*types.Property, c.File.NodeCount),
		derived:       map[*syntax.GenericType]*types.ResourceType{},
		resourceTypes: map[resourceUse]*types.ResourceType{},
		moduleTypes:   map[*Model]*types.ModuleType{},
		compared:      map[comparison]types.Type{},
		patterns:      map[string]*regexp.Regexp{},
	}
}

// checkSymbol checks a declaration and returns the type of its symbol.
func (c *checker) checkSymbol(s *Symbol) types.Type {
	decl, ok := s.Decl.(syntax.Decl)
	if !ok {
		return types.Error
	}
	if written := typeSyntaxOf(decl); written != nil {
		return c.checkTypedDeclaration(s, decl, written)
	}
	t := c.checkDeclarationValue(s)
	c.checkDecorators(decl, t)
	return t
}

func (c *checker) checkTypedDeclaration(s *Symbol, decl syntax.Decl, written syntax.Type) types.Type {
	t := c.declaredType(decl)
	c.checkTypeSyntax(written)
	c.checkDecorators(decl, t)
	switch decl := decl.(type) {
	case *syntax.TypeDecl:
		if s.Name == "resource" {
			c.errorf(s.NameSpan, diag.ReservedTypeName, "\"resource\" is reserved; give the type another name")
		}
		return t
	case *syntax.ParamDecl:
		if decl.Default != nil {
			c.checkDefault(decl, t)
		}
		t = c.allowedType(decl, t)
	}
	if s.Value != nil {
		c.checkAssign(s.Value, t)
	}
	return t
}

func (c *checker) checkDefault(decl *syntax.ParamDecl, t types.Type) {
	if types.IsNullable(t) {
		span := diag.Span{Start: decl.Type.Span().End, End: decl.Default.Span().End}
		span.Start += max(0, strings.IndexByte(c.File.Text[span.Start:span.End], '='))
		c.errorf(span, diag.NullableParameterWithDefault, "a nullable parameter defaults to null; remove the default value or the question mark")
	}
	syntax.Walk(decl.Default, func(n syntax.Node) bool {
		if ref, ok := n.(*syntax.Ref); ok && c.SymbolOf(n) == nil && slices.Contains(builtinTypeNames, ref.Name) {
			c.errorf(n.Span(), diag.DefaultUsesNonParameter, "a default value can use only other parameters, not the type %q", ref.Name)
		} else if ok && c.SymbolOf(n) != nil {
			switch s := c.SymbolOf(n); s.Kind {
			case KindVariable, KindResource, KindModule, KindType, KindTest, KindLocal:
				c.errorf(n.Span(), diag.DefaultUsesNonParameter, "a default value can use only other parameters, not the %s %q", s.Kind, s.Name)
			}
		}
		return true
	})
}

// checkDeclarationValue checks a declaration whose type is not written in type syntax.
func (c *checker) checkDeclarationValue(s *Symbol) types.Type {
	switch decl := s.Decl.(type) {
	case *syntax.ResourceDecl, *syntax.ModuleDecl, *syntax.TestDecl:
		c.typeOf(s.Value)
		t := c.checkBody(s)
		if s.Loop != nil && t != types.Error {
			return types.ArrayOf(t)
		}
		return t
	case *syntax.FuncDecl:
		return c.checkFunction(s, decl)
	case *syntax.ExtensionDecl:
		return c.checkExtension(s, decl)
	case *syntax.AssertDecl:
		if t := c.typeOf(decl.Value); !types.Assignable(t, types.Bool) {
			return c.fail(decl.Value.Span(), diag.AssertionNotBool, "an assertion must be bool, not %s", t)
		}
		return types.Bool
	case *syntax.MetadataDecl:
		if strings.HasPrefix(s.Name, "_") {
			c.errorf(s.NameSpan, diag.ReservedMetadataName, "names of metadata that start with an underscore are reserved; choose another name")
		}
		if c.typeOf(decl.Value) != types.Error {
			c.checkConstant(decl.Value)
		}
	}
	if s.Value == nil {
		return types.Error
	}
	t := c.typeOf(s.Value)
	if t != types.Error && c.namesNamespace(s.Value) {
		return c.fail(s.Value.Span(), diag.NamespaceUsedAsValue, "a namespace is not a value; use one of its members")
	}
	return t
}

func (c *checker) checkFunction(s *Symbol, decl *syntax.FuncDecl) types.Type {
	function, first := &types.LambdaType{}, len(c.Diagnostics)
	for _, param := range decl.Params {
		function.Params = append(function.Params, c.checkTypeSyntax(param.Type))
	}
	if decl.LacksBody() && !s.Used {
		defer c.discardDiagnostics(len(c.Diagnostics))
	}
	function.Result = c.checkTypeSyntax(decl.Result)
	c.checkAssign(decl.Body, function.Result)
	c.moveUnknownTypesToUses(decl, first)
	return function
}

// moveUnknownTypesToUses merges the error for the unknown type of a function's parameter into the errors for the uses
// of that parameter, which is where Bicep reports it. The diagnostics of the function start at first.
func (c *checker) moveUnknownTypesToUses(decl *syntax.FuncDecl, first int) {
	found := c.Diagnostics[first:]
	if len(found) == 0 {
		return
	}
	unknown, merged := map[diag.Span]string{}, map[diag.Span]bool{}
	for _, d := range found {
		if d.Code == diag.UnknownType {
			unknown[d.Span] = d.Message
		}
	}
	typeAt := map[diag.Span]diag.Span{}
	syntax.Walk(decl.Body, func(n syntax.Node) bool {
		if s := c.SymbolOf(n); s != nil && s.Kind == KindLocal && s.Decl.Parent() == syntax.Node(decl) {
			typeAt[n.Span()] = s.Decl.(*syntax.Local).Type.Span()
		}
		return true
	})
	for i, d := range found {
		if written, ok := typeAt[d.Span]; ok && d.Code == diag.ReferenceToInvalidDeclaration && unknown[written] != "" {
			found[i].Message = fmt.Sprintf("the parameter %q has an %s", c.File.Text[d.Span.Start:d.Span.End], unknown[written])
			merged[written] = true
		}
	}
	c.Diagnostics = c.Diagnostics[:first+len(slices.DeleteFunc(found, func(d diag.Diagnostic) bool { return merged[d.Span] }))]
}

func (c *checker) namesNamespace(x syntax.Expr) bool {
	s := c.SymbolOf(syntax.Unparen(x))
	return s != nil && (s.Kind == KindNamespace || s.Kind == KindWildcard)
}

// checkBody returns the type of a resource, module or test, narrowed by its body.
func (c *checker) checkBody(s *Symbol) types.Type {
	body, _, _ := syntax.Body(s.Value)
	narrow := func(declared types.Type) types.Type {
		if body != nil {
			if narrowed := (assignment{c: c, inResource: s.Kind == KindResource}).run(body, declared); types.IsObject(narrowed) {
				return narrowed
			}
		}
		return declared
	}
	switch {
	case s.Kind == KindResource && c.declaredResource(s) != nil:
		resource := *c.declaredResource(s)
		resource.Body = narrow(resource.Body.Resolve())
		if resource.Untyped && body != nil && c.File.HasErrors(body) && warnsOnProperties(resource.Body.Resolve()) {
			// Neither a type nor the declaration says which properties this resource has.
			resource.Body = mapObjects(resource.Body.Resolve(), func(object *types.ObjectType) { object.Additional = types.Any })
		}
		return &resource
	case s.Target == nil:
		return types.Error
	case s.Kind == KindTest:
		return narrow(&types.ObjectType{Name: "test", Properties: []types.Property{paramsProperty(s.Target)}})
	}
	c.warnUntypedReferences(s)
	module := *c.moduleType(s.Target)
	module.Body = narrow(module.Body).(*types.ObjectType)
	return &module
}

// warnUntypedReferences reports the first parameter or output of a module that refers to a resource of an unknown type.
func (c *checker) warnUntypedReferences(module *Symbol) {
	path, values := module.Decl.(*syntax.ModuleDecl).Path.Span(), slices.Concat(module.Target.Params, module.Target.Outputs)
	c.warnDerivedTypes(path, module.Target, values...)
	for _, s := range values {
		if resource := s.ResourceType(); resource != nil && resource.Untyped && !isMicrosoftType(resource.Name) {
			c.warnf(path, diag.PassedResourceTypeUnavailable,
				"the properties of the %s %q are not checked, because the type %s is not known", s.Kind, s.Name, resource)
			return
		}
	}
}

// checkExtension checks the configuration of an extension and returns the type of its namespace.
func (c *checker) checkExtension(s *Symbol, decl *syntax.ExtensionDecl) types.Type {
	namespace, config := &types.ObjectType{Name: s.Name}, s.Extension.Config()
	configurable := c.Config.Features[featureExtensionConfigs]
	if _, inline := decl.Spec.(*syntax.String); configurable && inline && decl.Alias == nil && decl.Keyword == "extension" {
		c.errorf(decl.Span(), diag.ExtensionNeedsAlias, "modules configure this extension by its alias; add one after \"as\"")
	}
	if configurable && config != nil {
		namespace.Properties = []types.Property{field("config", config, types.ReadOnly)}
		config = mapObjects(config, func(object *types.ObjectType) {
			for i := range object.Properties {
				object.Properties[i].Flags &^= types.Required
			}
		})
	}
	switch {
	case decl.Config == nil:
		if !configurable && s.Extension.ConfigRequired() {
			c.errorf(decl.Span(), diag.ExtensionNeedsConfig, "extension %q needs a configuration; add it after \"with\"", s.Name)
		}
	case config == nil:
		c.errorf(decl.Config.Span(), diag.ExtensionTakesNoConfig, "extension %q takes no configuration; remove it", s.Name)
	default:
		c.checkAssign(decl.Config, config)
	}
	return namespace
}

// checkFile checks the declarations that have no symbol.
func (c *checker) checkFile() {
	for _, decl := range c.File.Decls {
		switch decl := decl.(type) {
		case *syntax.TargetScopeDecl:
			scopes := []string{"resourceGroup", "subscription", "managementGroup", "tenant"}
			if c.Config.Features["localDeploy"] {
				scopes = append(scopes, "local")
			}
			c.checkDecorators(decl, types.Any)
			c.checkConstant(decl.Value)
			c.checkAssign(decl.Value, oneOfStrings(scopes...))
		case *syntax.MissingDecl:
			c.checkDanglingDecorators(decl)
		case *syntax.ImportDecl:
			c.checkImportDecorators(decl)
		case *syntax.UsingDecl, *syntax.ExtendsDecl:
			c.checkDecorators(decl, types.Any)
		}
	}
	if c.isParams() {
		c.checkParamsFile()
	}
	if c.tooComplex != nil {
		c.errorf(c.tooComplex.Span(), diag.LimitExceeded, "the types of this file are too deep or too large to check; simplify them")
	}
}

// checkConstant reports the parts of a value that are computed.
func (c *checker) checkConstant(x syntax.Expr) {
	syntax.Walk(x, func(n syntax.Node) bool {
		switch n := n.(type) {
		case *syntax.Object, *syntax.Array, *syntax.Property, *syntax.Spread, *syntax.NonNull,
			*syntax.Ident, *syntax.Int, *syntax.Bool, *syntax.Null, *syntax.Bad:
			return true
		case *syntax.String:
			if len(n.Exprs) == 0 {
				return true
			}
		case *syntax.Unary:
			if n.Op == syntax.Minus {
				return true
			}
		}
		c.errorf(n.Span(), diag.ConstantRequired, "this value must be a constant; write it as a literal")
		return false
	})
}
