package refresh

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// Progress says whether a resource has run the recipe that now applies to it.
type Progress struct {
	State ProgressState
	// Message describes the failure of a resource in the state [ProgressFailed].
	Message string
	// Unapproved means that the refresh waits for an approval in the resource's environment, or was rejected there.
	Unapproved bool
	// Running means that the resource is pending until its operation ends.
	Running bool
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
func (s *Service) CatchUp(ctx context.Context, id core.ID, recipeName string) (Progress, error) {
	ctx, _ = redact.With(ctx)
	progress := Progress{State: ProgressSkipped}
	stored, live, err := s.provider.Store.Get(ctx, id)
	if live != nil {
		progress = Progress{State: ProgressPending, Running: true}
		s.supersedeOutdated(ctx, stored, *live)
	} else if err == nil && stored.Tags[radapp.TagRetained] == "" && registration.New(s.provider).UsesRecipe(stored, recipeName) {
		progress, err = s.catchUpIdle(ctx, stored)
	}
	switch {
	case ctx.Err() != nil, core.IsCode(err, core.CodeUnavailable), core.IsCode(err, store.CodeChanged):
		return Progress{}, cmp.Or(err, ctx.Err())
	case core.IsCode(err, core.CodeApprovalRequired):
		return Progress{State: ProgressPending, Unapproved: true}, nil
	case errors.Is(err, ErrBrokenByChange), core.IsCode(err, core.CodePlanStale), core.IsCode(err, core.CodePlanRejected):
		rejected := core.IsCode(err, core.CodePlanRejected)
		return Progress{State: ProgressFailed, Message: redact.Text(ctx, err.Error()), Unapproved: rejected}, nil
	case err != nil: // Any other error means that the resource cannot be refreshed.
		return Progress{State: ProgressSkipped}, nil
	}
	return progress, nil
}

// supersedeOutdated cancels a refresh that only waits for the readiness of objects with settings that no longer apply. The undo of a
// change whose pods cannot start would otherwise leave them down until that wait has timed out.
func (s *Service) supersedeOutdated(ctx context.Context, stored core.Resource, op core.Operation) {
	if op.Kind != core.KindRefresh && op.Kind != core.KindRetry {
		return
	}
	if waits, _ := worker.OnlyWaits(ctx, s.history, op); !waits { // After any error here, the operation ends by itself.
		return
	}
	r, _ := s.provider.Open(ctx, stored)
	if r == nil || r.Decoded.Inputs == nil {
		return
	}

	inputs, _, err := s.currentInputs(ctx, r)
	if err != nil {
		return
	}
	if inputs.Hashes[provision.InputSettings] != r.Decoded.Inputs.Hashes[provision.InputSettings] {
		reason := core.Errorf(core.CodeCanceled, "the operation only waited for readiness, and its recipe has changed again")
		s.provider.Admitter.Cancel(ctx, op.ID, reason)
	}
}

func (s *Service) catchUpIdle(ctx context.Context, stored core.Resource) (Progress, error) {
	skipped, pending := Progress{State: ProgressSkipped}, Progress{State: ProgressPending}
	r, err := s.provider.Open(ctx, stored)
	if r == nil || err != nil {
		return skipped, err
	}
	inputs, dependencies, err := s.currentInputs(ctx, r)
	if err != nil {
		return skipped, s.BlameChange(ctx, r, err)
	}
	ran := r.Decoded.Inputs != nil && r.Decoded.Inputs.Hashes[provision.InputSettings] == inputs.Hashes[provision.InputSettings]
	switch {
	case ran && r.Decoded.Refused != "":
		return Progress{State: ProgressFailed, Message: r.Decoded.Refused}, nil
	case ran && r.State == core.StateSucceeded:
		return Progress{State: ProgressUpdated}, nil
	case ran:
		return Progress{State: ProgressFailed, Message: s.lastFailure(ctx, stored)}, nil
	case AwaitsWrite(stored): // Only its next write runs the recipe.
		return skipped, nil
	case !s.Settled(dependencies):
		for _, dependency := range dependencies {
			if !dependency.State.Terminal() {
				return pending, nil
			}
		}
		return skipped, nil
	}
	_, err = s.refreshWith(ctx, r, inputs, dependencies, false)
	return pending, err
}

// ErrBrokenByChange marks an error that a resource has only with a changed recipe.
var ErrBrokenByChange = errors.New("the changed recipe cannot run")

// BlameChange takes the error from reading the inputs of r with a changed recipe. It wraps the error in [ErrBrokenByChange] if the inputs
// can be read with the registered recipe, unless the error is an outage.
func (s *Service) BlameChange(ctx context.Context, r *resource.Opened, err error) error {
	_, _, before := s.controller.InputsWith(ctx, r, s.provider.WithOpenParameters)
	if before != nil || core.IsCode(err, core.CodeUnavailable) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrBrokenByChange, err)
}

// lastFailure returns the start of the error of a resource's newest operation.
func (s *Service) lastFailure(ctx context.Context, r core.Resource) string {
	page, err := s.provider.Store.Operations(ctx, store.OperationQuery{Resource: r.ID, Limit: 1})
	if err != nil || len(page.Operations) == 0 || page.Operations[0].Error == nil {
		return "its operation ended in the state " + string(r.State)
	}
	return fmt.Sprintf("%.600s", page.Operations[0].Error.Message)
}

// RetryFailed refreshes a resource whose last operation did not succeed.
func (s *Service) RetryFailed(ctx context.Context, id core.ID) error {
	stored, live, err := s.provider.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) || live != nil || stored.State == core.StateSucceeded || stored.Tags[radapp.TagRetained] != "" {
		return nil
	}
	if err != nil {
		return err
	}
	page, err := s.provider.Store.Operations(ctx, store.OperationQuery{Resource: id, Limit: 1})
	if err != nil || len(page.Operations) > 0 && page.Operations[0].Verb == core.VerbDelete { // A run would undo the deletion.
		return err
	}
	r, err := s.provider.Open(ctx, stored)
	if r == nil || err != nil {
		return err
	}
	return s.startRefresh(ctx, r, core.KindRetry, &record{ETag: r.ETag, Depth: 1, Started: s.provider.Now()}, nil)
}
