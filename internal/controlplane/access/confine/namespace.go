package confine

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// ForNamespace returns the guard of a stack that acts for a namespace. It allows that namespace and, if the namespace is
// an Owner of the stack's group, what [Policy.ForCaller] allows.
func (p *Policy) ForNamespace(ctx context.Context, n core.Namespace, group core.ID) (extension.Guard, error) {
	identity, own := auth.NamespaceIdentity(n), namespaceIn(n.Cluster, n.Name)
	g := &namespaceGuard{own: own, inside: &guard{policy: p, group: group, approved: []core.Namespace{own}}}
	governs, err := p.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: group})
	if governs {
		g.beyond, err = p.ForCaller(ctx, identity, group)
	}
	return g, err
}

type namespaceGuard struct {
	own    core.Namespace
	inside *guard
	beyond extension.Guard
}

// Check implements [extension.Guard].
func (g *namespaceGuard) Check(ctx context.Context, a extension.Access) error {
	name := a.Namespace
	if isKind(a, "", "Namespace") && !a.Write {
		name = a.Name
	}
	switch {
	case namespaceIn(a.Cluster, name) == g.own, name == "": // The inner guard refuses cluster-scoped objects.
		return g.inside.Check(ctx, a)
	case g.beyond != nil:
		return g.beyond.Check(ctx, a)
	}
	return forbidden("a DeploymentTemplate in namespace %s may not use namespace %s: that needs the role Owner for its namespace "+
		"at resource group %s, and a namespace that is granted to that group", g.own, namespaceIn(a.Cluster, name), g.inside.group.Name())
}

// limitToWriter narrows the guard of a recipe whose resource the stack of a namespace has written. The other entries of
// allowedNamespaces are the environment's other users, and a container in the environment's own namespace could read its Secrets.
func (g *guard) limitToWriter(ctx context.Context, r core.Resource) error {
	n, ok := auth.NamespaceNamed(r.SystemData.LastModifiedBy)
	if !ok {
		if n, ok = auth.NamespaceNamed(r.SystemData.CreatedBy); !ok { // A later patch by a user leaves the namespace's properties.
			return nil
		}
	}
	identity, own := auth.NamespaceIdentity(n), namespaceIn(n.Cluster, n.Name)
	governs, err := g.policy.May(ctx, identity, auth.Access{Verb: auth.Govern, ID: g.environment})
	if err != nil {
		return err
	}
	if g.approved, g.home = append(g.approved, own), append(g.home, own); governs {
		g.named = append(g.named, own)
		return nil
	}
	contributes, err := g.policy.May(ctx, identity, auth.Access{Verb: auth.Write, ID: g.environment})
	if g.named, g.writer = []core.Namespace{g.named[0], own}, own; !contributes && !auth.RecipeMayRequest(r.ID.Type()) {
		g.named = slices.Delete(g.named, 0, 1)
	}
	return err
}
