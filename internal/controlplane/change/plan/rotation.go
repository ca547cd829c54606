package plan

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/store"
)

// Once a password has changed, a wait for approval would lock its clients out. So a rotation is approved beforehand, when the exact
// changes are not known yet. Each refresh that delivers the password then gets an ordinary plan, which inherits that approval.

// AdmitRotation decides about a new password for a resource and its clients. It succeeds again until the approval is used.
func (s *Service) AdmitRotation(ctx context.Context, target core.Resource, clients []core.Resource) error {
	resources := append([]core.Resource{target}, clients...)
	policies, err := s.Policies(ctx)
	if err != nil {
		return err
	}
	if concerned, err := s.policiesOf(ctx, policies, resources...); err != nil || len(concerned) == 0 {
		return err
	}

	p := Proposal{Kind: arm.PlanOfRotation, Target: target.ID, Preview: s.previewNewPassword(resources...)}
	if admitted, err := s.isAdmitted(ctx, p, resources); admitted || err != nil {
		return err
	}
	a, err := s.Admit(ctx, p)
	if err != nil {
		return err
	}
	return a.Commit(ctx, nil, func() error { return nil })
}

// isAdmitted reports whether an interrupted attempt has left a plan for a rotation that none of its resources has used.
func (s *Service) isAdmitted(ctx context.Context, p Proposal, resources []core.Resource) (_ bool, err error) {
	var earlier *record
	for _, r := range resources {
		earlier, err = s.unusedRotation(ctx, r)
		if earlier == nil || !earlier.target().Equal(p.Target) {
			return false, err
		}
	}
	found, err := s.moved(ctx, p, earlier)
	return len(found) == 0, err
}

// previewNewPassword returns the preview of refreshing exactly the given resources. The refreshes that follow pass the gate by themselves.
func (s *Service) previewNewPassword(resources ...core.Resource) func(context.Context, Start) (Preview, error) {
	return func(ctx context.Context, _ Start) (v Preview, _ error) {
		p := s.o.WhatIf.Start()
		for _, r := range resources {
			p.Add(preview.Row{Resource: r, Uses: usesOf(s.o, r), Pending: core.VerbPut, Kind: core.KindRefresh})
			if err := p.Complete(ctx, r.ID); err != nil {
				return v, err
			}
			v.Changes = append(v.Changes, change.Change{
				ID: r.ID, Affected: change.Affected{ID: r.ID.String()}, Action: change.Update,
				Reason: change.HiddenValue, Detail: "it gets a new password",
			})
		}
		v.Whole = p.Whole(ctx)
		return v, nil
	}
}

// previewDelivery is previewNewPassword for a refresh. One that changes nothing needs no approval, and so does not use that of a rotation.
func (s *Service) previewDelivery(r core.Resource) func(context.Context, Start) (Preview, error) {
	return func(ctx context.Context, start Start) (Preview, error) {
		v, err := s.previewNewPassword(r)(ctx, start)
		if !slices.ContainsFunc(v.Forecasts, changesObjects) {
			v.Changes = nil
		}
		return v, err
	}
}

// unusedRotation returns the newest admitted rotation that lists a resource, unless that has been refreshed under a plan since.
func (s *Service) unusedRotation(ctx context.Context, stored core.Resource) (*record, error) {
	plans, err := s.find(ctx, indexApplied, stored.ID)
	plans = slices.DeleteFunc(plans, func(r *record) bool {
		return r.Kind != arm.PlanOfRotation || r.State != arm.PlanApplied || !s.o.Now().Before(r.ExpiresAt)
	})
	if err != nil || len(plans) == 0 {
		return nil, err
	}
	r := slices.MaxFunc(plans, func(a, b *record) int { return a.AppliedAt.Compare(*b.AppliedAt) })

	history, err := s.o.Store.Operations(ctx, store.OperationQuery{Resource: stored.ID, Limit: 50})
	used := slices.ContainsFunc(history.Operations, func(op core.Operation) bool {
		return op.Plan != "" && op.State == core.StateSucceeded && !op.Created.Before(*r.AppliedAt)
	})
	if err != nil || used || s.open(r) != nil || r.content.isSuccessor(stored) {
		return nil, err
	}
	return r, nil
}

// rotationBehind returns the rotation from which alone a refresh follows, or nil.
func (s *Service) rotationBehind(ctx context.Context, c admission.Pending) (*record, error) {
	r, err := s.unusedRotation(ctx, c.Stored)
	if r == nil {
		return nil, err
	}

	causes := c.Operation().Causes
	if r.target().Equal(c.Stored.ID) != (len(causes) == 0) { // A changed Secret is no cause, and a client follows a resource.
		return nil, nil
	}
	for _, cause := range causes {
		last, err := s.o.Store.Operations(ctx, store.OperationQuery{Resource: cause, Limit: 1})
		_, listed := r.content.Rows[cause.Key()]
		if err != nil || !listed || len(last.Operations) == 0 || !isRefresh(last.Operations[0].Kind) {
			return nil, err
		}
	}
	return r, nil
}

// inheritApproval approves the new plan of a refresh if it runs the recipes that the approver of a rotation saw, and destroys no more.
func (r *record) inheritApproval(rotation *record) {
	if rotation == nil || r.State != arm.PlanWaiting || (r.Destructive && !rotation.Destructive) {
		return
	}
	if slices.ContainsFunc(r.Environments, func(id string) bool { return !slices.Contains(rotation.Environments, id) }) {
		return
	}

	for key, now := range r.content.Forecasts {
		row, planned := r.content.Rows[key], rotation.content.Forecasts[key]
		if len(row.compareDigest(planned.Digest, now.Digest)) > 0 || (r.Destructive && len(row.exceeding(planned, now, true)) > 0) {
			return
		}
	}
	r.State, r.Decision = arm.PlanApproved, rotation.Decision
	r.Reason = "it delivers the password of plan " + rotation.Name
}
