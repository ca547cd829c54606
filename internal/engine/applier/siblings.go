package applier

import (
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
)

// Some templates use a resource that another nested deployment creates, and lack the dependency. In ARM they usually succeed, because a
// nested deployment is slow to start. Here, a step that does not find a resource waits as long as the rest of the run may still create that
// resource.

// activity tells whether a run can still create anything. It is guarded by Run.mu.
type activity struct {
	// busy counts the goroutines of the run that wait for no other one.
	busy int
	// deployed holds the keys of the resources that have been deployed.
	deployed map[string]bool
	waiters  []waiter
}

// waiter is a goroutine that waits for one of some resources. Its channel receives whether one has been deployed.
type waiter struct {
	ids    []core.ID
	result chan bool
}

// wake ends the wait of the selected waiters, which are busy from then on.
func (a *activity) wake(selected func(waiter) bool, result bool) {
	a.waiters = slices.DeleteFunc(a.waiters, func(w waiter) bool {
		if !selected(w) {
			return false
		}
		a.busy++
		w.result <- result
		return true
	})
}

// NoteDeployed wakes those who wait for the item's resource, which has been deployed.
func (it *Item) NoteDeployed() {
	if !it.relations.Repeatable {
		return
	}

	it.r.mu.Lock()
	defer it.r.mu.Unlock()
	it.r.deployed[it.Ref.ID.Key()] = true
	it.r.wake(func(w waiter) bool { return slices.ContainsFunc(w.ids, it.Ref.ID.Equal) }, true)
}

// AwaitContainer is [Run.AwaitSibling] for the resources that contain the item's.
func (it *Item) AwaitContainer(ctx context.Context, seen *int) bool {
	return it.r.AwaitSibling(ctx, it.relations.Containers, seen)
}

// countBusy changes the number of busy goroutines. Once there is none, as in a run that has been canceled, all waiters give up.
func (r *Run) countBusy(delta int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.busy += delta; r.busy <= 0 {
		r.wake(func(waiter) bool { return true }, false)
	}
}

// AwaitSibling waits until the run has deployed more than *seen of the given resources, and updates *seen. It reports false once the run
// can deploy no more of them. The caller must hold a slot.
func (r *Run) AwaitSibling(ctx context.Context, ids []core.ID, seen *int) (deployed bool) {
	w, count := waiter{ids, make(chan bool, 1)}, 0
	r.mu.Lock()
	for _, id := range ids {
		if r.deployed[id.Key()] {
			count++
		}
	}

	if deployed = count > *seen; deployed || len(ids) == 0 || r.mode != Write || r.closing {
		r.mu.Unlock()
		*seen = count
		return deployed
	}

	r.waiters = append(r.waiters, w)
	r.mu.Unlock()
	r.ReleaseSlot()
	r.countBusy(-1)
	_ = core.Wait(ctx, func(context.Context) error { // Wait only returns the callback's error.
		deployed = <-w.result
		return nil
	})
	*seen++
	return r.AcquireSlot(context.WithoutCancel(ctx)) == nil && deployed // The caller releases the slot even if ctx is done.
}
