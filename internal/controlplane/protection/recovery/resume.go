package recovery

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/store"
)

// This file moves data outside the cluster from an entry back into the inventory of a resource, whose run then goes on with it.

// returnedKey is the name in the state of a resource under which an object has the entry that it has returned from.
func returnedKey(o recipe.DataObject) string { return "returned/" + recipe.IdentityOf(o.Output.Key()) }

// resumeDeferred brings back the entries that the run would go on with. requested is the one that a user has named, or nil. It does
// not depend on the switch: the data still exists, so a run must not meet it without its state.
func (r *run) resumeDeferred(ctx context.Context, requested *record) error {
	entries, err := r.deferredOf(ctx, r.resource.ID)
	if err != nil || len(entries) == 0 {
		return err
	}
	if err := r.readSettings(ctx); err != nil {
		return err
	}

	if requested != nil {
		if i := slices.IndexFunc(entries, func(e *record) bool { return e.name == requested.name }); i >= 0 {
			entries[0], entries[i] = entries[i], entries[0]
		}
	}
	for _, entry := range entries {
		if err := r.resumeEntry(ctx, entry, requested); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) resumeEntry(ctx context.Context, entry, requested *record) error {
	if entry.Deferred.isIn(r.job.Outputs) {
		return ignoreNotFound(r.deferredTable.Remove(ctx, entry.row))
	}
	c, err := r.openDeferred(ctx, entry)
	if err != nil {
		return err
	}

	continues, err := r.continues(ctx, c.Data)
	switch {
	case err != nil:
		return err
	case !continues && requested != nil && requested.name == entry.name:
		return refused("the recipe of %s does not use %s: revert the change that abandoned it", r.resource.ID.Name(), entry.Deferred)
	case !continues:
		return nil
	}

	if byRequest := requested != nil && requested.Resource.key() == entry.Resource.key(); !byRequest {
		err := r.checkHeir(ctx, entry)
		if core.IsCode(err, core.CodeUndeletionRefused) && entry.Deferred.Forgotten {
			return nil
		} else if err != nil {
			return err
		}
	}
	return r.putBack(ctx, entry, c.Data)
}

// continues reports whether the run would go on with some data.
func (r *run) continues(ctx context.Context, data recipe.OutsideData) (bool, error) {
	if len(data.Outputs) == 0 {
		return false, nil
	}
	if slices.ContainsFunc(r.job.Outputs, func(o core.Output) bool { return o.Managed && o.ID.Equal(data.Outputs[0].ID) }) {
		return false, nil // Another state has its place.
	}
	if err := data.ClearState(ctx, r.state(&r.job.Operation)); err != nil { // An interrupted attempt may have left a copy.
		return false, err
	}

	ctx, secrets := redact.With(budget.ForRun(ctx))
	req, err := r.o.Resources.NextRun(ctx, r.job)
	if req == nil || err != nil {
		return false, secrets.Error(err)
	}
	return r.drivers.Continues(ctx, *req, data)
}

// checkHeir stalls the run unless it is of the tenant that has deleted the data. Starting empty would not be safe, because a cloud may
// hand an existing resource to whoever asks for its name.
func (r *run) checkHeir(ctx context.Context, entry *record) error {
	if entry.Resource.is(r.resource) || dataloss.KindOf(entry.Deferred.Objects[0].Output, "").ReturnsByName {
		return nil
	}
	root, err := r.rootResource(ctx)
	if err != nil {
		return err
	}

	switch {
	case !entry.Environment.is(r.environment):
		return r.stall(entry.name, "it was in another environment")
	case len(entry.Sites) == 0 && root.Owner.IsZero():
		if same, err := r.sameTenant(ctx, entry, r.resource); same || err != nil {
			return err
		}
		return r.stall(entry.name, "its resource group has been deleted since")
	case len(entry.Sites) == 0, entry.Sites[0].namespaceID != namespaceOf(root.Owner):
		return r.stall(entry.name, "it had another owner")
	}
	return cmp.Or(r.checkSameSites(ctx, entry), r.checkSameTeam(ctx, root.Owner, entry, nil))
}

func (r *run) putBack(ctx context.Context, entry *record, data recipe.OutsideData) error {
	err := r.amendDeferred(ctx, entry, func(d *deferredDeletion) { d.Hold = r.job.Operation.ID })
	if core.IsCode(err, core.CodeConflict) || core.IsCode(err, store.CodeChanged) {
		return core.Errorf(core.CodeUndeletionRefused, "%s is not provisioned yet, because entry %s with its earlier data is being purged "+
			"or changed: try again", r.resource.ID.Name(), entry.name)
	} else if err != nil {
		return err
	}

	values := map[string][]byte{returnedKey(entry.Deferred.Objects[0]): []byte(entry.name)}
	maps.Copy(values, data.State)
	if err := r.state(&r.job.Operation).Write(ctx, values); err != nil {
		return err
	}

	outputs := withoutManaged(data.Outputs, r.job.Outputs)
	if err := r.job.SaveOutputs(ctx, outputs, nil); err != nil {
		return err
	}
	if r.outputs, err = r.o.Store.Outputs(ctx, r.resource.ID); err != nil {
		return err
	}
	r.job.Outputs = r.outputs
	if r.job.Resource.Status, err = withoutLastRun(r.job.Resource); err != nil {
		return err
	}

	r.job.Log(fmt.Sprintf("%s is back from entry %s", entry.Deferred, entry.name))
	return r.deferredTable.Remove(ctx, entry.row)
}

// withoutLastRun returns a status with which the recipe runs even if its inputs are unchanged.
func withoutLastRun(r core.Resource) (json.RawMessage, error) {
	status := statusOf(r)
	status.LastRun = nil
	return status.Encode()
}

// withoutManaged returns the outputs that no later recipe of an inventory has taken over.
func withoutManaged(outputs, inventory []core.Output) []core.Output {
	return slices.DeleteFunc(slices.Clone(outputs), func(o core.Output) bool {
		return slices.ContainsFunc(inventory, func(live core.Output) bool { return live.Managed && live.ID.Equal(o.ID) })
	})
}
