// Package rules finds what is well typed in a Bicep file but cannot be expressed in an ARM template: values that are
// needed before they are known, constructs in positions that do not support them, and names that collide.
//
// The file is walked once, each declaration after those that it depends on. What a later declaration needs to know
// about an earlier one is recorded as its facts, so no reference is ever followed.
package rules

import (
	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Check returns the violations in a file. The file may have errors already.
func Check(model *semantic.Model) diag.List {
	c := &checker{model: model, facts: make([]facts, len(model.Symbols))}
	for _, s := range model.Ordered {
		if _, ok := s.Decl.(syntax.Decl); ok {
			c.declaration(s)
		}
	}
	if model.UsingDecl != nil {
		c.declaration(&semantic.Symbol{Decl: model.UsingDecl})
	}
	if model.File.IsParams {
		c.checkParamsImports()
	}
	c.checkNames()
	return c.List
}

// checker holds the state of the walk over one file.
type checker struct {
	diag.List
	model *semantic.Model
	// facts is indexed like Model.Symbols.
	facts   []facts
	secrets types.SecretFinder
	// owner is the declaration that is being walked, and current is what has been found out about it so far.
	owner   *semantic.Symbol
	current facts
	// These counters only grow. A subtree contains what a counter counts if the counter changes during its walk.
	runtimeValues, lambdaVariables, propertyLoops int
}

// facts describe a declaration to those that refer to it.
type facts struct {
	// runtime is the first part of a variable's value that is unknown when the deployment starts.
	runtime runtimeValue
	// collection is a loop of resources or modules that a variable's value contains as a whole.
	collection *semantic.Symbol
	// lateName and lateID mark an existing resource whose name or id is computed during the deployment.
	lateName, lateID bool
}

// position describes what encloses a node.
type position struct {
	// section is the enclosing top-level property of a resource or module.
	section string
	// constant is the enclosing property that needs its value when the deployment starts. It is set if needs includes needProperty.
	constant *syntax.Property
	needs    need
	// inExpression is set below anything but objects, arrays and loops, where a template has no JSON structure.
	inExpression, inLoop, inPropertyLoop, inLambda bool
}

func (c *checker) declaration(s *semantic.Symbol) {
	c.owner, c.current = s, facts{}
	var at position
	switch s.Kind {
	case semantic.KindFunction:
		if decl, ok := s.Decl.(*syntax.FuncDecl); ok && decl.LacksBody() && !s.Used {
			return
		}
		at.needs = needFunction
	case semantic.KindNamespace:
		at.needs = needExtension
	}
	c.children(s.Decl, at)
	switch s.Kind {
	case semantic.KindVariable:
		if !s.Cyclic {
			c.facts[s.Index] = c.current
		}
	case semantic.KindResource:
		c.recordIdentity(s)
		c.checkResource(s)
	case semantic.KindModule:
		c.checkModule(s)
	case semantic.KindTest:
		c.requireFeature(s.Decl, diag.TestsNotEnabled, "testFramework")
	case semantic.KindAssert:
		c.requireFeature(s.Decl, diag.AssertionsNotEnabled, "assertions")
	}
}

func (c *checker) children(n syntax.Node, at position) {
	syntax.Children(n, func(child syntax.Node) { c.visit(child, at) })
}

func (c *checker) visit(n syntax.Node, at position) {
	switch n := n.(type) {
	case nil, *syntax.Ident, *syntax.ResourceDecl: // A nested resource is a declaration of its own.
	case *syntax.Object:
		before := c.propertyLoops
		c.children(n, at)
		c.checkSpreads(n, at, c.propertyLoops > before)
	case *syntax.Array:
		c.children(n, at)
	case *syntax.Property:
		c.property(n, at)
	case *syntax.For:
		c.loop(n, at)
	case *syntax.If:
		c.visit(n.Cond, at.needing(needCondition))
		c.visit(n.Body, at)
	default:
		at.inExpression = true
		c.expression(n, at)
	}
}

func (c *checker) expression(n syntax.Node, at position) {
	switch n := n.(type) {
	case *syntax.Ref:
		c.reference(n, at)
		return
	case *syntax.ResourceAccess:
		c.reference(n, at)
	case *syntax.Member:
		c.access(n, n.X, n.Name, at)
	case *syntax.Index:
		c.index(n, at)
		return
	case *syntax.Call:
		c.call(n, at)
		return
	case *syntax.Lambda:
		c.checkLambda(n)
		at.inLambda = true
	case *syntax.ObjectType:
		c.checkPropertyNames(n)
	case *syntax.GenericType:
		c.checkDerivedType(n)
	}
	c.children(n, at)
}

func (c *checker) property(n *syntax.Property, at position) {
	name, literal := syntax.KeyName(n.Key)
	topLevel := n.Parent() == syntax.Node(c.owner.Body)
	if topLevel && (name != "dependsOn" || c.owner.Property(name) != nil) {
		at.section = name
	}
	if name == "scope" && is[*syntax.ExtensionDecl](n.Parent().Parent()) {
		at.needs &^= needExtension // The deployment resolves a scope after the resources that it refers to.
	}
	if _, ok := n.Value.(*syntax.For); ok {
		c.propertyLoops++
		if !literal {
			c.Errorf(n.Key.Span(), diag.LoopPropertyNameNotConstant, "a property whose value is a loop needs a fixed name: remove the interpolation")
		}
	}
	if expected := c.model.ExpectedProperty(n); expected != nil && expected.Flags&types.DeployTimeConstant != 0 {
		at = at.needing(needProperty)
		at.constant = n
	}
	before := c.runtimeValues
	c.children(n, at)
	if topLevel && name == "name" && c.runtimeValues > before {
		c.current.lateName = true
	}
}

// factsOf returns the facts of a symbol, which may be nil or belong to another file.
func (c *checker) factsOf(s *semantic.Symbol) facts {
	if s == nil || s.Model != c.model {
		return facts{}
	}
	return c.facts[s.Index]
}

func (c *checker) requireFeature(n syntax.Node, code diag.Code, feature string) {
	if !c.model.Config.Features[feature] {
		c.Errorf(n.Span(), code,
			"this is an experimental feature: set %q to true under experimentalFeaturesEnabled in bicepconfig.json", feature)
	}
}

func is[T syntax.Node](n syntax.Node) bool {
	_, ok := n.(T)
	return ok
}

// outermost returns n with the wrappers of type T that directly enclose it.
func outermost[T syntax.Node](n syntax.Node) syntax.Node {
	for is[T](n.Parent()) {
		n = n.Parent()
	}
	return n
}

func withoutAssertions(x syntax.Expr) syntax.Expr {
	for {
		assertion, ok := x.(*syntax.NonNull)
		if !ok {
			return x
		}
		x = assertion.X
	}
}

func isAccess(n syntax.Node) bool { return is[*syntax.Member](n) || is[*syntax.Index](n) }
