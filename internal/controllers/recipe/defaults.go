package recipe

import (
	"cmp"
	"context"
	"fmt"
	"path"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// resolveDefaults records the environment and the application that the namespace supplies to a Recipe that names none.
func (p *pass) resolveDefaults(ctx context.Context) error {
	spec, status := p.recipe.Spec, &p.recipe.Status
	var at pairing.Position
	if p.record.Resource != "" {
		at.Environment = status.Environment
	}
	if status.ContinuedResource == "" { // A continued resource may be in any group.
		at.Resource = p.record.Resource
	}

	ref := reference(p.recipe, p.r.Cluster)
	defaults, stays, err := p.namespace.Defaults(ctx, ref, at)
	if err != nil {
		return err
	}
	if !stays && defaults != (radapp.NamespaceDefaults{}) {
		earlier, err := p.r.Server.Placements(ctx, spec.Type, path.Base(cmp.Or(spec.Continues, p.recipe.Name)))
		if err != nil {
			return fmt.Errorf("cannot look for an earlier resource of this Recipe, which the namespace's defaults must not replace: %w", err)
		}
		ref.Defaults = defaults
		defaults = ref.Rejoin(earlier)
	}

	if defaults != status.Defaults {
		status.Defaults = defaults
		p.r.Waker.Track(pairing.Object{Kind: Kind, Namespace: p.recipe.Namespace, Name: p.recipe.Name}, true, p.trackedIDs()...)
	}
	return nil
}

// recallDefaults lets a deleted Recipe that has lost its status find its resource.
func (p *pass) recallDefaults(ctx context.Context) error {
	if p.record.Resource != "" {
		return nil
	}
	return p.resolveDefaults(ctx)
}
