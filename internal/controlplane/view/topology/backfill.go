package topology

import (
	"context"

	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

// maxOvertaken limits the objects that may change during a backfill. More changes require a list of all namespaces.
const maxOvertaken = 10_000

// backfill is a list of the namespaces that have come into use. It runs beside the watch across the cluster, so that the changes
// in the other namespaces do not wait.
type backfill struct {
	// listing belongs to the list until done has its error.
	listing *listing
	done    chan error
	// overtaken holds the latest change of each object that has changed since the list began. The list may have an older state.
	overtaken map[string]placed
}

// placed is an object and the watch that is to hold it. Both are nil for an object that has been deleted.
type placed struct {
	holder *watch
	object *object
}

// fill ends the backfill once its list is done, and then starts the next.
func (w *watcher) fill(ctx context.Context) error {
	if w.backfill != nil {
		select {
		case err := <-w.backfill.done:
			if err != nil {
				return err
			}
			w.endBackfill(ctx)
		default:
			return nil
		}
	}
	return w.startBackfill(ctx)
}

// startBackfill begins to list the new parts, if there are any. It asks for a list of all if that takes fewer requests.
func (w *watcher) startBackfill(ctx context.Context) error {
	parts := w.parts(func(part *watch) bool { return !part.filled })
	l, client := newListing(w.watch, parts), w.client.all
	switch {
	case len(parts) == 0:
	case w.watchKey.isEvents():
		w.update(ctx, func() { w.model.fillParts(l) })
	case len(parts) > max(w.pages, minParts):
		return listwatch.ErrRelist
	default:
		f := &backfill{listing: l, done: make(chan error, 1), overtaken: map[string]placed{}}
		w.backfill = f
		task.Go(func() error {
			return w.withSlot(ctx, func(workBudget *budget.Budget) error {
				for namespace := range parts {
					if err := l.read(workBudget, client.Namespace(namespace)); err != nil {
						return err
					}
				}
				return nil
			})
		}, func(err error) {
			f.done <- err
			w.watch.signalParts()
		})
	}
	return nil
}

// partIn returns the part of a namespace that is being filled, or nil. The backfill may be nil.
func (f *backfill) partIn(namespace string) *watch {
	if f == nil {
		return nil
	}
	return f.listing.parts[namespace]
}

// endBackfill puts the listed objects into the model. An object that changed during the list gets its state from the watch instead, which
// will also deliver all its later changes.
func (w *watcher) endBackfill(ctx context.Context) {
	m, l := w.model, w.backfill.listing
	for key, change := range w.backfill.overtaken {
		for _, objects := range l.objects {
			delete(objects, key)
		}
		if change.object != nil {
			l.add(change.holder, key, change.object)
		}
	}
	w.backfill = nil
	w.update(ctx, func() {
		m.fillParts(l)
		for key, o := range l.objects[l.watch] {
			m.setObject(l.watch, key, o)
		}
	})
}
