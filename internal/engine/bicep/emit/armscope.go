package emit

import (
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/diag"
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// Resources of these types are scopes themselves.
const (
	resourceGroupType   = "Microsoft.Resources/resourceGroups"
	managementGroupType = "Microsoft.Management/managementGroups"
)

// armScope is what the property "scope" of a resource or module says. Without its optional parts it is the scope of
// that kind in which the file is deployed.
type armScope struct {
	kind types.ScopeKinds
	// subscription and name are the arguments of a function such as resourceGroup().
	subscription, name syntax.Expr
	// resource is the declaration that is the scope, and index selects it from its loop.
	resource *semantic.Symbol
	index    syntax.Expr
}

// scopeOf returns the scope that a declaration asks for, or that of its file.
func scopeOf(s *semantic.Symbol) armScope {
	if found := readScope(s); found.kind != 0 {
		return found
	}
	return armScope{kind: s.Model.TargetScope}
}

// readScope interprets the property "scope". The kind is 0 if there is none or if it names no single scope.
func readScope(s *semantic.Symbol) armScope {
	x := s.Property("scope")
	if x == nil {
		return armScope{}
	}
	if object, ok := s.Model.TypeOf(x).(*types.ObjectType); ok {
		found := armScope{kind: object.Scope}
		if origin, ok := object.Origin.(*syntax.Call); ok && len(origin.Args) > 0 {
			if isRepeatedOutside(origin, s) {
				return armScope{}
			}
			if found.kind != types.ScopeSubscription {
				found.name = origin.Args[len(origin.Args)-1]
			}
			if found.kind == types.ScopeSubscription || len(origin.Args) > 1 {
				found.subscription = origin.Args[0]
			}
		}
		return found
	}
	resource, at := s.Model.ResourceOf(x)
	if resource == nil || resource.Loop != nil && at == nil {
		return armScope{}
	}
	found := armScope{kind: types.ScopeResource, resource: resource, index: at}
	switch t := resource.ResourceType(); {
	case resource.Kind == semantic.KindModule:
		found.kind = types.ScopeModule
	case t == nil:
		return armScope{}
	case strings.EqualFold(t.Name, resourceGroupType):
		found.kind = types.ScopeResourceGroup
	case strings.EqualFold(t.Name, managementGroupType):
		found.kind = types.ScopeManagementGroup
	}
	return found
}

// isRepeatedOutside reports whether a node is part of a lambda, or of a loop other than that of s. The variables of
// those have no value in s.
func isRepeatedOutside(n syntax.Node, s *semantic.Symbol) bool {
	for ; n != nil; n = n.Parent() {
		switch n.(type) {
		case *syntax.For, *syntax.Lambda:
			return n != s.Value
		}
	}
	return false
}

// isNamed reports whether the scope is given by name, and so may differ from that of the deployment.
func (s armScope) isNamed() bool { return s.subscription != nil || s.name != nil || s.resource != nil }

// scopeChecker checks that each resource and module can be deployed at its scope.
type scopeChecker struct {
	model *semantic.Model
	// roots holds the scope of each checked resource, after following its parents and the resources that it extends.
	roots       map[*semantic.Symbol]armScope
	diagnostics diag.List
}

// Check reports the resources and modules whose scope a template cannot express. The file may have errors.
func Check(model *semantic.Model) []diag.Diagnostic {
	c := scopeChecker{model: model, roots: make(map[*semantic.Symbol]armScope, len(model.Resources))}
	for _, s := range model.Resources {
		c.resource(s)
	}
	for _, s := range model.Modules {
		if s.Target != nil && !s.Cyclic && s.Type != types.Error {
			c.module(s)
		}
	}
	return c.diagnostics
}

// scopeSpan returns where faults of a declaration's scope are reported.
func scopeSpan(s *semantic.Symbol) diag.Span {
	if x := s.Property("scope"); x != nil {
		return x.Span()
	}
	return s.Value.Span()
}

// either lists kinds of scope as alternatives.
func either(kinds types.ScopeKinds) string { return strings.ReplaceAll(kinds.String(), " | ", " or ") }

// permitted returns the scope of a declaration if it is among the allowed kinds, and otherwise that of the file.
func (c *scopeChecker) permitted(s *semantic.Symbol, allowed types.ScopeKinds, code diag.Code) armScope {
	found, x := readScope(s), s.Property("scope")
	if x == nil {
		found.kind = c.model.TargetScope
	}
	switch {
	case found.kind == 0:
		choices := types.Members(types.NonNull(c.model.TypeOf(x)))
		if len(choices) > 0 && !slices.ContainsFunc(choices, func(t types.Type) bool { return types.ScopeOf(t) == 0 }) {
			c.diagnostics.Errorf(x.Span(), diag.ScopeNotConstant, "the scope must be known when the file is compiled; "+
				"name one resource, or move the condition into the arguments of the scope function")
		}
	case found.resource != nil && found.resource.Kind == semantic.KindParam:
		c.parameterAsOwner(x, found.resource)
	case found.kind&(allowed|types.ScopeLocal) == 0:
		c.diagnostics.Errorf(scopeSpan(s), code, `this %s cannot be deployed to a %s scope; set "scope" to a %s scope`,
			s.Kind, found.kind, either(allowed))
	default:
		return found
	}
	return armScope{kind: c.model.TargetScope}
}

func (c *scopeChecker) parameterAsOwner(x syntax.Expr, param *semantic.Symbol) {
	c.diagnostics.Errorf(x.Span(), diag.ParameterAsScopeOrParent,
		"the parameter %q cannot be a scope or a parent; declare the resource with \"existing\" instead", param.Name)
}

// resource checks a resource once, and returns the scope in which it ends up.
func (c *scopeChecker) resource(s *semantic.Symbol) armScope {
	root, checked := c.roots[s]
	if checked {
		return root
	}
	root = armScope{kind: c.model.TargetScope}
	c.roots[s] = root
	if s.Cyclic || !isAzure(s) {
		return root
	}
	t := s.ResourceType()
	if s.Parent != nil {
		root = c.child(s)
	} else if root = c.permitted(s, t.Scopes, diag.UnsupportedResourceScope); root.kind == types.ScopeResource {
		root = c.resource(root.resource)
	}
	c.roots[s] = root
	if !s.Existing && !c.isDeployable(root) {
		c.diagnostics.Errorf(scopeSpan(s), diag.ResourceOutsideFileScope,
			"a resource is deployed at the scope of its file; use a module to deploy it elsewhere")
	}
	if !s.Existing && t.ReadOnlyScopes&root.kind != 0 {
		c.diagnostics.Errorf(scopeSpan(s), diag.ResourceReadOnlyAtScope,
			"%q can only be read at this scope; add \"existing\", or deploy it at %q",
			t, t.Scopes&^t.ReadOnlyScopes)
	}
	return root
}

func (c *scopeChecker) child(s *semantic.Symbol) armScope {
	top := s.Parent
	for top.Parent != nil && !top.Cyclic {
		top = top.Parent
	}
	switch {
	case s.Parent.Kind == semantic.KindParam:
		c.parameterAsOwner(s.Property("parent"), s.Parent)
	case s.Property("scope") != nil:
		c.diagnostics.Errorf(scopeSpan(s), diag.ScopeOnChildResource, "a child resource has the scope of its parent; remove \"scope\"")
	case !s.Existing && top.Existing && !c.isDeployable(c.resource(top)):
		c.diagnostics.Errorf(scopeSpan(s), diag.ParentOutsideFileScope,
			"this resource has the scope of %q, which is not the scope of the file; use a module to deploy it there", top.Name)
	default:
		return c.resource(s.Parent)
	}
	return armScope{kind: c.model.TargetScope}
}

func (c *scopeChecker) isDeployable(s armScope) bool {
	return s.kind == types.ScopeTenant || s.kind == c.model.TargetScope && !s.isNamed()
}

// module checks that the file's own scope supplies whatever the module's scope leaves out.
func (c *scopeChecker) module(s *semantic.Symbol) {
	found := c.permitted(s, s.Target.TargetScope, diag.UnsupportedModuleScope)
	if found.resource != nil {
		found.subscription = readScope(found.resource).subscription
	}
	var from types.ScopeKinds
	switch {
	case found.kind == types.ScopeTenant || found.subscription != nil:
		return
	case found.kind == types.ScopeManagementGroup:
		from = types.ScopeTenant | types.ScopeManagementGroup
	case found.kind == types.ScopeSubscription || found.isNamed():
		from = types.ScopeSubscription | types.ScopeResourceGroup
	default:
		from = types.ScopeResourceGroup
	}
	if target := c.model.TargetScope; target&(from|types.ScopeLocal) == 0 {
		codes := map[types.ScopeKinds]diag.Code{
			types.ScopeTenant: diag.InvalidScopeInTenant, types.ScopeManagementGroup: diag.InvalidScopeInManagementGroup,
			types.ScopeSubscription: diag.InvalidScopeInSubscription, types.ScopeResourceGroup: diag.InvalidScopeInResourceGroup,
		}
		c.diagnostics.Errorf(scopeSpan(s), codes[target],
			"a file with the target scope %q cannot reach this scope; name the scope in full, or set targetScope to %s", target, either(from))
	}
}
