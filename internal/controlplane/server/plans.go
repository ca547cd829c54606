package server

import (
	"context"
	"maps"
	"net/http"
	"slices"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/admission"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/deployment"
	"github.com/radial-project/radial/internal/controlplane/plan"
	"github.com/radial-project/radial/internal/controlplane/recipechange"
	"github.com/radial-project/radial/internal/controlplane/registration"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/store"
)

func (s *Server) newPlans() *plan.Service {
	o := plan.Options{
		Store: s.o.Store, Feed: s.o.Feed, Sealer: s.o.Sealer, Provider: s.provider, WhatIf: s.whatIf(), Stopping: s.stopping, Log: s.o.Log,
		Now: s.o.Now,
	}
	if policy := s.o.Deployments.Confine; policy != nil {
		o.AuthorsGovern = policy.AuthorsGovern
	}
	return plan.New(o)
}

// forChange is [withoutCancel] for a write or a deletion. The context also carries the request, so that a plan can store it.
func forChange(r *armhttp.Request, body any) context.Context {
	return plan.WithSource(withoutCancel(r), plan.Source{HTTP: r, Body: body})
}

// sendStored implements [plan.API].Send.
func (s *Server) sendStored(from *armhttp.Request, stored *http.Request) error {
	r, endpoint := s.Route(stored)
	r.Author = from.Author
	if caller := auth.From(r.Context()); caller != nil {
		if err := caller.Authorize(unheard{}, r, endpoint.Permission); err != nil {
			return err
		}
	}
	return s.requests.Serve(endpoint.Class, endpoint.Serve, unheard{}, r)
}

// unheard discards the response to a request that a plan has stored. The plan itself reports the outcome.
type unheard struct{}

func (unheard) Header() http.Header         { return http.Header{} }
func (unheard) Write(b []byte) (int, error) { return len(b), nil }
func (unheard) WriteHeader(int)             {}

// admit covers a cascading deletion with one plan, if it has one or needs one.
func (s *cascader) admit(r *armhttp.Request, t deleteTarget) (none plan.Admission, _ error) {
	ctx, source := withoutCancel(r), plan.Source{HTTP: r}
	policies, err := s.plans.Policies(ctx)
	if err != nil || source.Plan() == "" && !policies.Any() {
		return none, err
	}
	set, err := s.survey(ctx, t, nil)
	if err != nil {
		return none, err
	}
	concerned, err := s.concernedBy(ctx, set.rows)
	if err != nil || source.Plan() == "" && !policies.Concern(concerned...) {
		return none, err
	}
	return s.plans.Admit(ctx, plan.Proposal{
		Kind: wire.PlanOfDeletion, Target: t.subject(), Source: source, Parts: map[string]any{"what is deleted": t},
		Preview: func(ctx context.Context, _ plan.Start) (plan.Preview, error) {
			return s.preview(ctx, set.rows, concerned)
		},
	})
}

// concernedBy returns the ids that decide whether the deletion of rows needs approval.
func (s *cascader) concernedBy(ctx context.Context, rows []core.Resource) (concerned []core.ID, _ error) {
	for _, r := range rows {
		if concerned = append(concerned, r.ID); deployment.IsStack(r.ID) {
			managed, err := s.deployments.ConcernedByStack(ctx, r)
			if err != nil {
				return nil, err
			}
			concerned = append(concerned, managed...)
		}
	}
	environments, err := s.plans.EnvironmentsOf(ctx, rows...)
	return append(concerned, environments...), err
}

// preview predicts the deletion of resources.
func (s *cascader) preview(ctx context.Context, doomed []core.Resource, concerned []core.ID) (v plan.Preview, err error) {
	prediction := s.whatIf.Start()
	var pending []admission.Pending
	var ofStacks []change.Change
	for _, r := range doomed {
		d := &store.Delete{ID: r.ID}
		if deployment.IsStack(r.ID) {
			changes, err := s.deployments.PreviewStackDeletion(ctx, prediction, r)
			if err != nil {
				return v, err
			}
			ofStacks = append(ofStacks, changes...)
		} else if !s.isSynchronous(r) {
			d.Operation = &core.Operation{Verb: core.VerbDelete, Kind: core.KindDelete}
		}
		pending = append(pending, admission.Pending{Kind: core.KindDelete, Stored: r, Delete: d})
	}
	if v, err = s.plans.PreviewPending(ctx, prediction, pending...); err != nil {
		return v, err
	}
	for _, c := range ofStacks {
		same := func(r core.Resource) bool { return r.ID.Equal(c.ID) || r.ID.Key() == c.Affected.Key() }
		if !slices.ContainsFunc(doomed, same) {
			v.Changes = append(v.Changes, c)
		}
	}
	v.Environments = slices.DeleteFunc(slices.Clone(concerned), func(id core.ID) bool { return !core.IsEnvironment(id.Type()) })
	return v, nil
}

