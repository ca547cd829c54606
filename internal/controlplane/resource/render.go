package resource

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// What Radial renders itself ([Kind].Renders) is run where recipes are, by a
// driver of its own, and is given more: what its connections carry to a
// workload, what else it refers to, and the key by which data is hashed.

// hashKeySecret is the name among a row's secrets of the key by which the
// resource's connection data and its recipe's inputs are hashed. It lives as long
// as the resource, so that equal data has an equal hash in every run. The API
// never shows it.
const hashKeySecret = "$hash-key"

// sealHashKey gives a row its key when it has none that opens.
func (p *Provider) sealHashKey(r *core.Resource) error {
	if key, _ := p.openRandom(*r, hashKeySecret); key != nil {
		return nil
	}
	return p.sealRandom(r, hashKeySecret)
}

// rendering completes the request of what Radial renders.
func (c *Controller) rendering(ctx context.Context, job *worker.Job, kind Kind, props map[string]any, req *recipe.Request) error {
	var err error
	if req.HashKey, err = c.p.openRandom(job.Resource, hashKeySecret); err != nil {
		return err
	}
	if kind.Edges == nil {
		return nil
	}
	for _, e := range kind.Edges(job.Resource.ID, props) {
		used, err := c.connected(ctx, job.Resource, c.p.present(e.To))
		if err != nil {
			return core.Errorf(core.CodeOf(err), "%s is used by %s: %w", e.To, job.Resource.ID, err)
		}
		if req.Uses == nil {
			req.Uses = map[string]core.Resource{}
		}
		used.Properties = used.opened
		req.Uses[e.To.Key()] = used.Resource
	}
	return nil
}
