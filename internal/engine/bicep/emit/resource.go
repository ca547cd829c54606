package emit

import (
	"strings"

	"github.com/radial-project/radial/internal/engine/bicep/semantic"
	"github.com/radial-project/radial/internal/engine/bicep/syntax"
	"github.com/radial-project/radial/internal/engine/bicep/types"
)

// resources returns the resources and modules: by symbolic name, or as a list in a classic template.
func (e *emitter) resources() Value {
	named := sizedObject(len(e.model.Resources) + len(e.model.Modules))
	for _, s := range nestedFirst(e.model.Resources) {
		if !s.Existing || e.hasSymbolicName(instance{Symbol: s}) {
			named.Add(s.QualifiedName(), e.declaration(s, e.addResource))
		}
	}
	for _, s := range e.model.Modules {
		named.Add(s.Name, e.declaration(s, e.addModule))
	}
	if e.symbolic {
		return named
	}
	list := make(Array, named.Len())
	for i, m := range named.Members {
		list[i] = m.Value
	}
	return list
}

// nestedFirst orders resources as templates list them: each group of siblings follows all that is nested in them.
func nestedFirst(resources []*semantic.Symbol) []*semantic.Symbol {
	children := map[*semantic.Symbol][]*semantic.Symbol{}
	for _, s := range resources {
		if s.Nested {
			children[s.Parent] = append(children[s.Parent], s)
		} else {
			children[nil] = append(children[nil], s)
		}
	}
	ordered := make([]*semantic.Symbol, 0, len(resources))
	var add func(siblings []*semantic.Symbol)
	add = func(siblings []*semantic.Symbol) {
		for _, s := range siblings {
			add(children[s])
		}
		ordered = append(ordered, siblings...)
	}
	add(children[nil])
	return ordered
}

// declaration writes what resources and modules have in common around the members that addBody adds.
func (e *emitter) declaration(s *semantic.Symbol, addBody func(*Object, instance)) *Object {
	out, r := sizedObject(len(s.Body.Items)+4), instance{Symbol: s}
	e.mark(out, s.NameSpan)
	if s.Loop != nil {
		r.at = call("copyIndex")
		loop := sizedObject(2).Add("name", String(s.QualifiedName())).Add("count", call("length", e.expr(s.Loop.Source)))
		if batch := e.model.Decorator(s.Decl, "batchSize"); batch != nil {
			loop.Add("mode", Text("serial")).Add("batchSize", e.expr(batch.Args[0]))
		}
		out.Add("copy", loop)
	}
	out.Add("condition", e.condition(r))
	addBody(out, r)
	out.Add("dependsOn", e.dependsOn(r))
	if description := e.model.Decorator(s.Decl, "description"); description != nil {
		out.Set("metadata", NewObject().Add("description", e.expr(description.Args[0])))
	}
	return out
}

// condition returns the condition of a resource joined with those of the resources around it, or nil.
func (e *emitter) condition(r instance) Value {
	var outer Value
	if r.Nested {
		outer = e.condition(e.parentOf(r))
	}
	if r.Condition == nil {
		return outer
	}
	own := e.within(r, r.Condition.Cond)
	if outer == nil {
		return own
	}
	return call("and", outer, own)
}

func (e *emitter) addResource(out *Object, r instance) {
	t, configurable := r.ResourceType(), e.enabled(extensionConfigsFeature)
	if r.Existing {
		out.Add("existing", Bool(true))
	}
	if configurable {
		out.Add("extension", e.extensionAlias(t))
	} else {
		out.Add("import", e.extensionAlias(t))
	}
	e.addOptions(out, r.Decl)
	if t.Version != "" && (t.Extension == "" || configurable) {
		out.Add("type", String(t.Name)).Add("apiVersion", String(t.Version))
	} else {
		out.Add("type", String(t.String()))
	}
	if t.Extension != "" {
		out.Add("properties", e.object(r.Body.Items, "dependsOn"))
		return
	}
	e.addScope(out, e.locate(r))
	out.Add("name", e.fullName(r))
	out.Members = append(out.Members, e.object(r.Body.Items, "name", "scope", "parent", "dependsOn").Members...)
}

// extensionAlias returns the name of a type's extension. Azure's types have one only if the file declares az.
func (e *emitter) extensionAlias(t *types.ResourceType) Value {
	if t.Extension != "" {
		return String(t.Extension)
	}
	for _, s := range e.model.Namespaces {
		if s.Builtin == "az" && s.Decl != nil {
			return String(s.Name)
		}
	}
	return nil
}

// addOptions passes on the decorators that tell the deployment how to treat a resource.
func (e *emitter) addOptions(out *Object, decl syntax.Node) {
	options := NewObject()
	for _, name := range [...]string{"nullIfNotFound", "onlyIfNotExists", "retryOn", "waitUntil"} {
		if decorator := e.model.Decorator(decl, name); decorator != nil {
			options.Add(name, Array(e.exprs(decorator.Args)))
		}
	}
	out.Add("@options", unlessEmpty(options))
	if e.model.Decorator(decl, "patch") != nil {
		out.Add("method", Text("PATCH"))
	}
}

