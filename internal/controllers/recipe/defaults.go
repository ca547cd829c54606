package recipe

import (
	"cmp"
	"context"
	"fmt"
	"path"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core/team"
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

// checkTeam keeps a new Recipe of a team out of the default environment, unless its namespace already has data there.
func (p *pass) checkTeam(ctx context.Context) error {
	if p.record.Resource != "" {
		return nil
	}
	missed, err := p.namespace.MissedTeam(ctx, p.r.Server, reference(p.recipe, p.r.Cluster))
	if err != nil || missed == nil {
		return err
	}

	cause, nextStep := team.DescribeMissed(*missed, p.recipe.Namespace)
	if missed.UsesDefault {
		p.r.events.Eventf(p.recipe, nil, corev1.EventTypeWarning, "OutsideTeamEnvironment", "Provision", "%s; %s", cause, nextStep)
		return nil
	}
	return &waitingError{reason: radapp.ReasonEnvironmentRefused, message: cause + "; " + nextStep, after: p.r.MaxRetry, failed: true}
}

// recallDefaults lets a deleted Recipe that has lost its status find its resource.
func (p *pass) recallDefaults(ctx context.Context) error {
	if p.record.Resource != "" {
		return nil
	}
	return p.resolveDefaults(ctx)
}
