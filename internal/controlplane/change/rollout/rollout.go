package rollout

import (
	"context"
	"slices"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

const (
	maxStages    = 20
	maxStageSize = 200
)

// Rollout returns the newest rollout of a recipe.
func (s *Service) Rollout(ctx context.Context, recipeSet core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	r, err := s.Registrations.LoadRollout(ctx, recipeSet, q.RecipeRef)
	if err != nil {
		return arm.Rollout{}, err
	}
	if r.State == "" {
		err = requireUnfinished(r)
	}
	return r.Rollout.Rollout, err
}

// StartRollout stores a rollout, which [Service.Run] then carries out.
func (s *Service) StartRollout(ctx context.Context, recipeSet core.ID, q arm.RolloutStart, author core.SystemData) (arm.Rollout, error) {
	return s.start(ctx, recipeSet, q, author, func() (registration.Proposal, error) {
		return s.Registrations.Propose(ctx, recipeSet, q.RecipeChange)
	})
}

// start calls propose for the version of the recipe set that it changes.
func (s *Service) start(
	ctx context.Context, recipeSet core.ID, q arm.RolloutStart, author core.SystemData, propose func() (registration.Proposal, error),
) (arm.Rollout, error) {
	stages, err := stagesOf(q)
	if err != nil {
		return arm.Rollout{}, err
	}
	return s.editRollout(ctx, recipeSet, q.RecipeRef, func(r *registration.LoadedRollout) error {
		if err := requireFinished(r); err != nil {
			return err
		}
		proposal, err := propose()
		if err != nil {
			return err
		}
		if proposal.Empty {
			return errEmpty()
		}
		progress := arm.Rollout{RecipeRef: r.RecipeRef, State: arm.RolloutRunning, Revision: r.Revision, From: proposal.From, To: proposal.To}
		*r.Rollout = registration.Rollout{
			Rollout: progress, Stages: stages, Pause: q.Pause, Author: author, Plan: s.plan, IsUpgrade: proposal.IsUpgrade, Started: time.Now(),
		}
		r.Starts = &proposal
		return nil
	})
}

func errEmpty() error {
	return core.Errorf(core.CodeInvalidContent, "the recipe is already registered with these settings: "+
		"to roll out new content of a tag, give its digest in the template path")
}

// CheckStart returns the error with which [Service.StartRollout] would fail now, so that no plan is made in vain.
func (s *Service) CheckStart(ctx context.Context, proposal registration.Proposal, q arm.RolloutStart) error {
	if _, err := stagesOf(q); err != nil {
		return err
	}
	r, err := s.Registrations.LoadRollout(ctx, proposal.RecipeSet, q.RecipeRef)
	if err == nil {
		err = requireFinished(r)
	}
	if err == nil && proposal.Empty {
		return errEmpty()
	}
	return err
}

// CheckUndo is [Service.CheckStart] for [Service.UndoRollout].
func (s *Service) CheckUndo(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) error {
	r, err := s.Registrations.LoadRollout(ctx, recipeSet, ref)
	if err != nil {
		return err
	}
	return requireUnfinished(r)
}

// stagesOf returns the sizes of the stages that a request asks for.
func stagesOf(q arm.RolloutStart) ([]int, error) {
	if len(q.Stages) == 0 {
		return []int{1, 5, 25}, nil
	}
	if len(q.Stages) > maxStages || slices.Min(q.Stages) < 1 || slices.Max(q.Stages) > maxStageSize {
		return nil, core.Errorf(core.CodeInvalidContent, "stages must list at most %d sizes, each from 1 to %d",
			maxStages, maxStageSize).WithTarget("stages")
	}
	return q.Stages, nil
}

// PauseRollout starts no further stage of a rollout.
func (s *Service) PauseRollout(ctx context.Context, recipeSet core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return s.editRollout(ctx, recipeSet, q.RecipeRef, pause)
}

func pause(r *registration.LoadedRollout) error {
	if r.State == arm.RolloutRunning {
		r.State = arm.RolloutPaused
	}
	return requireUnfinished(r)
}

// ResumeRollout continues a rollout, and retries or skips the resources that stopped it.
func (s *Service) ResumeRollout(ctx context.Context, recipeSet core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return s.editRollout(ctx, recipeSet, q.RecipeRef, func(r *registration.LoadedRollout) error {
		retry, err := resume(r, q.SkipFailed)
		for _, id := range retry {
			if err := s.Resources.RetryFailed(ctx, id); err != nil {
				return err
			}
		}
		return err
	})
}

// resume makes a rollout run again, and returns the failed resources that must be retried.
func resume(r *registration.LoadedRollout, skipFailed bool) (retry []core.ID, err error) {
	if err := requireUnfinished(r); err != nil {
		return nil, err
	}
	for _, failure := range r.Failures {
		switch i := slices.IndexFunc(r.Current, func(id core.ID) bool { return id.String() == failure.ID }); {
		case i < 0:
		case skipFailed:
			r.Current, r.Skipped = slices.Delete(r.Current, i, i+1), r.Skipped+1
		default:
			retry = append(retry, r.Current[i])
		}
	}
	r.State, r.Failures = arm.RolloutRunning, nil
	return retry, nil
}

// UndoRollout returns the resources that a rollout has reached to the registered recipe.
func (s *Service) UndoRollout(ctx context.Context, recipeSet core.ID, q arm.RolloutRequest) (arm.Rollout, error) {
	return s.editRollout(ctx, recipeSet, q.RecipeRef, func(r *registration.LoadedRollout) error {
		r.Plan = s.plan
		return undo(r)
	})
}

func undo(r *registration.LoadedRollout) error {
	if err := requireUnfinished(r); err != nil {
		return err
	}
	r.State, r.Failures = arm.RolloutUndoing, nil
	return nil
}

// editRollout changes a rollout and stores it. It calls edit again if the recipe set changes concurrently.
func (s *Service) editRollout(
	ctx context.Context, recipeSet core.ID, ref arm.RecipeRef, edit func(*registration.LoadedRollout) error,
) (out arm.Rollout, err error) {
	err = store.Retry(ctx, "", recipeSet, func() error {
		r, err := s.Registrations.LoadRollout(ctx, recipeSet, ref)
		if err != nil {
			return err
		}
		if err := edit(r); err != nil {
			return err
		}
		if s.request != "" {
			r.RequestID = s.request
		}
		err = s.Registrations.SaveRollout(ctx, r)
		out = r.Rollout.Rollout
		return err
	})
	return out, err
}

// requireFinished returns an error unless another rollout can be started.
func requireFinished(r *registration.LoadedRollout) error {
	if r.Applies() && !r.Superseded {
		return core.Errorf(core.CodeConflict, "the rollout to %s is %s: finish it with radial recipe rollout resume, "+
			"or end it with radial recipe rollout undo", r.To, r.State)
	}
	return nil
}

// requireUnfinished returns an error unless the rollout can be paused, resumed or undone.
func requireUnfinished(r *registration.LoadedRollout) error {
	switch {
	case r.State == "":
		return core.Errorf(core.CodeNotFound, "recipe %.80q for %.200q in %s has no rollout: start one with radial recipe rollout",
			r.Name, r.ResourceType, r.RecipeSet)
	case !r.Applies():
		return core.Errorf(core.CodeConflict, "the rollout from %s to %s is %s: to change the recipe again, start another rollout",
			r.From, r.To, r.State)
	}
	return nil
}
