package applier

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file decides which deletions need no approval, and which a deletion policy prevents. It reads only what was stored before
// the run, because the input of a run is what its requester controls.

// HookPrefix starts the name of an [Object] that is a hook.
const HookPrefix = "hook_"

// Attempt describes the attempt of a run that deletes objects as a part of its work, as the control plane has stored it.
type Attempt struct {
	// Kind and Run are the kind of the recipe and the ID of the run.
	Kind, Run string
	// Previous is the inventory before the attempt.
	Previous []core.Output
	// Retention explains why the owner's objects must not be deleted. It is empty if they may be.
	Retention string
}

// Protects reports whether deleting a hook's object loses something that existed before the attempt: an object that has not
// always been a hook, or one that holds data.
func (a *Attempt) Protects(ref extension.Ref) bool {
	i := slices.IndexFunc(a.Previous, func(o core.Output) bool { return o.ID.Equal(ref.ID) })
	if i < 0 {
		return false
	}
	h, err := ReadHandle(a.Previous[i])
	return err != nil || !wasAlwaysHook(a.Previous[i], h, a.Kind) || holdsData(h.Ref)
}

// Retains reports whether the owner's deletion policy keeps a hook's object.
func (a *Attempt) Retains(ref extension.Ref) bool {
	return a.Retention != "" && (holdsData(ref) || a.Protects(ref))
}

// wasAlwaysHook reports whether a recipe of a kind has created the object of an entry as a hook.
func wasAlwaysHook(o core.Output, h Handle, kind string) bool {
	return strings.HasPrefix(o.LocalID, HookPrefix) && h.Kind == kind && !h.WasOrdinary
}

// holdsData reports whether a Kubernetes object of a type may be or own a volume.
func holdsData(ref extension.Ref) bool {
	group, kind, _ := strings.Cut(ref.Type, "/")
	return dataloss.Of(strings.TrimSuffix(kind+"."+group, ".core"), nil) == dataloss.Storage
}

// retains is [Attempt.Retains], and includes an object that the attempt itself has taken over.
func (d *deleter) retains(m *removal) bool {
	takenOver := d.during.Retention != "" && m.stored.WasOrdinary
	return d.during.Retains(m.ref) || takenOver
}

// needsApproval reports whether the deletion of a resource must be in the plan of its operation.
func (d *deleter) needsApproval(m *removal) bool {
	if _, own := m.controlPlane(); own {
		return false // The control plane checks the deletions of its own resources.
	}
	switch {
	case d.inquiry.Cause == deletion.Withdrawn: // No plan stands in the way of withdrawing a role.
		return !m.relations.GrantsRole
	case d.inquiry.Cause == deletion.HookPolicy: // Its deletion is part of running the hook, which a plan lists.
		return m.stored.WasOrdinary || d.during.Protects(m.ref)
	}
	// A plan cannot list what its own run has created.
	createdByThisRun := d.during != nil && m.stored.CreatedBy != "" && m.stored.CreatedBy == d.during.Run
	return !createdByThisRun
}

// checkApproved asks the operation's plan check about the deletion of a resource, which has the given UID.
func (d *deleter) checkApproved(m *removal, uid string) error {
	if !d.needsApproval(m) {
		return nil
	}
	o := m.planned
	o.UID = uid
	return d.r.applier.execution.PlanCheck().CheckDeletion(o)
}

// checkRetention refuses a write which would delete data that the owner's deletion policy retains.
func (it *Item) checkRetention(ctx context.Context, body map[string]any) error {
	if it.r.req.Retention == "" || !it.IsKubernetes() || !holdsData(it.Ref) {
		return nil
	}
	live, err := it.readLive(ctx, it.Reference())
	if live == nil {
		return err
	}
	return dataloss.Refuse(dataloss.Consequences(it.Ref.ID, live.Properties, body, nil), it.r.req.Retention)
}
