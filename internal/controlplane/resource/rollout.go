package resource

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/document"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/seal"
)

// A rollout is stored in the row of its recipe's catalog. The resources that it has reached see the changed recipe
// and are refreshed as after any other change. The transaction that finishes the rollout registers the change.

const (
	// rolloutSecret is the prefix of the secrets that hold the proposals of unfinished rollouts.
	rolloutSecret = "$rollout/"
	maxStages     = 20
	maxStageSize  = 200
)

// Rollout is the stored state of the newest rollout of a recipe.
type Rollout struct {
	arm.Rollout
	Stages []int `json:"stages"`
	Pause  bool  `json:"pause,omitempty"`
	// Through is the key of the last resource that the rollout has reached. It reaches resources in the order of their keys.
	Through string `json:"through,omitempty"`
	// Current lists the resources of the unfinished stage.
	Current []core.ID `json:"current,omitempty"`
	// Author becomes the last writer of the catalog.
	Author core.SystemData `json:"author"`
}

// applies reports whether the resources that the rollout has reached use the changed recipe.
func (r *Rollout) applies() bool {
	return r.State == arm.RolloutRunning || r.State == arm.RolloutPaused || r.State == arm.RolloutStopped
}

func (r *Rollout) secretName() string { return rolloutSecret + r.ResourceType + "/" + r.Name }

// isInternalSecret reports whether the API never returns the named secret of a resource.
func isInternalSecret(name string) bool {
	return name == store.InputsSecret || name == hashKeySecret || strings.HasPrefix(name, rolloutSecret)
}

// catalogsFor returns [recipe.Request].OpenParameters for a resource. It applies the rollouts that have reached it.
func (p *Provider) catalogsFor(id core.ID) func(context.Context, core.Resource) (core.Resource, error) {
	return func(ctx context.Context, catalog core.Resource) (core.Resource, error) {
		catalog, err := p.withOpenParameters(ctx, catalog)
		if err != nil || len(catalog.Secrets) == 0 {
			return catalog, err
		}
		status, err := ReadStatus(catalog)
		for _, r := range status.Rollouts {
			if !r.applies() || id.Key() > r.Through || !strings.EqualFold(r.ResourceType, id.Type()) || p.superseded(catalog, r) {
				continue
			}
			proposal, err := p.openProposal(catalog, r)
			if err != nil {
				return catalog, err
			}
			if catalog, err = p.withProposal(ctx, catalog, proposal); err != nil {
				return catalog, err
			}
		}
		return catalog, err
	}
}

// superseded reports whether the template that a rollout replaces is no longer registered.
func (p *Provider) superseded(catalog core.Resource, r *Rollout) bool {
	props, _ := decode(catalog.Properties) // Unreadable properties have no registration.
	entry, err := p.findRegistration(catalog.ID, props, r.RecipeRef)
	return err != nil || entry.template() != r.From
}

func (p *Provider) openProposal(catalog core.Resource, r *Rollout) (proposal Proposal, err error) {
	v, err := p.openSecret(catalog.ID, r.secretName(), catalog.Secrets[r.secretName()])
	if text, _ := v.(string); err == nil {
		err = document.Unmarshal([]byte(text), &proposal)
	}
	return proposal, err
}

// rolloutRow is a catalog with the rollout of one of its recipes, whose State is empty if there has been none.
type rolloutRow struct {
	catalog candidate
	*Rollout
}

func (p *Provider) loadRollout(ctx context.Context, catalog core.ID, ref arm.RecipeRef) (row *rolloutRow, err error) {
	row = &rolloutRow{}
	c := &row.catalog
	if c.Resource, _, err = p.opts.Store.Get(ctx, catalog); err != nil {
		return nil, err
	}
	if c.status, err = ReadStatus(c.Resource); err != nil {
		return nil, err
	}
	ref = p.canonicalRecipe(ref)
	if i := slices.IndexFunc(c.status.Rollouts, func(r *Rollout) bool { return r.RecipeRef == ref }); i >= 0 {
		row.Rollout = c.status.Rollouts[i]
	} else {
		row.Rollout = &Rollout{Rollout: arm.Rollout{RecipeRef: ref}}
		c.status.Rollouts = append(c.status.Rollouts, row.Rollout)
	}
	secrets := map[string]json.RawMessage{}
	maps.Copy(secrets, c.Secrets)
	c.Secrets = secrets
	if c.tv, err = p.opts.Types.Lookup(catalog.Type(), c.APIVersion); err != nil {
		return nil, err
	}
	if c.props, err = decode(c.Properties); err != nil {
		return nil, err
	}
	c.edges, err = p.edges(c.ID, c.tv, c.props)
	return row, err
}

// nextRevision prepares the row for storing a change of the rollout.
func (r *rolloutRow) nextRevision() {
	if r.Revision++; !r.applies() {
		r.Current = nil
		delete(r.catalog.Secrets, r.secretName())
	}
}

func (p *Provider) saveRollout(ctx context.Context, r *rolloutRow) error {
	r.nextRevision()
	return p.commitStatus(ctx, &r.catalog, nil)
}

