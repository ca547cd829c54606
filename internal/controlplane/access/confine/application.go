package confine

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// checkTenant keeps the groups of one environment out of each other's namespaces. An application of Radius.Core may only have a
// namespace that is granted to its group, and that namespace is then closed to the resources of all groups without such a grant.
// An application without the grant closes nothing, so nobody can take a namespace from its users by naming it.
func (g *guard) checkTenant(ctx context.Context, a extension.Access, ns namespaceInfo) error {
	if g.tenant.IsZero() || slices.Contains(g.home, namespaceIn(a.Cluster, a.Namespace)) || g.grantedTo(g.tenant, a, ns) {
		return nil
	}
	groups, err := g.groupsWithApplicationIn(ctx, a.Namespace)
	if err != nil || !slices.ContainsFunc(groups, func(group core.ID) bool { return group.Equal(g.tenant) || g.grantedTo(group, a, ns) }) {
		return err
	}
	return forbidden("namespace %[1]s is that of an application, and is not granted to resource group %[2]s: use a namespace with the name "+
		"of the group, or have a cluster administrator add %[2]s to the namespace's annotation %[3]s", a.Namespace, g.tenant.Name(),
		GroupsAnnotation)
}

// groupsWithApplicationIn returns the groups of the environment's applications of Radius.Core that name a namespace. It leaves out
// those that were created for Kubernetes objects. The applications are read once for each run.
func (g *guard) groupsWithApplicationIn(ctx context.Context, namespace string) ([]core.ID, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.applicationGroups != nil {
		return g.applicationGroups[namespace], nil
	}
	groups := map[string][]core.ID{}
	q := store.Query{Type: application.TypeApplicationNext, Environment: g.environment, Limit: 200}
	err := store.VisitAll(ctx, g.policy.Store, q, func(r core.Resource, _ []core.Output) error {
		if name := recipe.NamespaceOf(propertiesOf(r)); name != "" && !r.Implicit {
			groups[name] = append(groups[name], r.ID.Scope())
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	g.applicationGroups = groups
	return groups[namespace], nil
}
