package deploy

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/azureid"
	"github.com/radial-project/radial/internal/engine/template"
)

// prepare resolves the known targets, determines every resource ID that is known in advance, and records those
// resources as planned in one commit. It creates nothing.
func (f *frame) prepare(ctx context.Context) error {
	if f.prepared {
		return nil
	}
	f.prepared = true
	for _, n := range f.nodes {
		if err := n.checkSupported(); err != nil && !f.r.mode.Partial() {
			return err
		}
	}
	bindAll := f.bindAll
	if f.r.mode.Partial() {
		bindAll = f.bindAllPartly
	}
	if err := f.resolveTargets(ctx); err != nil {
		return err
	}
	if err := bindAll(ctx); err != nil {
		return err
	}
	return f.r.PlanBound(f.items)
}

// bindAll checks the nodes and binds those whose IDs are known in advance.
func (f *frame) bindAll(ctx context.Context) error {
	if slices.ContainsFunc(f.nodes, func(n *node) bool { return n.Err == nil && n.writesResource() && azureid.IsARMID(n.PublicID) }) {
		if _, err := f.r.CloudDestination(ctx); err != nil { // All resources of Azure would report it.
			return err
		}
	}
	for _, n := range f.nodes {
		if n.Err == nil && !n.res.Uncertain {
			n.Err = n.check(ctx)
		}
	}
	return f.r.BindEach(ctx, f.items, func(i int) error { return f.nodes[i].bindEarly(ctx) },
		func(i int) bool { return !f.nodes[i].dependsOnlyOnExisting() })
}

// checkSupported rejects a resource that this engine has no means to deploy.
func (n *node) checkSupported() error {
	if n.res.Extension != nil || !n.writesResource() {
		return nil
	}
	return n.checkDestination()
}

// checkDestination rejects a resource without an import whose ID leads to no target of the run.
func (n *node) checkDestination() error {
	a, hasARMID := n.r.req.Azure, azureid.IsARMID(n.PublicID)
	ofAzure := hasARMID || template.Azure{Registered: a.Registered}.Has(n.res.Type)
	switch {
	case ofAzure && n.r.req.Environment.IsZero():
		return n.Errorf("%s", n.r.withoutAzureScope(n.Title()))
	case hasARMID:
		return nil
	case ofAzure && !n.res.Uncertain:
		return n.Errorf("%s", n.r.withoutAzureScope(n.Title()))
	case n.r.api == nil:
		return n.Errorf("%v", applier.NoControlPlaneError(n.Title()))
	case n.res.ID.IsZero():
		return n.Errorf("%s (%s): this control plane does not manage such resources: deploy to a resource group in a Radial plane, "+
			"or use an import", n.res.Symbol, strings.TrimSpace(cmp.Or(n.PublicID, n.res.At+" "+n.res.Type)))
	}
	return nil
}

// resolveTargets resolves, in parallel, the targets of the imports whose configuration is known. A target whose
// scope this run creates is resolved later.
func (f *frame) resolveTargets(ctx context.Context) error {
	users := map[*template.Extension][]*node{}
	for _, n := range f.nodes {
		if x := n.res.Extension; x != nil {
			users[x] = append(users[x], n)
		}
	}
	known, err := f.readDestinations(func(x *template.Extension) bool { return len(users[x]) > 0 })
	if err != nil {
		return err
	}
	known = slices.DeleteFunc(known, func(x *template.Extension) bool {
		return f.dependOnScopeOwner(f.destinations[x].dest.Scope, users[x]) && !f.r.mode.Partial() // A preview has only the scope as it is.
	})
	return f.r.ForEach(ctx, len(known), func(i int) error {
		x := known[i]
		p := f.destinations[x].dest
		err := f.r.Resolve(ctx, p)
		// A missing target is resolved again later if a dependency may create it.
		if err == nil || (f.r.mode.Partial() && isScopeMissing(err)) ||
			(mayResolveLater(p, err) && (f.followsWrites() || !slices.ContainsFunc(users[x], (*node).dependsOnlyOnExisting))) {
			return nil
		}
		return wrapImportError(ctx, x, err)
	})
}

// readDestinations reads the destinations of the used imports whose configuration is known, and returns those
// imports.
func (f *frame) readDestinations(used func(*template.Extension) bool) (known []*template.Extension, err error) {
	for _, x := range f.expansion.Extensions {
		if !used(x) || len(x.Unknown) > 0 {
			continue
		}
		if f.destinations[x].dest, err = f.r.readDestination(x, x.Config); err != nil {
			return nil, err
		}
		known = append(known, x)
	}
	return known, nil
}

