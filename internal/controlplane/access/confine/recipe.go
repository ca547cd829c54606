package confine

import (
	"context"
	"errors"

	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// maxAncestors limits the length of the chain that ancestry returns.
const maxAncestors = 16

var _ authority.Policy = (*Policy)(nil)

// ForRecipe implements [authority.Policy] for recipes and rendered containers. A run is unrestricted if only root has written
// its inputs.
func (p *Policy) ForRecipe(ctx context.Context, s authority.Subject) (authority.Rights, error) {
	if s.Load == nil {
		s.Load = func(ctx context.Context, id core.ID) (core.Resource, error) {
			stored, _, err := p.Store.Get(ctx, id)
			return stored, err
		}
	}
	chain, err := ancestry(ctx, s.Load, s.Resource)
	if err != nil {
		return authority.Rights{}, err
	}
	origin := chain[len(chain)-1]
	// The store may have changed since the run read its environment and its pack, so those copies count too.
	if writers(origin) == resource.WritersRoot && !s.Confined && p.Trusts(s.Environment) && p.Trusts(s.Code.Pack) {
		others, err := configuredByOthers(ctx, s.Load, chain)
		switch {
		case err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(errors.Unwrap(err), core.CodeNotFound):
			return authority.Rights{}, err
		case !others:
			return authority.Rights{Guard: extension.Unrestricted}, nil
		}
	}
	g := &guard{policy: p, group: s.Environment.ID.Scope()}
	if err := g.limitTo(ctx, s.Environment); err != nil {
		return authority.Rights{}, err
	}
	g.tenant, g.home = origin.ID.Scope(), []core.Namespace{g.named[0]}
	if owner := origin.Owner; !owner.IsZero() {
		// The other entries of allowedNamespaces are the environment's other users.
		own := namespaceIn(owner.Cluster, owner.Namespace)
		g.named, g.approved, g.home = []core.Namespace{g.named[0], own}, append(g.approved, own), append(g.home, own)
	} else if err := g.limitToWriter(ctx, origin); err != nil {
		return authority.Rights{}, err
	}
	return authority.Rights{Guard: g, Namespaces: g.named}, nil
}

// Trusts implements [authority.Policy].
func (p *Policy) Trusts(r core.Resource) bool { return writers(r) != resource.WritersOthers }

// ForSecret implements [recipeconfig.Policy]. The guard is unrestricted if only root has written the environment and holder.
func (p *Policy) ForSecret(ctx context.Context, environment, holder core.Resource) (extension.Guard, error) {
	if writers(environment) == resource.WritersRoot && writers(holder) == resource.WritersRoot {
		return extension.Unrestricted, nil
	}
	// An environment that is being written may name unapproved namespaces, so the stored one decides.
	stored, _, err := p.Store.Get(ctx, environment.ID)
	if err != nil {
		return nil, err
	}
	g := &guard{policy: p, group: environment.ID.Scope()}
	return g, g.limitTo(ctx, stored)
}

// loader reads a resource as the run sees it.
type loader = func(context.Context, core.ID) (core.Resource, error)

// ancestry returns r, the resource whose recipe wrote r, and so on.
func ancestry(ctx context.Context, get loader, r core.Resource) ([]core.Resource, error) {
	chain := []core.Resource{r}
	for len(chain) < maxAncestors && r.Owner.IsZero() && r.SystemData.LastModifiedByType == "Application" {
		id, err := core.ParseID(r.SystemData.LastModifiedBy)
		if err != nil {
			break // A ServiceAccount wrote it.
		}
		if r, err = get(ctx, id); core.IsCode(err, core.CodeNotFound) {
			break
		} else if err != nil {
			return nil, err
		}
		chain = append(chain, r)
	}
	return chain, nil
}

// configuredByOthers reports whether somebody other than root has written the
// application, the environment, its settings or a recipe pack of one of the resources.
func configuredByOthers(ctx context.Context, get loader, resources []core.Resource) (bool, error) {
	others := false
	load := func(ctx context.Context, id core.ID) (core.Resource, error) {
		if id.IsZero() {
			return core.Resource{}, nil
		}
		r, err := get(ctx, id)
		others = others || writers(r) == resource.WritersOthers
		return r, err
	}
	for _, r := range resources {
		if _, err := load(ctx, r.Application); err != nil {
			return true, err
		}
		environment, err := load(ctx, r.Environment)
		if err != nil {
			return true, err
		}
		// Two recipes for one type fail an apply, but must not fail a deletion.
		if _, err := recipe.ReadEnvironment(ctx, environment, load); err != nil && !core.IsCode(err, core.CodeConflict) {
			return true, err
		}
		for _, id := range recipeconfig.SettingsOf(propertiesOf(environment)) {
			if _, err := load(ctx, id); err != nil && !core.IsCode(err, core.CodeNotFound) {
				return true, err
			}
		}
	}
	return others, nil
}

// writers returns whether root or other callers have written a resource. An unreadable status counts as other
// callers.
func writers(r core.Resource) resource.Writers {
	status, err := resource.ReadStatus(r)
	if err != nil {
		return resource.WritersOthers
	}
	return status.Authorship.Writers
}