// savePlan serves the action planRollout.
func (s recipeChangeAPI) savePlan(w http.ResponseWriter, r *armhttp.Request) error {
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
	saved, err := s.plans.Save(r.Context(), p)
	if err != nil {
		return err
	}
	return armhttp.WriteJSON(w, http.StatusOK, saved)
}

func (s recipeChangeAPI) proposeStart(r *armhttp.Request, recipeSet core.ID, q wire.RolloutStart) (plan.Proposal, error) {
	proposal, err := s.changes.Registrations.Propose(r.Context(), recipeSet, q.RecipeChange)
	if err == nil {
		err = s.changes.CheckStart(r.Context(), proposal, q)
	}
	return s.propose(r, proposal, q), err
}

// undo serves the action undoRollout. Its preview is that of the registered recipe.
func (s recipeChangeAPI) undo(w http.ResponseWriter, r *armhttp.Request) error {
	var q wire.RolloutRequest
	recipeSet, err := s.read(w, r, &q)
	if err != nil {
		return err
	}
	propose := func() (p plan.Proposal, _ error) {
		if err := s.changes.CheckUndo(r.Context(), recipeSet, q.RecipeRef); err != nil {
			return p, err
		}
		proposal, err := s.changes.Registrations.Propose(r.Context(), recipeSet, wire.RecipeChange{RecipeRef: q.RecipeRef})
		return s.propose(r, proposal, q), err
	}
	return s.changeRollout(w, r, recipeSet, propose, func(changes *recipechange.Service) (wire.Rollout, error) {
		return changes.UndoRollout(withoutCancel(r), recipeSet, q)
	})
}

// changeRollout starts or undoes a rollout, under a plan if it has one or needs one.
func (s recipeChangeAPI) changeRollout(
	w http.ResponseWriter, r *armhttp.Request, recipeSet core.ID,
	propose func() (plan.Proposal, error), change func(*recipechange.Service) (wire.Rollout, error),
) error {
	policies, err := s.plans.Policies(r.Context())
	if err != nil {
		return err
	}
	var admitted plan.Admission
	if r.Query("plan") != "" || policies.Concern(recipeSet) {
		p, err := propose()
		if err == nil {
			admitted, err = s.plans.Admit(withoutCancel(r), p)
		}
		if err != nil {
			return err
		}
	}
	if err := s.plans.HoldForRollout(withoutCancel(r), recipeSet); err != nil {
		return err
	}
	var rollout wire.Rollout
	err = admitted.Commit(withoutCancel(r), nil, func() (err error) {
		rollout, err = change(s.changes.WithPlan(admitted.Plan()))
		return err
	})
	if err != nil {
		return err
	}
	return writeRollout(w, r, rollout)
}

// propose describes a rollout for its plan.
func (s recipeChangeAPI) propose(r *armhttp.Request, proposal registration.Proposal, body any) plan.Proposal {
	return plan.Proposal{
		Kind: wire.PlanOfRollout, Target: proposal.RecipeSet, Source: plan.Source{HTTP: r, Body: body},
		Parts:   map[string]any{"the change of the recipe": proposal.Change, "the stages": body},
		Preview: func(ctx context.Context, _ plan.Start) (plan.Preview, error) { return s.previewRollout(ctx, proposal) },
	}
}

// previewRollout returns all pages of a recipe's preview as one change of its recipe set. It shows no values of parameters.
func (s recipeChangeAPI) previewRollout(ctx context.Context, proposal registration.Proposal) (v plan.Preview, _ error) {
	previewPage := s.previewPage
	if s.o.NoWorkers {
		previewPage = s.previewQueue().Ask
	}
	var whole recipechange.Page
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
	ref, id := proposal.Change.RecipeRef, proposal.RecipeSet.String()
	c := change.Change{ID: proposal.RecipeSet, Affected: change.Affected{ID: id}, Action: change.Update}
	at := "recipes." + ref.ResourceType + "." + ref.Name
	if proposal.Empty {
		c.Detail = "the resources return to the registered recipe " + at
	} else if proposal.From != proposal.To {
		c.Delta = []wire.PropertyChange{{Path: at, Kind: "Modify", Before: proposal.From, After: proposal.To}}
	}
	for _, name := range slices.Sorted(maps.Keys(proposal.Change.Parameters)) {
		c.Delta = append(c.Delta, wire.PropertyChange{Path: at + ".parameters." + name, Kind: "Modify", After: proposal.Shown(name)})
	}
	return s.plans.PreviewRollout(ctx, c, ref, whole)
}
