package recovery

import (
	"cmp"
	"context"
	"path"

	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// This file shows package abandonment the data that a resource has outside the cluster.

func memberOf(o recipe.DataObject) string {
	return recipe.IdentityOf(o.Output.Key() + " " + o.Instance)
}

// members returns what identifies the data of an entry in a move.
func (d *deferredDeletion) members() (all []string) {
	for _, o := range d.Objects {
		all = append(all, memberOf(o))
	}
	return all
}

// outsideStores returns a store for each workspace, and for each other object, unless it is stale.
func outsideStores(parts []recipe.OutsideData, stale resource.Stale) (stores []abandonment.Store) {
	for _, part := range parts {
		for i, o := range part.Objects {
			if !isStale(stale, o.Output) && (i == 0 || !o.InWorkspace()) {
				stores = append(stores, abandonment.Store{Name: path.Base(o.String()), Members: []string{memberOf(o)}, Outside: true})
			}
		}
	}
	return stores
}

// findUnobserved reads the data that an earlier release has provisioned, before the run can replace it.
func (r *run) findUnobserved(ctx context.Context) {
	if status := statusOf(r.resource); status.IsProvisioned() && status.Data.Addresses == nil && status.AppliedRequest == "" {
		r.unobserved, _ = r.o.Resources.OutsideDataOf(ctx, r.resource, r.outputs) // The run reports a state that cannot be read.
	}
}

// outsideObservation is the data outside the cluster after a run. returned is the entry from which some of it has come back, or "".
type outsideObservation struct {
	stores   []abandonment.Store
	returned string
}

// observeOutside also stores the addresses of that data in the status. Stale data keeps the address that it had.
func (r *run) observeOutside(
	ctx context.Context, after core.Resource, before resource.Status, status *resource.Status,
) (found outsideObservation, _ error) {
	parts, err := r.o.Resources.OutsideDataOf(ctx, after, r.outputs)
	if err != nil || len(parts)+len(r.unobserved)+len(status.Data.Addresses) == 0 {
		return found, err
	}

	status.Data.Addresses = map[string]abandonment.Address{}
	for _, part := range parts {
		var entry []byte
		usedBefore := false
		for _, o := range part.Objects {
			address, known := before.Data.Addresses[o.Output.Key()]
			if !isStale(status.Stale, o.Output) {
				address, usedBefore = r.addressOf(after), usedBefore || isStale(before.Stale, o.Output)
			} else if !known {
				address = r.addressOf(r.job.Resource)
			}
			status.Data.Addresses[o.Output.Key()] = address

			if !known && entry == nil {
				if entry, err = r.state(nil).Read(ctx, returnedKey(o)); err != nil {
					return found, err
				}
			}
		}

		found.returned = cmp.Or(found.returned, string(entry))
		for _, store := range outsideStores([]recipe.OutsideData{part}, status.Stale) {
			store.Filled = entry != nil || usedBefore || status.Data.TookOver
			found.stores = append(found.stores, store)
		}
	}
	return found, nil
}
