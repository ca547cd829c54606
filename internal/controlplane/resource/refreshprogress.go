package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/store"
)

// Progress says whether a resource has run the recipe that now applies to it.
type Progress struct {
	State ProgressState
	// Message describes the failure of a resource in the state [ProgressFailed].
	Message string
}

// ProgressState is the state of a [Progress].
type ProgressState int

const (
	// ProgressPending means that the resource or one of its dependencies has an operation in progress.
	ProgressPending ProgressState = iota
	// ProgressUpdated means that the recipe has run and succeeded.
	ProgressUpdated
	// ProgressFailed means that the recipe has failed, or cannot run with the change.
	ProgressFailed
	// ProgressSkipped means that the resource cannot be refreshed, or no longer uses the recipe.
	ProgressSkipped
)

// CatchUp starts the refresh of a resource that has not yet run the named recipe as it now applies, and returns the
// resource's progress.
func (c *Controller) CatchUp(ctx context.Context, id core.ID, recipeName string) (Progress, error) {
	ctx, _ = redact.With(ctx)
	progress := Progress{State: ProgressSkipped}
	stored, live, err := c.provider.opts.Store.Get(ctx, id)
	if live != nil {
		progress.State = ProgressPending
	} else if err == nil && stored.Tags[radapp.TagRetained] == "" && c.provider.Catalogs().usesRecipe(stored, recipeName) {
		progress, err = c.catchUpIdle(ctx, stored)
	}
	switch {
	case ctx.Err() != nil, core.IsCode(err, core.CodeUnavailable), core.IsCode(err, store.CodeChanged):
		return Progress{}, cmp.Or(err, ctx.Err())
	case core.IsCode(err, core.CodeApprovalRequired):
		return Progress{State: ProgressPending}, nil
	case errors.Is(err, errBrokenByChange), core.IsCode(err, core.CodePlanStale), core.IsCode(err, core.CodePlanRejected):
		return Progress{ProgressFailed, redact.Text(ctx, err.Error())}, nil
	case err != nil: // Any other error means that the resource cannot be refreshed.
		return Progress{State: ProgressSkipped}, nil
	}
	return progress, nil
}

func (c *Controller) catchUpIdle(ctx context.Context, stored core.Resource) (Progress, error) {
	skipped, pending := Progress{State: ProgressSkipped}, Progress{State: ProgressPending}
	r, err := c.openCandidate(ctx, stored)
	if r == nil || err != nil {
		return skipped, err
	}
	inputs, dependencies, err := c.currentInputs(ctx, r)
	if err != nil {
		return skipped, c.blameChange(ctx, r, err)
	}
	ran := r.status.Inputs != nil && r.status.Inputs.Hashes[inputSettings] == inputs.Hashes[inputSettings]
	switch {
	case ran && r.State == core.StateSucceeded:
		return Progress{State: ProgressUpdated}, nil
	case ran:
		return Progress{ProgressFailed, c.lastFailure(ctx, stored)}, nil
	case r.State != core.StateSucceeded && lastRefresh(stored) == nil: // Only its next write runs the recipe.
		return skipped, nil
	case !c.provider.settled(dependencies):
		for _, dependency := range dependencies {
			if !dependency.State.Terminal() {
				return pending, nil
			}
		}
		return skipped, nil
	}
	_, err = c.refresh(ctx, r)
	return pending, err
}

// errBrokenByChange marks an error that a resource has only with a changed recipe.
var errBrokenByChange = errors.New("the changed recipe cannot run")

// blameChange wraps an error from reading the inputs of r in [errBrokenByChange] if the registered recipe has none.
func (c *Controller) blameChange(ctx context.Context, r *candidate, err error) error {
	if _, _, before := c.inputsWith(ctx, r, c.provider.withOpenParameters); before != nil || core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", errBrokenByChange, err)
}

// lastFailure returns the start of the error of a resource's newest operation.
func (c *Controller) lastFailure(ctx context.Context, r core.Resource) string {
	page, err := c.provider.opts.Store.Operations(ctx, store.OperationQuery{Resource: r.ID, Limit: 1})
	if err != nil || len(page.Operations) == 0 || page.Operations[0].Error == nil {
		return "its operation ended in the state " + string(r.State)
	}
	return fmt.Sprintf("%.600s", page.Operations[0].Error.Message)
}

// RetryFailed refreshes a resource whose last operation did not succeed.
func (c *Controller) RetryFailed(ctx context.Context, id core.ID) error {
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
	return p.startRefresh(ctx, r, core.KindRetry, &Refresh{ETag: r.ETag, Depth: 1, Started: p.opts.Now()}, nil)
}
