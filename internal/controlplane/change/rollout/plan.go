package rollout

import (
	"context"
	"net/http"
	"slices"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// savePlan serves the action planRollout.
func (s API) savePlan(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutStart
	recipeSet, err := s.read(w, r, &q)
	if err == nil {
		err = s.authorizeLinks(r.Context(), recipeSet, q.RecipeChange)
	}
	if err != nil {
		return err
	}
	p, err := s.proposeStart(r, recipeSet, q)
	if err != nil {
		return err
	}
	p.Source.Method, p.Source.Segments = http.MethodPost, append(slices.Clone(r.Segments[:len(r.Segments)-1]), "startRollout")
	saved, err := s.Plans.Save(r.Context(), p)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, saved)
}

func (s API) proposeStart(r *armhttp.Request, recipeSet core.ID, q wire.RolloutStart) (plan.Proposal, error) {
	proposal, err := s.Registrations.Propose(r.Context(), recipeSet, q.RecipeChange)
	if err == nil {
		err = s.Rollouts.CheckStart(r.Context(), proposal, q)
	}
	return s.propose(r, proposal, q), err
}

// undo serves the action undoRollout. Its preview is that of the registered recipe.
func (s API) undo(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutRequest
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	propose := func() (p plan.Proposal, _ error) {
		if err := s.Rollouts.CheckUndo(r.Context(), recipeSet, q.RecipeRef); err != nil {
			return p, err
		}
		proposal, err := s.Registrations.Propose(r.Context(), recipeSet, wire.RecipeChange{RecipeRef: q.RecipeRef})
		if err == nil {
			s.Registrations.DescribeUndo(r.Context(), &proposal)
		}
		return s.propose(r, proposal, q), err
	}
	return s.changeRollout(w, r, recipeSet, propose, func(changes *Service) (wire.Rollout, error) {
		return changes.UndoRollout(r.UncanceledContext(), recipeSet, q)
	})
}

// changeRollout serves a request that starts or undoes a rollout.
func (s API) changeRollout(
	w http.ResponseWriter, r *armhttp.Request, recipeSet core.ID,
	propose func() (plan.Proposal, error), change func(*Service) (wire.Rollout, error),
) error {
	s.Rollouts = s.Rollouts.forRequest(r.SystemData().RequestID)
	rollout, err := s.underPlan(r.UncanceledContext(), recipeSet, r.Query("plan") != "", propose, change)
	if err != nil {
		return err
	}
	return writeRollout(w, r, rollout)
}

// underPlan starts or undoes a rollout, under a plan if it has one or needs one.
func (s API) underPlan(
	ctx context.Context, recipeSet core.ID, hasPlan bool, propose func() (plan.Proposal, error), change func(*Service) (wire.Rollout, error),
) (rollout wire.Rollout, _ error) {
	policies, err := s.Plans.Policies(ctx)
	if err != nil {
		return rollout, err
	}
	var admitted plan.Admission
	if hasPlan || policies.Concern(recipeSet) {
		p, err := propose()
		if err == nil {
			admitted, err = s.Plans.Admit(ctx, p)
		}
		if err != nil {
			return rollout, err
		}
	}
	if err := s.Plans.HoldForRollout(ctx, recipeSet); err != nil {
		return rollout, err
	}
	err = admitted.Commit(ctx, nil, func() (err error) {
		rollout, err = change(s.Rollouts.WithPlan(admitted.Plan()))
		return err
	})
	return rollout, err
}

// propose describes a rollout for its plan. An upgrade has no request.
func (s API) propose(r *armhttp.Request, proposal registration.Proposal, body any) plan.Proposal {
	parts := map[string]any{"the change of the recipe": proposal.Change, "the stages": body}
	if proposal.Version != "" {
		parts["the version of the bundled recipe"] = proposal.Version
	}
	return plan.Proposal{
		Kind: wire.PlanOfRollout, Target: proposal.RecipeSet, Source: plan.Source{HTTP: r, Body: body}, Parts: parts,
		Preview: func(ctx context.Context, _ plan.Start) (plan.Preview, error) { return s.previewRollout(ctx, proposal) },
	}
}

// previewRollout returns all pages of a recipe's preview as one change of its recipe set.
func (s API) previewRollout(ctx context.Context, proposal registration.Proposal) (v plan.Preview, _ error) {
	previewPage := s.previewPage
	if s.NoWorkers {
		previewPage = s.previewQueue().Ask
	}
	var whole preview.Page
	for q := (previewRequest{Proposal: proposal}); ; {
		page, err := previewPage(ctx, q)
		if err != nil {
			return v, err
		}
		whole.Add(page)
		if q.Offset = page.NextOffset; q.Offset == 0 {
			break
		}
	}
	if proposal.IsUpgrade { // It leaves these unchanged.
		whole.Resources = slices.DeleteFunc(whole.Resources, func(f wire.ResourceForecast) bool { return harmOf(f) != "" })
	}

	ref, id := proposal.Change.RecipeRef, proposal.RecipeSet.String()
	c := change.Change{ID: proposal.RecipeSet, Affected: change.Affected{ID: id}, Action: change.Update}
	at := "recipes." + ref.ResourceType + "." + ref.Name
	if proposal.Empty {
		c.Detail = "the resources return to the registered recipe " + at
	}
	if proposal.From != proposal.To {
		c.Delta = []wire.PropertyChange{{Path: at, Kind: "Modify", Before: proposal.From, After: proposal.To}}
	}
	for _, changed := range s.withDefaults(ctx, proposal) {
		changed.Path = at + "." + changed.Path
		c.Delta = append(c.Delta, changed)
	}

	v, err := s.Plans.PreviewRollout(ctx, c, ref, whole)
	if proposal.LostProtection != "" {
		v.Destruction = "weakens the " + proposal.LostProtection
	}
	return v, err
}
