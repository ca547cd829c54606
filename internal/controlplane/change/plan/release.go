package plan

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/admission"
	"github.com/radial-project/radial/internal/core"
)

// This file has the gate's rules for a Recipe that leaves a pending deletion, and for one that takes it back.

// admitRelease is [Service.Admit] for the deletion of a Recipe that does not wait. It leaves a plan that lacks its approval to the server.
func (s *Service) admitRelease(ctx context.Context, p Proposal, c admission.Pending) (Admission, error) {
	if err := s.voidRestoredApprovals(ctx, p.Target); err != nil {
		return Admission{}, err
	}

	a, refusal := s.Admit(ctx, p)
	if !lacksApproval(refusal) {
		return a, refusal
	}
	if !resource.IsPendingDeletion(c.Stored) {
		if err := s.orphanDependents(ctx, c.Stored); err != nil {
			return a, err
		}
	}
	if err := s.markUnattended(ctx, planOf(refusal), c.Forgets); err != nil {
		return a, err
	}
	return a, refusal
}

func (s *Service) markUnattended(ctx context.Context, name string, forgets bool) error {
	r, err := s.read(ctx, name)
	if err != nil {
		return err
	}
	if r.Unattended {
		return nil
	}

	if err := s.open(r); err != nil { // A plan that has just been applied cannot be written without its content.
		return err
	}
	return s.update(ctx, r, func() error {
		r.Unattended, r.Forgets = true, forgets
		return nil
	})
}

// admitRetention lets a deleted Recipe retain its resource without a plan, because the resource would be retained while that waited.
func (s *Service) admitRetention(ctx context.Context, r core.Resource) error {
	if err := s.orphanDependents(ctx, r); err != nil {
		return err
	}
	return s.WithdrawOwned(ctx, r.ID, r.Owner.UID)
}

// voidRestoredApprovals ends the approved deletions of a resource that come from a backup. They may have been withdrawn after it was made.
func (s *Service) voidRestoredApprovals(ctx context.Context, target core.ID) error {
	open, err := s.find(ctx, indexOpen, target)
	if err != nil {
		return err
	}

	for _, r := range open {
		if r.Kind != arm.PlanOfDeletion || r.State != arm.PlanApproved {
			continue
		}
		if r.row.Restored() || r.Decision.At.Before(s.o.Resumed()) {
			if err := s.end(ctx, r, arm.PlanStale, "its approval comes from a restored backup of Radial's database"); err != nil {
				return err
			}
		}
	}
	return nil
}

// onlyWithdrawsAccess reports whether a write changes nothing but to allow fewer namespaces.
func (s *Service) onlyWithdrawsAccess(ctx context.Context, stored, next core.Resource) bool {
	hashing := &content{}
	changed := hashing.hash(s.o.Provider.Fields(ctx, stored)).differing(hashing.hash(s.o.Provider.Fields(ctx, next)))
	isNew := func(name string) bool {
		return name != "" && !stored.AllowsNamespace(core.Namespace{Cluster: stored.Owner.Cluster, Name: name})
	}
	allowed := strings.Split(next.Tags[core.TagAllowedNamespaces], ",")
	return slices.Equal(changed, []string{"tags." + core.TagAllowedNamespaces}) && !slices.ContainsFunc(allowed, isNew)
}
