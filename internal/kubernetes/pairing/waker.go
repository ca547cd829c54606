package pairing

import (
	"context"
	"log/slog"
	"sync"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// Object identifies a Kubernetes object that is paired with a resource.
type Object struct{ Kind, Namespace, Name string }

// Streamer watches the control plane's change stream; *client.Client implements it.
type Streamer interface {
	Watch(ctx context.Context, f func(arm.Change), o client.WatchOptions) error
}

// Waker watches the change stream, which all controllers of a process share, and requeues the objects that
// track a changed resource. A controller calls Track before it reads from the control plane, so that it misses
// no change that happens during the read.
//
// After a reconnect all objects are requeued, pending ones first, because changes may have been missed.
type Waker struct {
	stream Streamer
	log    *slog.Logger

	mu        sync.Mutex
	handlers  map[string]func(Object)
	objects   map[Object]tracked
	byID      map[string]map[Object]struct{}
	connected bool
	lastErr   error
	first     chan struct{} // It is closed when the stream first connects.
	once      sync.Once
}

type tracked struct {
	ids     []string
	pending bool
}

// NewWaker returns a Waker that watches s.
func NewWaker(s Streamer, log *slog.Logger) *Waker {
	return &Waker{stream: s, log: log, handlers: map[string]func(Object){}, objects: map[Object]tracked{},
		byID:  map[string]map[Object]struct{}{},
		first: make(chan struct{})}
}

// Handle sets the function that is called to requeue objects of a kind. f must not block and may be called when
// nothing changed.
func (w *Waker) Handle(kind string, f func(Object)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.handlers[kind] = f
}

// Queue is the work queue of a controller.
type Queue = workqueue.TypedRateLimitingInterface[reconcile.Request]

// Source queues the objects of a kind whenever a resource that they track changes.
func (w *Waker) Source(kind string) source.Source {
	return source.Func(func(_ context.Context, q Queue) error {
		w.Handle(kind, func(o Object) {
			q.Add(reconcile.Request{NamespacedName: types.NamespacedName{Namespace: o.Namespace, Name: o.Name}})
		})
		return nil
	})
}

// Track replaces the ids that an object depends on. pending marks an object that is in progress or has failed;
// such objects are requeued first after a reconnect.
func (w *Waker) Track(o Object, pending bool, ids ...core.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.untrack(o)
	t := tracked{pending: pending}
	for _, id := range ids {
		if id.IsZero() {
			continue
		}
		k := id.Key()
		t.ids = append(t.ids, k)
		if w.byID[k] == nil {
			w.byID[k] = map[Object]struct{}{}
		}
		w.byID[k][o] = struct{}{}
	}
	w.objects[o] = t
}

// Wake requeues an object for a reason other than a change of its resources.
func (w *Waker) Wake(o Object) {
	w.mu.Lock()
	requeue := w.handlers[o.Kind]
	w.mu.Unlock()
	if requeue != nil {
		requeue(o)
	}
}

// Forget stops tracking an object.
func (w *Waker) Forget(o Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.untrack(o)
}

func (w *Waker) untrack(o Object) {
	for _, k := range w.objects[o].ids {
		delete(w.byID[k], o)
		if len(w.byID[k]) == 0 {
			delete(w.byID, k)
		}
	}
	delete(w.objects, o)
}

// Connected reports whether the change stream is connected, and returns the last error if it is not.
func (w *Waker) Connected() (bool, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.connected, w.lastErr
}

// FirstConnected returns a channel that is closed when the change stream first connects. Use Connected for the
// current state.
func (w *Waker) FirstConnected() <-chan struct{} { return w.first }

// Start watches the change stream until ctx is canceled. It implements manager.Runnable.
func (w *Waker) Start(ctx context.Context) error {
	_ = w.stream.Watch(ctx, w.onChange, client.WatchOptions{OnDisconnect: w.onDisconnect})
	return nil // Watch returns only when ctx is canceled.
}

// NeedLeaderElection returns true, so that the Waker runs only on the leader, like the controllers.
func (w *Waker) NeedLeaderElection() bool { return true }

func (w *Waker) onChange(ch arm.Change) {
	w.mu.Lock()
	var objects []Object
	if ch.Reset {
		if !w.connected {
			w.log.Info("watching the control plane for changes")
		}
		w.connected, w.lastErr = true, nil
		w.once.Do(func() { close(w.first) })
		for _, pending := range []bool{true, false} {
			for o, t := range w.objects {
				if t.pending == pending {
					objects = append(objects, o)
				}
			}
		}
	} else if id, err := core.ParseID(ch.ID); err == nil {
		for o := range w.byID[id.Key()] {
			objects = append(objects, o)
		}
	}
	calls := make([]func(), 0, len(objects))
	for _, o := range objects {
		if f := w.handlers[o.Kind]; f != nil {
			calls = append(calls, func() { f(o) })
		}
	}
	w.mu.Unlock()
	for _, call := range calls {
		call()
	}
}

func (w *Waker) onDisconnect(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.connected || w.lastErr == nil {
		w.log.Warn("cannot watch the control plane for changes; retrying", "error", err)
	}
	w.connected, w.lastErr = false, err
}
