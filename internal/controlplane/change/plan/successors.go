package plan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

// An empty database waits for approval only while the data that it would leave exists, and while its environment guards that data. A plan
// that ends either lets it start without an approval of its own, so that plan names it, and is stale if it does not.

// successor is a resource whose plan waits because it would start empty, or connect to an empty database.
type successor struct {
	ID core.ID `json:"id"`
	// Connects means that it is a workload.
	Connects bool `json:"connects,omitempty"`
}

// describeSuccessor returns the effect of the row's change on a successor.
func (r row) describeSuccessor(s successor) string {
	switch {
	case s.Connects:
		return fmt.Sprintf("may let %s connect to an empty database without a further approval", titleOf(s.ID))
	case core.IsEnvironment(r.ID.Type()):
		return fmt.Sprintf("may let %s start empty without a further approval", titleOf(s.ID))
	}
	return fmt.Sprintf("lets %s start empty in the place of %s", titleOf(s.ID), r.ID.Name())
}

// addSuccessors gives the rows of a request the successors whose wait they end.
func (s *Service) addSuccessors(ctx context.Context, c *content, p Proposal) error {
	for key, r := range c.Rows {
		isRemoved := r.Deleted || (p.Kind == arm.PlanOfDeletion && r.ID.Equal(p.Target)) // It may only be forgotten.
		if !isRemoved && !r.endsGuard {
			continue
		}
		plans, err := s.summaries.Get(ctx)
		if err != nil {
			return err
		}

		for _, other := range plans {
			if !other.StartsEmpty || !other.isOpen() || !s.o.Now().Before(other.ExpiresAt) {
				continue
			}
			if (isRemoved && other.Leaves.Equal(r.ID)) || (r.endsGuard && slices.Contains(other.Environments, r.ID.String())) {
				r.Successors = append(r.Successors, successor{other.target(), s.o.Provider.DriverOf(other.target()).Stateless})
			}
		}
		slices.SortFunc(r.Successors, func(a, b successor) int { return strings.Compare(a.ID.Key(), b.ID.Key()) })
		c.Rows[key] = r
	}
	return nil
}

func (r row) hasSuccessor(id core.ID) bool {
	return slices.ContainsFunc(r.Successors, func(s successor) bool { return s.ID.Equal(id) })
}

// unplannedSuccessors reports the successors that the row of a plan does not name. One that no longer waits makes no difference, so
// that an approver can approve both plans in any order.
func (r row) unplannedSuccessors(now row) (found []difference) {
	for _, s := range now.Successors {
		if !r.hasSuccessor(s.ID) {
			found = append(found, differs(s.ID, "the change now also %s", now.describeSuccessor(s)))
		}
	}
	return found
}

// markEmptyStart notes that the target of a plan would start empty. left is the resource with the data, if that is known.
func (s *Service) markEmptyStart(ctx context.Context, name string, left core.ID) error {
	r, err := s.read(ctx, name)
	if err != nil {
		return err
	}
	if left.Equal(r.target()) { // Deleting it ends no wait, because its volumes are still kept.
		left = core.ID{}
	}
	if r.StartsEmpty && r.Leaves.Equal(left) {
		return nil
	}

	if err := s.open(r); err != nil { // A plan that has just been applied cannot be written without its content.
		return err
	}
	err = s.update(ctx, r, func() error {
		r.StartsEmpty, r.Leaves = true, left
		return nil
	})
	if err != nil {
		return err
	}
	if left.IsZero() {
		return nil
	}
	return s.renewDeletions(ctx, left, r.target())
}

// renewDeletions ends the waiting plans for the deletion of a resource that do not name its successor. Each would be found stale only
// after its approval, and the next plan would need another.
func (s *Service) renewDeletions(ctx context.Context, left, successor core.ID) error {
	plans, err := s.find(ctx, indexOpen, left)
	if err != nil {
		return err
	}

	for _, r := range plans {
		if r.Kind != arm.PlanOfDeletion || r.State != arm.PlanWaiting || s.open(r) != nil || r.content.Rows[left.Key()].hasSuccessor(successor) {
			continue
		}
		err := s.update(ctx, r, func() error {
			if r.State == arm.PlanWaiting {
				r.State, r.Reason = arm.PlanStale, "another resource now waits to take the place of its data, which a new plan must name"
				r.Renew = true
			}
			return nil
		})
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return err
		}
	}
	return nil
}
