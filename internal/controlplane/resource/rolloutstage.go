package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/store"
)

// AdvanceRollouts takes the next step of each rollout in a catalog, and reports whether one is in progress. It must
// then be called again when a resource or the catalog changes. It decides from the stored state alone, so any number
// of processes can call it.
func (c *Controller) AdvanceRollouts(ctx context.Context, catalog core.ID) (active bool, err error) {
	ctx, secrets := redact.With(ctx)
	stored, _, err := c.provider.opts.Store.Get(ctx, catalog)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return false, err
	}
	status, err := ReadStatus(stored)
	for _, rollout := range status.Rollouts {
		active = active || rollout.State == arm.RolloutRunning || rollout.State == arm.RolloutUndoing
		if rollout.applies() || rollout.State == arm.RolloutUndoing {
			err = cmp.Or(err, store.Retry(ctx, "", catalog, func() error { return c.advance(ctx, catalog, rollout.RecipeRef) }))
		}
	}
	return active, secrets.Error(err)
}

func (c *Controller) advance(ctx context.Context, catalog core.ID, ref arm.RecipeRef) error {
	p := c.provider
	r, err := p.loadRollout(ctx, catalog, ref)
	switch {
	case err != nil:
		return err
	case r.State == arm.RolloutUndoing:
		return c.finishUndo(ctx, r)
	case r.applies() && p.superseded(r.catalog.Resource, r.Rollout):
		r.State, r.Failures = arm.RolloutSuperseded, nil
		return p.saveRollout(ctx, r)
	case r.State != arm.RolloutRunning:
		return nil
	}
	var stage stageResult
	for _, id := range r.Current {
		if err := c.observe(ctx, id, r.Name, &stage); err != nil {
			return err
		}
	}
	if len(stage.failures) > 0 {
		r.State, r.Failures = arm.RolloutStopped, stage.failures
		return p.saveRollout(ctx, r)
	}
	if stage.pending {
		return nil
	}
	r.Updated, r.Skipped = r.Updated+stage.updated, r.Skipped+len(r.Current)-stage.updated
	return p.nextStage(ctx, r)
}

// nextStage follows a finished stage with the next one, a pause or the registration.
func (p *Provider) nextStage(ctx context.Context, r *rolloutRow) error {
	users, err := p.usersOf(ctx, r.catalog.ID, r.RecipeRef)
	if err != nil {
		return err
	}
	users = slices.DeleteFunc(users, func(id core.ID) bool { return id.Key() <= r.Through })
	pause := r.Pause && len(r.Current) > 0
	r.Current, r.Total = nil, r.Updated+r.Skipped+len(users)
	switch {
	case len(users) == 0:
		return p.register(ctx, r)
	case pause:
		r.State = arm.RolloutPaused
	default:
		r.Current = users[:min(len(users), r.Stages[min(r.Stage, len(r.Stages)-1)])]
		r.Stage, r.Through = r.Stage+1, r.Current[len(r.Current)-1].Key()
	}
	return p.saveRollout(ctx, r)
}

// register finishes a rollout and registers its change in one transaction. It stops the rollout if the catalog no
// longer accepts the change.
func (p *Provider) register(ctx context.Context, r *rolloutRow) error {
	var w store.Write
	proposal, err := p.openProposal(r.catalog.Resource, r.Rollout)
	if err == nil {
		redact.Add(ctx, proposal.Secrets)
		w, _, err = p.prepareRegistration(ctx, r.catalog.Resource, proposal.Change, Request{SystemData: r.Author})
	}
	if ctx.Err() != nil || core.IsCode(err, core.CodeUnavailable) {
		return cmp.Or(err, ctx.Err())
	}
	if err != nil {
		r.State = arm.RolloutStopped
		r.Failures = []arm.RolloutFailure{{ID: r.catalog.ID.String(), Message: redact.Text(ctx, err.Error())}}
		return p.saveRollout(ctx, r)
	}
	r.State = arm.RolloutSucceeded
	r.nextRevision()
	w.Resource.Secrets = r.catalog.Secrets
	if w.Resource.Status, err = r.catalog.status.encode(); err != nil { // The start has recorded the authorship.
		return err
	}
	p.opts.Sealer.Stamp(&w.Resource)
	_, err = p.opts.Sealer.Accept(withoutQuota(ctx), p.opts.Store, w)
	return err
}

