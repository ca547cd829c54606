package confine

import (
	"context"
	"encoding/json"

	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipeconfig"
)

// maxAncestors limits the length of the chain that ancestry returns.
const maxAncestors = 16

// ForRecipe returns the guard of a recipe or a rendered container. It returns nil if only root has written the
// inputs of the run.
func (p *Policy) ForRecipe(ctx context.Context, r recipe.Request) (extension.Guard, error) {
	if r.Load == nil {
		r.Load = func(ctx context.Context, id core.ID) (core.Resource, error) {
			stored, _, err := p.Store.Get(ctx, id)
			return stored, err
		}
	}
	chain, err := ancestry(ctx, r.Load, r.Resource)
	if err != nil {
		return nil, err
	}
	origin := chain[len(chain)-1]
	if writers(origin) == resource.WritersRoot && !r.Confined {
		if others, err := configuredByOthers(ctx, r.Load, chain); !others || err != nil {
			return nil, err
		}
	}
	g := &guard{policy: p, group: r.Environment.ID.Scope()}
	if err := g.limitTo(ctx, r.Environment); err != nil {
		return nil, err
	}
	if owner := origin.Owner; !owner.IsZero() {
		// The other entries of allowedNamespaces are the environment's other users.
		own := namespaceIn(owner.Cluster, owner.Namespace)
		g.named, g.approved = []core.Namespace{g.named[0], own}, append(g.approved, own)
	}
	return g, nil
}

// ForSecret returns the guard for a Kubernetes Secret that holder names in the recipe settings of an environment.
// It returns nil if only root has written both.
func (p *Policy) ForSecret(ctx context.Context, environment, holder core.Resource) (extension.Guard, error) {
	if writers(environment) == resource.WritersRoot && writers(holder) == resource.WritersRoot {
		return nil, nil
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
		if _, err := recipe.ReadEnvironment(ctx, environment, load); err != nil {
			return true, err
		}
		var properties map[string]any
		_ = json.Unmarshal(environment.Properties, &properties) // ReadEnvironment has decoded them.
		for _, id := range recipeconfig.SettingsOf(properties) {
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
