package cascade

import (
	"context"
	"slices"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/deployment"
	"github.com/radial-project/radial/internal/controlplane/change/plan"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/store"
)

// admit covers a cascading deletion with one plan, if it has one or needs one.
func (s *Service) admit(r *armhttp.Request, t Target) (none plan.Admission, _ error) {
	ctx, source := r.UncanceledContext(), plan.Source{HTTP: r}
	policies, err := s.Plans.Policies(ctx)
	if err != nil {
		return none, err
	}
	namesPlan := source.Plan() != ""
	if mayNeedPlan := namesPlan || policies.Any(); !mayNeedPlan {
		return none, nil
	}

	set, err := s.survey(ctx, t, nil)
	if err != nil {
		return none, err
	}
	concerned, err := s.concernedBy(ctx, set.rows)
	if err != nil {
		return none, err
	}
	if needsPlan := namesPlan || policies.Concern(concerned...); !needsPlan {
		return none, nil
	}

	return s.Plans.Admit(ctx, plan.Proposal{
		Kind: wire.PlanOfDeletion, Target: t.subject(), Source: source, Parts: map[string]any{"what is deleted": t},
		Preview: func(ctx context.Context, _ plan.Start) (plan.Preview, error) {
			return s.preview(ctx, set.rows, concerned)
		},
	})
}

// concernedBy returns the ids that decide whether the deletion of rows needs approval.
func (s *Service) concernedBy(ctx context.Context, rows []core.Resource) (concerned []core.ID, _ error) {
	for _, r := range rows {
		concerned = append(concerned, r.ID)
		if deployment.IsStack(r.ID) {
			managed, err := s.Deployments.ConcernedByStack(ctx, r)
			if err != nil {
				return nil, err
			}
			concerned = append(concerned, managed...)
		}
	}
	environments, err := s.Plans.EnvironmentsOf(ctx, rows...)
	return append(concerned, environments...), err
}

// preview predicts the deletion of resources.
func (s *Service) preview(ctx context.Context, doomed []core.Resource, concerned []core.ID) (v plan.Preview, err error) {
	prediction := s.WhatIf.Start()
	var pending []admission.Pending
	var ofStacks []change.Change
	for _, r := range doomed {
		d := &store.Delete{ID: r.ID}
		if deployment.IsStack(r.ID) {
			changes, err := s.Deployments.PreviewStackDeletion(ctx, prediction, r)
			if err != nil {
				return v, err
			}
			ofStacks = append(ofStacks, changes...)
		} else if !s.isSynchronous(r) {
			d.Operation = &core.Operation{Verb: core.VerbDelete, Kind: core.KindDelete}
		}
		pending = append(pending, admission.Pending{Kind: core.KindDelete, Stored: r, Delete: d})
	}
	if v, err = s.Plans.PreviewPending(ctx, prediction, pending...); err != nil {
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
