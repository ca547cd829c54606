package plan

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// namespacesTimeout limits the time for which one list asks the clusters about namespaces, because a user waits for it.
const namespacesTimeout = 2 * time.Second

// PendingDeletions implements [finding.Source].List. It finds them by their resources, which outlast their plans.
func (s *Service) PendingDeletions(ctx context.Context, q finding.Query) ([]arm.Finding, error) {
	ids, err := s.pending.Get(ctx)
	if err != nil {
		return nil, err
	}
	if len(ids) == 0 { // This is usual, and saves reading the plans.
		return nil, nil
	}
	byTarget, err := s.unattendedPlans(ctx)
	if err != nil {
		return nil, err
	}

	asking, cancel := context.WithTimeout(ctx, namespacesTimeout)
	defer cancel()

	all, visible := []arm.Finding{}, auth.Viewer(ctx)
	for _, key := range slices.Sorted(maps.Keys(ids)) {
		if !q.MayCover(ids[key]) || !visible(ids[key]) {
			continue
		}
		r, _, err := s.o.Store.Get(ctx, ids[key])
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		if !resource.IsPendingDeletion(r) || r.State == core.StateDeleting {
			continue
		}

		var p summary
		if plans := slices.DeleteFunc(byTarget[key], func(p summary) bool { return p.Owner.UID != r.Owner.UID }); len(plans) > 0 {
			p = deciding(plans, s.o.Now())
		}
		lost := s.hasLostNamespace(asking, r)
		if lost { // What is outside the namespace still runs.
			if lost, err = s.o.Provider.MayTakeBack(ctx, r, ""); err != nil {
				return nil, err
			}
		}
		all = append(all, describePending(r, p, lost))
	}
	return all, nil
}

// hasLostNamespace reports whether the namespace of a pending deletion is known to have been deleted since.
func (s *Service) hasLostNamespace(ctx context.Context, r core.Resource) bool {
	_, namespace, err := s.readNamespace(ctx, r.Owner.ClusterNamespace())
	if err != nil {
		return apierrors.IsNotFound(err)
	}
	return namespace.GetDeletionTimestamp() != nil || string(namespace.GetUID()) != r.Tags[radapp.TagPendingDeletion]
}

// describePending says what a pending deletion waits for. p is zero if it has no plan.
func describePending(r core.Resource, p summary, wentWithNamespace bool) arm.Finding {
	f := arm.Finding{
		Subject: finding.SubjectOf(r), Reason: radapp.ReasonDeletionPending, Severity: arm.SeverityWarning, Time: abandonment.RetainedAt(r),
	}
	deleted := fmt.Sprintf("its Recipe %s/%s was deleted", r.Owner.Namespace, r.Owner.Name)

	if users := r.Tags[radapp.TagUsedBy]; users != "" && !p.isOpen() && !wentWithNamespace {
		f.Summary = deleted + ", and it keeps running for " + users
		if until := r.Tags[radapp.TagUsedUntil]; until != "" {
			f.Summary += ", at most until " + until
		}
		f.Command = forcedDeletion(r)
		f.NextStep = "to keep it, roll back or apply the Recipe again; to delete it, remove what keeps it, or run `" + f.Command + "`"
		return f
	}

	if !p.Deleted {
		f.Plan = p.Name
	}
	wait := waitOf(r, p)
	f.Command = wait.command
	if wentWithNamespace {
		f.Summary = deleted + " with its namespace, and nothing of it runs any more. Radial still lists it because " + wait.cause
		f.NextStep = "to get its data back, create the namespace again, and have an Owner run `radial recovery undelete` for its " +
			"deleted data in `radial recovery list`; to " + wait.verb + " it, " + wait.step
		return f
	}
	f.Summary = deleted + ", and it stays because " + wait.cause
	f.NextStep = "to keep it, roll back or apply the Recipe again; to " + wait.verb + " it, " + wait.step
	return f
}

func forcedDeletion(r core.Resource) string {
	return "radial resource delete " + r.ID.String() + " --force"
}

// approvalWait says why the plan of a pending deletion has not ended it, and how it does. verb is "delete" or "forget".
type approvalWait struct{ verb, cause, step, command string }

func waitOf(r core.Resource, p summary) approvalWait {
	w := approvalWait{verb: "delete", command: forcedDeletion(r)}
	if p.Forgets {
		w.verb, w.command = "forget", "radial resource forget "+r.ID.String()
	}
	w.cause, w.step = "no plan to "+w.verb+" it is open", "run `"+w.command+"`, which asks for approval again"
	if p.Deleted {
		return w
	}

	switch p.State {
	case arm.PlanWaiting:
		w.cause, w.command = "its deletion waits for the approval of plan "+p.Name, "radial plan approve "+p.Name
		w.step = "have an approver run `" + w.command + "`"
	case arm.PlanRejected, arm.PlanExpired:
		w.cause, w.command = "plan "+p.Name+" has expired", "radial plan delete "+p.Name
		if p.State == arm.PlanRejected {
			w.cause = "plan " + p.Name + " was rejected"
		}
		w.step = "have an approver run `" + w.command + "`, which makes a new plan"
	case arm.PlanApproved:
		w.cause = "the server applies the approved plan " + p.Name + " only when it sees that no Recipe requests it"
		w.step, w.command = "remove that Recipe, or check that the server reaches the cluster", ""
	}
	return w
}

// loadPending finds all pending deletions. Each is in an environment.
func (s *Service) loadPending(ctx context.Context) (map[string]core.ID, error) {
	found := map[string]core.ID{}
	for _, environmentType := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		for environment, err := range store.All(ctx, s.o.Store, store.Query{Type: environmentType, Fields: store.OnlyID}) {
			if err != nil {
				return nil, err
			}
			err = store.VisitAll(ctx, s.o.Store, store.Query{Environment: environment.ID}, func(r core.Resource, _ []core.Output) error {
				if resource.IsPendingDeletion(r) {
					found[r.ID.Key()] = r.ID
				}
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return found, nil
}

func (s *Service) updatePending(ctx context.Context, before map[string]core.ID, changed []core.ID) (map[string]core.ID, error) {
	found := maps.Clone(before)
	for _, id := range changed {
		r, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			delete(found, id.Key())
			continue
		}
		if err != nil {
			return nil, err
		}
		delete(found, id.Key())
		if resource.IsPendingDeletion(r) {
			found[id.Key()] = r.ID
		}
	}
	return found, nil
}