// dependsOnlyOnExisting reports whether all dependencies of the node are existing resources.
func (n *node) dependsOnlyOnExisting() bool {
	return !slices.ContainsFunc(n.Needs, func(i int) bool { return !n.f.nodes[i].res.Existing })
}

// followsWrites reports whether the frame is a nested deployment that runs after resources which may create a scope.
func (f *frame) followsWrites() bool {
	return f.parent != nil && (!f.parent.dependsOnlyOnExisting() || f.parent.f.followsWrites())
}

// dependOnScopeOwner reports whether this run creates the resource that a scope refers to. If that resource is
// in f, it becomes a dependency of users.
func (f *frame) dependOnScopeOwner(s extension.Scope, users []*node) bool {
	if s.ID == "" {
		return false
	}
	owned := false
	for _, owner := range f.nodes {
		if !owner.writesResource() || !strings.EqualFold(owner.res.ResourceID, s.ID) {
			continue
		}
		owned = true
		for _, n := range users {
			if n != owner && !slices.Contains(n.Needs, owner.index) && !f.hasPath(owner, n) {
				n.Needs = append(n.Needs, owner.index)
			}
		}
	}
	for parent := f.parent; parent != nil && !owned; parent = parent.f.parent {
		for _, owner := range parent.f.nodes {
			owned = owned || owner.writesResource() && strings.EqualFold(owner.res.ResourceID, s.ID)
		}
	}
	return owned
}

// hasPath reports whether from depends on to, directly or indirectly.
func (f *frame) hasPath(from, to *node) bool {
	seen := map[int]bool{}
	var visit func(i int) bool
	visit = func(i int) bool {
		if i == to.index {
			return true
		}
		if seen[i] {
			return false
		}
		seen[i] = true
		return slices.ContainsFunc(f.nodes[i].Needs, visit)
	}
	return visit(from.index)
}

// bindEarly binds and previews the node as far as possible before the deployment starts.
func (n *node) bindEarly(ctx context.Context) error {
	switch {
	case n.res.Existing, n.res.Deployment, n.res.Uncertain:
		return nil
	case n.res.Extension == nil:
		return n.bindEarlyByID(ctx)
	}
	x := n.res.Extension
	p := n.f.destinations[x].dest
	n.Dest = p
	if p == nil {
		return nil
	}
	id, known, props, unknown, err := n.f.expansion.KnownExtension(n.res, p.Namespace)
	if err != nil && p.Target == nil {
		return nil // The scope may supply the namespace once it exists.
	}
	if err != nil || !known {
		return err
	}
	n.ID = id
	if p.Target == nil {
		return nil
	}
	if len(unknown) == 0 {
		applier.RegisterSecretData(ctx, n.res.Type, props)
		if strings.EqualFold(p.Scope.Extension, applier.ProviderKubernetes) {
			n.desired = props
		}
	}
	return n.bindTo(ctx, p, id, props, unknown, n.validatesEarly(p))
}

// validatesEarly reports whether a resource of an import gets a dry run before the deployment starts.
func (n *node) validatesEarly(p *applier.Destination) bool {
	if n.IsKubernetes() { // A what-if identifies all objects before the first dry run.
		return n.r.NeedsPreflight() && !n.r.mode.Partial()
	}
	return n.r.mode != applier.Survey || !extension.IsControlPlane(p.Scope)
}

// bindEarlyByID is [node.bindEarly] for a resource without an import.
func (n *node) bindEarlyByID(ctx context.Context) error {
	r := n.r
	if err := n.Bind(ctx); err != nil {
		return err
	}
	res := n.Resource(nil)
	ask := n.Dest.Target.Identify

	// Evaluating the body also registers the secrets that an earlier attempt has computed. Its write reports an error.
	if group := strings.EqualFold(n.res.Type, azureid.GroupType); group || r.Resumed() || r.NeedsPreflight() {
		body, unknown, err := n.f.expansion.KnownBody(n.res)
		if err != nil && !r.Resumed() {
			return err
		}
		if group {
			r.mu.Lock()
			r.azureGroups[strings.ToLower(n.PublicID)] = body
			r.mu.Unlock()
		}
		if r.NeedsPreflight() {
			res.Properties, res.Unevaluated = body, unknown
			res.Mode = extension.Preflight
			ask = n.Dest.Target.Preview
		}
	}
	s, err := ask(ctx, res)
	if n.previewed = s.Properties != nil; n.isStaleRefusal(err) {
		return nil
	}
	return err
}