// finishUndo ends a rollout once the resources that it had reached have run the registered recipe.
func (c *Controller) finishUndo(ctx context.Context, r *rolloutRow) error {
	users, err := c.provider.usersOf(ctx, r.catalog.ID, r.RecipeRef)
	if err != nil {
		return err
	}
	var result stageResult
	for _, id := range slices.Backward(users) { // The last ones are refreshed last, so most calls end early.
		if id.Key() > r.Through {
			continue
		}
		if err := c.observe(ctx, id, r.Name, &result); err != nil || result.pending {
			return err
		}
	}
	r.State, r.Updated, r.Skipped = arm.RolloutUndone, 0, 0
	r.Failures = result.failures[:min(len(result.failures), maxStageSize)]
	return c.provider.saveRollout(ctx, r)
}

// stageResult sums up the resources of a stage. Those that it does not mention are skipped.
type stageResult struct {
	updated  int
	pending  bool
	failures []arm.RolloutFailure
}

// observe adds a resource to the result of its stage. It starts the refresh if that has not happened yet.
func (c *Controller) observe(ctx context.Context, id core.ID, recipeName string, stage *stageResult) error {
	ctx, _ = redact.With(ctx)
	stored, live, err := c.provider.opts.Store.Get(ctx, id)
	if live != nil {
		stage.pending = true
	} else if err == nil && stored.Tags[radapp.TagRetained] == "" && c.provider.usesRecipe(stored, recipeName) {
		err = c.observeIdle(ctx, stored, stage)
	}
	if ctx.Err() != nil || core.IsCode(err, core.CodeUnavailable) || core.IsCode(err, store.CodeChanged) {
		return cmp.Or(err, ctx.Err())
	}
	if errors.Is(err, errBrokenByChange) {
		stage.failures = append(stage.failures, arm.RolloutFailure{ID: id.String(), Message: redact.Text(ctx, err.Error())})
	}
	return nil // Any other error means that the resource cannot be refreshed.
}

func (c *Controller) observeIdle(ctx context.Context, stored core.Resource, stage *stageResult) error {
	r, err := c.openCandidate(ctx, stored)
	if r == nil || err != nil {
		return err
	}
	inputs, dependencies, err := c.currentInputs(ctx, r)
	if err != nil {
		return c.blameChange(ctx, r, err)
	}
	ran := r.status.Inputs != nil && r.status.Inputs.Hashes[inputSettings] == inputs.Hashes[inputSettings]
	switch {
	case ran && r.State == core.StateSucceeded:
		stage.updated++
	case ran:
		stage.failures = append(stage.failures, arm.RolloutFailure{ID: r.ID.String(), Message: c.provider.lastFailure(ctx, stored)})
	case r.State != core.StateSucceeded && lastRefresh(stored) == nil: // Only its next write runs the recipe.
	case !c.provider.settled(dependencies):
		for _, dependency := range dependencies {
			stage.pending = stage.pending || !dependency.State.Terminal()
		}
	default:
		_, err = c.refresh(ctx, r)
		stage.pending = stage.pending || err == nil
	}
	return err
}

// lastFailure returns the start of the error of a resource's newest operation.
func (p *Provider) lastFailure(ctx context.Context, r core.Resource) string {
	page, err := p.opts.Store.Operations(ctx, store.OperationQuery{Resource: r.ID, Limit: 1})
	if err != nil || len(page.Operations) == 0 || page.Operations[0].Error == nil {
		return "its operation ended in the state " + string(r.State)
	}
	return fmt.Sprintf("%.600s", page.Operations[0].Error.Message)
}

// retryFailed refreshes a resource whose last operation did not succeed.
func (c *Controller) retryFailed(ctx context.Context, id core.ID) error {
	p := c.provider
	stored, live, err := p.opts.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || live != nil || stored.State == core.StateSucceeded || stored.Tags[radapp.TagRetained] != "" {
		return nil
	}
	if err != nil {
		return err
	}
	page, err := p.opts.Store.Operations(ctx, store.OperationQuery{Resource: id, Limit: 1})
	if err != nil || len(page.Operations) > 0 && page.Operations[0].Verb == core.VerbDelete { // A run would undo the deletion.
		return err
	}
	r, err := c.openCandidate(ctx, stored)
	if r == nil || err != nil {
		return err
	}
	return p.startRefresh(ctx, r, &Refresh{ETag: r.ETag, Depth: 1, Started: p.opts.Now()})
}
