package rollout

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// advanceRecipeSet takes the next step of each rollout in a recipe set, and reports whether one is in progress. It must
// then be called again when a resource or the recipe set changes. It decides from the stored state alone, so any number
// of processes can call it.
func (s *Service) advanceRecipeSet(ctx context.Context, recipeSet core.ID, known *knownProgress) (active bool, err error) {
	ctx, secrets := redact.With(ctx)
	stored, _, err := s.Store.Get(ctx, recipeSet)
	if err != nil && !core.IsCode(err, core.CodeNotFound) {
		return false, err
	}
	rollouts, err := registration.RolloutsOf(stored)
	for _, rollout := range rollouts {
		active = active || rollout.State == arm.RolloutRunning || rollout.State == arm.RolloutUndoing
		if rollout.Applies() || rollout.State == arm.RolloutUndoing {
			err = cmp.Or(err, store.Retry(ctx, "", recipeSet, func() error { return s.advance(ctx, recipeSet, rollout.RecipeRef, known) }))
		}
	}
	return active, secrets.Error(err)
}

func (s *Service) advance(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef, known *knownProgress) error {
	r, err := s.Registrations.LoadRollout(ctx, recipeSet, ref)
	switch {
	case err != nil:
		return err
	case r.State == arm.RolloutUndoing:
		return s.advanceUndo(ctx, r, known)
	case r.Applies() && r.Superseded:
		r.State, r.Failures = arm.RolloutSuperseded, nil
		return s.Registrations.SaveRollout(ctx, r)
	case r.State != arm.RolloutRunning:
		return nil
	}

	stage, err := known.sumUp(r.Current, progressBy(ctx, r, s.Resources.CatchUp))
	if err != nil {
		return err
	}
	switch {
	case !endStage(r.Rollout, stage):
		return nil
	case r.State == arm.RolloutStopped:
		return s.Registrations.SaveRollout(ctx, r)
	}
	users, err := s.Registrations.UsersOf(ctx, r.RecipeSet, r.RecipeRef)
	if err != nil {
		return err
	}
	if !nextStage(r.Rollout, users) {
		return s.complete(ctx, r)
	}
	if r.IsUpgrade {
		if err := s.keepHarmed(ctx, r); err != nil {
			return err
		}
	}
	return s.Registrations.SaveRollout(ctx, r)
}

// progressBy returns the function that advances one resource of a rollout with step. The approval of one environment does not hold up the
// rollout of a pack for the others, so a resource that lacks it is skipped, and follows when its own plan is approved.
func progressBy(
	ctx context.Context, r *registration.LoadedRollout, step func(context.Context, core.ID, string) (refresh.Progress, error),
) func(core.ID) (refresh.Progress, error) {
	return func(id core.ID) (refresh.Progress, error) {
		progress, err := step(ctx, id, r.Name)
		if progress.Unapproved && recipe.IsPack(r.RecipeSet.Type()) {
			return refresh.Progress{State: refresh.ProgressSkipped}, err
		}
		return progress, err
	}
}

// stageResult sums up the resources of a stage. Those that it does not mention are skipped.
type stageResult struct {
	updated  int
	pending  bool
	failures []arm.RolloutFailure
	skips    []arm.RolloutFailure
}

func (s *stageResult) add(id core.ID, progress refresh.Progress) {
	switch progress.State {
	case refresh.ProgressPending:
		s.pending = true
	case refresh.ProgressUpdated:
		s.updated++
	case refresh.ProgressFailed:
		s.failures = append(s.failures, arm.RolloutFailure{ID: id.String(), Message: progress.Message})
	case refresh.ProgressSkipped:
		if progress.Message != "" {
			s.skips = append(s.skips, arm.RolloutFailure{ID: id.String(), Message: progress.Message})
		}
	}
}

// endStage records the result of the current stage, and reports whether the stage has ended. A failure stops the
// rollout without waiting for the other resources.
func endStage(r *registration.Rollout, stage stageResult) (ended bool) {
	switch {
	case len(stage.failures) > 0:
		r.State, r.Failures = arm.RolloutStopped, stage.failures
	case stage.pending:
		return false
	default:
		r.Updated, r.Skipped = r.Updated+stage.updated, r.Skipped+len(r.Current)-stage.updated
		r.Skips = append(r.Skips, stage.skips[:min(len(stage.skips), maxStageSize-len(r.Skips))]...)
	}
	return true
}

// nextStage follows a finished stage with the next one or with a pause. It returns false if the rollout has reached
// all users of the recipe, which must be ordered by key.
func nextStage(r *registration.Rollout, users []core.ID) (more bool) {
	users = slices.DeleteFunc(slices.Clone(users), func(id core.ID) bool { return id.Key() <= r.Through })
	pause := r.Pause && len(r.Current) > 0
	r.Current, r.Total = nil, r.Updated+r.Skipped+len(users)
	switch {
	case len(users) == 0:
		return false
	case pause:
		r.State = arm.RolloutPaused
	default:
		r.Current = users[:min(len(users), r.Stages[min(r.Stage, len(r.Stages)-1)])]
		r.Stage, r.Through = r.Stage+1, r.Current[len(r.Current)-1].Key()
	}
	return true
}

// complete registers the change of a rollout. It stops the rollout if the recipe set no longer accepts the change.
func (s *Service) complete(ctx context.Context, r *registration.LoadedRollout) error {
	refusal, err := s.Registrations.CompleteRollout(ctx, r)
	if refusal == "" {
		return err
	}
	r.State, r.Failures = arm.RolloutStopped, []arm.RolloutFailure{{ID: r.RecipeSet.String(), Message: refusal}}
	return s.Registrations.SaveRollout(ctx, r)
}

// advanceUndo returns all resources that a rollout had reached to the registered recipe at once, and ends the rollout when they have
// run it.
func (s *Service) advanceUndo(ctx context.Context, r *registration.LoadedRollout, known *knownProgress) error {
	users, err := s.Registrations.UsersOf(ctx, r.RecipeSet, r.RecipeRef)
	if err != nil {
		return err
	}

	reached := slices.DeleteFunc(users, func(id core.ID) bool { return id.Key() > r.Through })
	result, err := known.sumUp(reached, progressBy(ctx, r, s.Resources.Revert))
	if err != nil {
		return err
	}
	if !endUndo(r.Rollout, result) {
		return nil
	}
	return s.Registrations.SaveRollout(ctx, r)
}

// endUndo records the result of an undo, and reports whether that has ended.
func endUndo(r *registration.Rollout, result stageResult) (ended bool) {
	if result.pending {
		return false
	}

	r.State = arm.RolloutUndone
	r.Updated, r.Skipped = 0, 0
	r.Skips = result.skips[:min(len(result.skips), maxStageSize)]
	if len(result.failures) > 0 {
		r.State, r.Failures = arm.RolloutUndoFailed, result.failures[:min(len(result.failures), maxStageSize)]
	}
	return true
}
