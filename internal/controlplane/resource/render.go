package resource

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// Resources that Radial renders itself ([Kind].Renders) run through the recipe engine with a dedicated driver.
// Their requests also include the connection data, the other referenced resources, and a hash key.

// hashKeySecret names the secret that holds the key for hashing a resource's connection data and recipe inputs.
// The key lives as long as the resource, so equal data has the same hash in every run. The API never returns
// it.
const hashKeySecret = "$hash-key"

// sealHashKey generates a hash key for r unless it already has one that can be opened.
func (p *Provider) sealHashKey(r *core.Resource) error {
	if key, _ := p.openRandom(*r, hashKeySecret); key != nil {
		return nil
	}
	return p.sealRandom(r, hashKeySecret)
}

// renders reports whether a resource is rendered instead of provisioned by a recipe.
func (p *Provider) renders(id core.ID) bool { return p.opts.Kinds[lower(id.Type())].Renders }

// addRenderInputs adds the hash key and the referenced resources to the request of a rendered resource.
func (c *Controller) addRenderInputs(ctx context.Context, kind Kind, props map[string]any, req *recipe.Request) error {
	var err error
	if req.HashKey, err = c.provider.openRandom(req.Resource, hashKeySecret); err != nil {
		return err
	}
	if kind.Edges == nil {
		return nil
	}
	for _, e := range kind.Edges(req.Resource.ID, props) {
		used, err := c.loadConnected(ctx, req.Resource, c.provider.canonicalID(e.To))
		if err != nil {
			return core.Errorf(core.CodeOf(err), "%s is used by %s: %w", e.To, req.Resource.ID, err)
		}
		if req.Uses == nil {
			req.Uses = map[string]core.Resource{}
		}
		used.Properties = used.ownProperties
		req.Uses[e.To.Key()] = used.Resource
	}
	return nil
}
