package recipe

import (
	"cmp"
	"context"
	"fmt"
	"path"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/core/workload"
)

// resolveDefaults records the environment and the application that the namespace supplies to a Recipe that names none.
func (p *pass) resolveDefaults(ctx context.Context) error {
	var err error
	if p.moves, err = p.mayMove(ctx); err != nil {
		return err
	}

	var defaults radapp.NamespaceDefaults
	if p.moves {
		defaults, err = p.namespace.DefaultsIn(ctx, reference(p.recipe, p.r.Cluster), p.recipe.Annotations[workload.AnnotationMoveTo])
	} else {
		defaults, err = p.defaultsInPlace(ctx)
	}
	if err != nil {
		return err
	}

	if defaults != p.recipe.Status.Defaults {
		p.recipe.Status.Defaults = defaults
		p.r.Waker.Track(pairing.Object{Kind: Kind, Namespace: p.recipe.Namespace, Name: p.recipe.Name}, true, p.trackedIDs()...)
	}
	return nil
}

// mayMove reports whether the Recipe is asked to move, and leaves no data behind. The spec alone does not show that, because it may have
// got its values together with the request.
func (p *pass) mayMove(ctx context.Context) (bool, error) {
	spec := p.recipe.Spec
	requested := p.recipe.Annotations[workload.AnnotationMoveTo] != "" && spec.Environment == ""
	if !requested || !recipespec.HasValues(spec) || p.recipe.Status.ContinuedResource != "" {
		return false, nil
	}

	resources := append([]pairing.Former{{ID: p.record.Resource, APIVersion: p.record.APIVersion}}, p.record.Previous...)
	for _, r := range resources {
		id, err := core.ParseID(r.ID)
		if err != nil {
			return false, nil // Without a record, the namespace may have data that only its placements lead to.
		}
		live, _, err := p.r.Server.Get(ctx, id, r.APIVersion)
		if core.IsCode(err, core.CodeNotFound) || (core.IsCode(err, core.CodeForbidden) && len(p.record.Previous) > 0) {
			continue // The move has not written it yet.
		}
		if err != nil {
			return false, err
		}
		if !recipespec.OnlyHasValues(live) {
			return false, nil
		}
	}
	return true, nil
}

// defaultsInPlace returns the defaults with which a Recipe keeps its resource, or finds an earlier one.
func (p *pass) defaultsInPlace(ctx context.Context) (radapp.NamespaceDefaults, error) {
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
		return defaults, err
	}
	if stays || defaults == (radapp.NamespaceDefaults{}) {
		return defaults, nil
	}

	earlier, err := p.r.Server.Placements(ctx, spec.Type, path.Base(cmp.Or(spec.Continues, p.recipe.Name)))
	if err != nil {
		return defaults, fmt.Errorf(
			"cannot look for an earlier resource of this Recipe, which the namespace's defaults must not replace: %w", err)
	}
	ref.Defaults = defaults
	return ref.Rejoin(earlier), nil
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
