package pairing

import (
	"context"
	"sync"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"
)

// WorkerProbe detects when the workers of a controller have started. That happens some time after the caches
// have synced, and controller-runtime has no signal for it.
//
// Source queues an empty request, and Wrap intercepts it when a worker processes it.
type WorkerProbe struct {
	once    sync.Once
	started chan struct{}
}

// NewWorkerProbe returns a WorkerProbe for one controller.
func NewWorkerProbe() *WorkerProbe { return &WorkerProbe{started: make(chan struct{})} }

// Started returns a channel that is closed once a worker is running. Workers run until the process exits.
func (w *WorkerProbe) Started() <-chan struct{} { return w.started }

// Source returns the source that the controller must watch.
func (w *WorkerProbe) Source() source.Source {
	return source.Func(func(_ context.Context, q Queue) error {
		q.Add(reconcile.Request{})
		return nil
	})
}

// Wrap returns a reconciler that intercepts the probe's request and passes all others to r.
func (w *WorkerProbe) Wrap(r reconcile.Reconciler) reconcile.Reconciler {
	return reconcile.Func(func(ctx context.Context, req reconcile.Request) (reconcile.Result, error) {
		if req == (reconcile.Request{}) {
			w.once.Do(func() { close(w.started) })
			return reconcile.Result{}, nil
		}
		return r.Reconcile(ctx, req)
	})
}