// editRollout changes a rollout and stores it. It calls edit again if the catalog changes concurrently.
func (p *Provider) editRollout(
	ctx context.Context, catalog core.ID, ref arm.RecipeRef, edit func(*rolloutRow) error,
) (out arm.Rollout, err error) {
	err = store.Retry(ctx, "", catalog, func() error {
		r, err := p.loadRollout(ctx, catalog, ref)
		if err != nil {
			return err
		}
		if err := edit(r); err != nil {
			return err
		}
		err = p.saveRollout(ctx, r)
		out = r.Rollout.Rollout
		return err
	})
	return out, err
}

// requireUnfinished returns an error unless the rollout can be paused, resumed or undone.
func (r *rolloutRow) requireUnfinished() error {
	switch {
	case r.State == "":
		return core.Errorf(core.CodeNotFound, "recipe %.80q for %.200q in %s has no rollout: start one with radial recipe rollout",
			r.Name, r.ResourceType, r.catalog.ID)
	case !r.applies():
		return core.Errorf(core.CodeConflict, "the rollout from %s to %s is %s: to change the recipe again, start another rollout",
			r.From, r.To, r.State)
	}
	return nil
}

// Rollout returns the newest rollout of a recipe.
func (c *Controller) Rollout(ctx context.Context, catalog core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	r, err := c.provider.loadRollout(ctx, catalog, q.RecipeRef)
	if err != nil {
		return arm.Rollout{}, err
	}
	if r.State == "" {
		err = r.requireUnfinished()
	}
	return r.Rollout.Rollout, err
}

// StartRollout stores a rollout, which [Controller.AdvanceRollouts] then carries out.
func (c *Controller) StartRollout(ctx context.Context, catalog core.ID, q arm.RolloutStart, author core.SystemData) (arm.Rollout, error) {
	if len(q.Stages) == 0 {
		q.Stages = []int{1, 5, 25}
	}
	if len(q.Stages) > maxStages || slices.Min(q.Stages) < 1 || slices.Max(q.Stages) > maxStageSize {
		return arm.Rollout{}, core.Errorf(core.CodeInvalidContent, "stages must list at most %d sizes, each from 1 to %d",
			maxStages, maxStageSize).WithTarget("stages")
	}
	p := c.provider
	return p.editRollout(ctx, catalog, q.RecipeRef, func(r *rolloutRow) error {
		if r.applies() && !p.superseded(r.catalog.Resource, r.Rollout) {
			return core.Errorf(core.CodeConflict, "the rollout to %s is %s: finish it with radial recipe rollout resume, "+
				"or end it with radial recipe rollout undo", r.To, r.State)
		}
		proposal, err := p.Propose(ctx, catalog, q.RecipeChange)
		if err != nil {
			return err
		}
		if proposal.Empty {
			return core.Errorf(core.CodeInvalidContent, "the recipe is already registered with these settings: "+
				"to roll out new content of a tag, give its digest in the template path")
		}
		entry, err := p.findRegistration(catalog, r.catalog.props, r.RecipeRef)
		if err != nil {
			return err
		}
		progress := arm.Rollout{RecipeRef: r.RecipeRef, State: arm.RolloutRunning, Revision: r.Revision, From: entry.template()}
		entry.apply(proposal.Change)
		progress.To = entry.template()
		*r.Rollout = Rollout{Rollout: progress, Stages: q.Stages, Pause: q.Pause, Author: author}
		r.catalog.status.Authorship = proposal.Authorship // The first stage must already run with the caller's permissions.
		raw, err := json.Marshal(proposal)
		if err == nil {
			r.catalog.Secrets[r.secretName()], err = p.opts.Sealer.Seal(r.catalog.ID, seal.SecretPath(r.secretName()), string(raw))
		}
		return err
	})
}

// PauseRollout starts no further stage of a rollout.
func (c *Controller) PauseRollout(ctx context.Context, catalog core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return c.provider.editRollout(ctx, catalog, q.RecipeRef, func(r *rolloutRow) error {
		if r.State == arm.RolloutRunning {
			r.State = arm.RolloutPaused
		}
		return r.requireUnfinished()
	})
}

// ResumeRollout continues a rollout, and retries or skips the resources that stopped it.
func (c *Controller) ResumeRollout(ctx context.Context, catalog core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return c.provider.editRollout(ctx, catalog, q.RecipeRef, func(r *rolloutRow) error {
		if err := r.requireUnfinished(); err != nil {
			return err
		}
		for _, failure := range r.Failures {
			switch i := slices.IndexFunc(r.Current, func(id core.ID) bool { return id.String() == failure.ID }); {
			case i < 0:
			case q.SkipFailed:
				r.Current, r.Skipped = slices.Delete(r.Current, i, i+1), r.Skipped+1
			default:
				if err := c.retryFailed(ctx, r.Current[i]); err != nil {
					return err
				}
			}
		}
		r.State, r.Failures = arm.RolloutRunning, nil
		return nil
	})
}

// UndoRollout returns the resources that a rollout has reached to the registered recipe.
func (c *Controller) UndoRollout(ctx context.Context, catalog core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return c.provider.editRollout(ctx, catalog, q.RecipeRef, func(r *rolloutRow) error {
		err := r.requireUnfinished()
		r.State, r.Failures = arm.RolloutUndoing, nil
		return err
	})
}