// typeOf returns the type and API version of a resource, or of the deployment of a module.
func typeOf(s *semantic.Symbol) (name, version string) {
	if t := s.ResourceType(); t != nil {
		return t.Name, t.Version
	}
	return deploymentType, deploymentVersion
}

// resourceName returns the name of a resource or module without those of its parents.
func (e *emitter) resourceName(r instance) Value {
	facts := &e.facts[r.Index]
	if facts.name != nil {
		return facts.name
	}
	name := e.within(r, r.Property("name"))
	if name == nil {
		name = generatedName(r)
	}
	if r.Loop == nil {
		facts.name = name
	}
	return name
}

// nameSegments returns one name for each level of the resource's type.
func (e *emitter) nameSegments(r instance) []Value {
	name := e.resourceName(r)
	if r.Parent != nil && e.spend(1, r.Decl) {
		return append(e.nameSegments(e.parentOf(r)), name)
	}
	typeName, _ := typeOf(r.Symbol)
	levels := strings.Count(typeName, "/")
	if levels <= 1 || !e.spend(levels, r.Decl) {
		return []Value{name}
	}
	segments, parts := make([]Value, levels), call("split", name, String("/"))
	for i := range segments {
		segments[i] = index(parts, Int(i))
	}
	return segments
}

// fullName returns the name of a resource after those of its parents.
func (e *emitter) fullName(r instance) Value {
	if r.Parent == nil {
		return e.resourceName(r)
	}
	segments := e.nameSegments(r)
	var format []byte
	for i := range segments {
		format = appendPlaceholder(append(format, '/'), i)
	}
	return call("format", append([]Value{String(format[1:])}, segments...)...)
}

// resourceID returns the expression that computes the id of a resource or of a module's deployment.
func (e *emitter) resourceID(r instance) Value {
	facts := &e.facts[r.Index]
	if facts.id != nil {
		return facts.id
	}
	function, container := e.locate(r).idFunction()
	args := make([]Value, 0, 3)
	if container != nil {
		args = append(args, container)
	}
	typeName, _ := typeOf(r.Symbol)
	id := call(function, append(append(args, String(typeName)), e.nameSegments(r)...)...)
	if r.Loop == nil {
		facts.id = id
	}
	return id
}

// location is a scope whose parts are lowered. A part that is nil is that of the current deployment.
type location struct {
	kind         types.ScopeKinds
	subscription Value
	// name is the name of a resource group or management group, or the id of a resource.
	name Value
}

// locate returns the scope of a resource or module. A child has the scope of its parent.
func (e *emitter) locate(r instance) location {
	for r.Parent != nil {
		r = e.parentOf(r)
	}
	s := scopeOf(r.Symbol)
	if s.resource == nil || !e.spend(1, r.Decl) {
		return location{s.kind, e.within(r, s.subscription), e.within(r, s.name)}
	}
	owner := instance{s.resource, e.within(r, s.index)}
	if s.kind == types.ScopeResource {
		return location{kind: s.kind, name: e.resourceID(owner)}
	}
	return location{s.kind, e.locate(owner).subscription, e.resourceName(owner)}
}

// idFunction returns the function that makes the ids of resources in the scope, and its first argument, if any.
func (l location) idFunction() (name string, container Value) {
	switch {
	case l.kind == types.ScopeTenant:
		return "tenantResourceId", nil
	case l.kind == types.ScopeSubscription:
		return "subscriptionResourceId", l.subscription
	case l.kind == types.ScopeResource:
		container = l.name
	case l.kind == types.ScopeManagementGroup && l.name == nil:
		container = property(call("managementGroup"), "id")
	case l.kind == types.ScopeManagementGroup:
		container = call("tenantResourceId", String(managementGroupType), l.name)
	case l.name == nil:
		return "resourceId", nil
	default:
		container = call("format", String("/subscriptions/{0}/resourceGroups/{1}"), l.subscriptionID(), l.name)
	}
	return "extensionResourceId", container
}

func (l location) subscriptionID() Value {
	if l.subscription != nil {
		return l.subscription
	}
	return property(call("subscription"), "subscriptionId")
}

// addScope adds the members that direct a resource or module to a scope other than the file's.
func (e *emitter) addScope(out *Object, l location) {
	target := e.model.TargetScope
	switch {
	case l.kind == types.ScopeResource:
		out.Add("scope", l.name)
	case l.kind == types.ScopeTenant && target != types.ScopeTenant:
		out.Add("scope", Text("/"))
	case l.kind == types.ScopeManagementGroup && l.name != nil:
		_, id := l.idFunction()
		if target == types.ScopeTenant || target == types.ScopeManagementGroup {
			id = call("format", String(managementGroupType+"/{0}"), l.name)
		}
		out.Add("scope", id)
	case l.kind == types.ScopeSubscription && target == types.ScopeResourceGroup:
		out.Add("subscriptionId", l.subscriptionID())
	default:
		out.Add("subscriptionId", l.subscription).Add("resourceGroup", l.name)
	}
}
