package topology

// This file finds readers for the views that otherwise follow the store, which has nothing about them.

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// readers returns the selected readers that the request's caller may see, ordered by key, with their health. It waits for the watches that
// the resources with some keys depend on. With found, the nodes have their findings.
func (h *Hub) readers(ctx context.Context, keys []string, selected filter, found bool) ([]*node, []Health, error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, nil, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, nil, err
	}
	defer release()
	if err := m.catchUp(ctx, nil); err != nil {
		return nil, nil, err
	}
	m.awaitClusters(ctx, keys)

	nodes, _ := m.readersFor(r, selected)
	if len(nodes) == 0 {
		return nil, nil, ctx.Err()
	}
	if found {
		defer m.findEdges()()
		m.awaitFindings(ctx)
		nodes, _ = m.readersFor(r, selected)
	}

	keys = make([]string, len(nodes))
	for i, n := range nodes {
		keys[i] = n.key
	}
	return nodes, m.healthOf(r, keys), ctx.Err()
}

// readersFor returns the selected readers that a caller may see, ordered by key, and reports whether there are others.
func (m *model) readersFor(r rights, selected filter) (nodes []*node, hasOthers bool) {
	nodes = slices.DeleteFunc(m.nodesIn(selected), func(n *node) bool { return n.reader == nil })
	all := len(nodes)
	nodes = slices.DeleteFunc(nodes, func(n *node) bool { return !r.seesReader(n) })
	slices.SortFunc(nodes, func(a, b *node) int { return cmp.Compare(a.key, b.key) })
	return nodes, len(nodes) < all
}

// readersAmong is like [model.readersFor] for the members of an application with some records. It waits for their watches, and gaps says
// why readers may be missing. Any other subject has none.
func (m *model) readersAmong(ctx context.Context, r rights, subject string, records []*record) (readers []*record, gaps []string) {
	recipes := slices.DeleteFunc(slices.Clone(records), func(member *record) bool {
		return member.owner.Kind != "Recipe" || !strings.EqualFold(member.application.Value(), subject)
	})
	if len(recipes) == 0 {
		return nil, nil
	}
	m.awaitClusters(ctx, m.withMembers(subject))

	nodes, hasOthers := m.readersFor(r, filter{application: subject})
	for _, n := range nodes {
		readers = append(readers, n.reader)
	}
	if hasOthers {
		gaps = append(gaps, "It has workloads without annotations that read a Recipe's Secret, which only their teams see.")
	}
	for _, recipe := range recipes {
		if m.mayLackReaders(recipe) {
			gaps = append(gaps, "Radial has not read all workloads of namespace "+recipe.owner.Namespace+".")
		}
	}
	return readers, gaps
}

// mayLackReaders reports whether the Recipe of a resource may have readers that the watches do not know.
func (m *model) mayLackReaders(r *record) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	recipes := recipeWatchKey(strings.ToLower(r.owner.Cluster), r.owner.Namespace)
	recipe := m.owner(recipes, r.ownerKey)
	_, known := m.knowsWorkloads(recipes)
	return recipe != nil && len(recipe.secrets) > 0 && !known
}

// ReadersIn returns the readers among the members of an application, as far as the request's caller may see them. owned is the result of
// [Hub.OwnedObjects] for that application.
func (h *Hub) ReadersIn(ctx context.Context, application core.ID, owned []OwnedObject) (all []OwnedObject, _ error) {
	var recipes []string
	for _, o := range owned {
		if o.IsOwner() && o.Kind.Kind == "Recipe" {
			recipes = append(recipes, o.Resource.Key())
		}
	}
	if len(recipes) == 0 || !core.IsApplication(application.Type()) {
		return nil, nil
	}

	nodes, _, err := h.readers(ctx, recipes, filter{application: application.Key()}, false)
	for _, n := range nodes {
		for _, o := range n.reader.ownedObjects() {
			o.IsReader = true
			all = append(all, o)
		}
	}
	return all, err
}

// ReadersOf names the workloads that read the Secret of a resource's Recipe, with or without annotations. last is the Secret that counts if
// the Recipe has gone. If the request's caller may not see the namespace, the only name says so.
func (h *Hub) ReadersOf(ctx context.Context, resource core.ID, recipe core.Owner, last radapp.SecretStatus) ([]string, error) {
	r, err := rightsOf(ctx)
	if err != nil {
		return nil, err
	}
	m, release, err := h.acquire(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	if err := m.catchUp(ctx, nil); err != nil {
		return nil, err
	}
	m.awaitClusters(ctx, []string{resource.Key(), workload.OwnerID(recipe).Key()})

	names, known := m.readersOf(recipe, address.SecretUse{Name: last.Name, Keys: last.Keys})
	switch {
	case !known:
		return nil, core.Errorf(core.CodeUnavailable, "Radial has not read the workloads of its namespace")
	case len(names) > 0 && !r.plane && !r.hasNamespace(recipe.ClusterNamespace()):
		return []string{"at least one, which its team can see"}, nil
	}
	return names, nil
}

func (m *model) readersOf(recipe core.Owner, last address.SecretUse) (names []string, known bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	recipes, written := recipeWatchKey(strings.ToLower(recipe.Cluster), recipe.Namespace), []address.SecretUse{last}
	if o := m.owner(recipes, workload.OwnerID(recipe).Key()); o != nil && o.uid == recipe.UID {
		written = o.secrets
	}

	for _, s := range workloadWatchKeys(recipes.cluster, recipes.namespace) {
		for _, use := range written {
			for _, key := range m.usersOfSecret(s, use.Name) {
				if slices.ContainsFunc(m.owner(s, key).secrets, use.Overlaps) {
					names = append(names, workload.KindOf(s.group, s.kind).Name+" "+s.namespace+"/"+path.Base(key))
				}
			}
		}
	}
	_, known = m.knowsWorkloads(recipes)
	return slices.Compact(slices.Sorted(slices.Values(names))), known || len(written) == 0
}
