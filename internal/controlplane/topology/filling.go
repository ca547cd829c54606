package topology

import (
	"context"

	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/task"
)

// maxOvertaken limits the objects that may change during a filling. More changes require a list of all namespaces.
const maxOvertaken = 10_000

// filling is a list of the namespaces that have come into use. It runs beside the watch across the cluster, so that the changes
// in the other namespaces do not wait.
type filling struct {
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

// fill ends the filling once its list is done, and then starts the next.
func (w *watcher) fill(ctx context.Context) error {
	if w.filling != nil {
		select {
		case err := <-w.filling.done:
			if err != nil {
				return err
			}
			w.endFilling(ctx)
		default:
			return nil
		}
	}
	return w.startFilling(ctx)
}

// startFilling begins to list the new parts, if there are any. It asks for a list of all if that takes fewer requests.
func (w *watcher) startFilling(ctx context.Context) error {
	parts := w.parts(func(part *watch) bool { return !part.filled })
	l, client := newListing(w.watch, parts), w.client.all
	switch {
	case len(parts) == 0:
	case w.scope.isEvents():
		w.update(ctx, func() { w.model.fillParts(l) })
	case len(parts) > max(w.pages, minParts):
		return listwatch.ErrRelist
	default:
		f := &filling{listing: l, done: make(chan error, 1), overtaken: map[string]placed{}}
		w.filling = f
		task.Go(func() error {
			return w.withSlot(ctx, func(funds *budget.Budget) error {
				for namespace := range parts {
					if err := l.read(funds, client.Namespace(namespace)); err != nil {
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

// partIn returns the part of a namespace that is being filled, or nil. The filling may be nil.
func (f *filling) partIn(namespace string) *watch {
	if f == nil {
		return nil
	}
	return f.listing.parts[namespace]
}

// endFilling sets the listed objects. Each change after those that have overtaken the list is still to arrive.
func (w *watcher) endFilling(ctx context.Context) {
	m, l := w.model, w.filling.listing
	for key, change := range w.filling.overtaken {
		for _, objects := range l.objects {
			delete(objects, key)
		}
		if change.object != nil {
			l.add(change.holder, key, change.object)
		}
	}
	w.filling = nil
	w.update(ctx, func() {
		m.fillParts(l)
		for key, o := range l.objects[l.watch] {
			m.setObject(l.watch, key, o)
		}
	})
}
