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

// Server is the part of the control plane's API that a Waker uses; *client.Client implements it.
type Server interface {
	Prefetch(ctx context.Context, lists [][]arm.BatchRead) ([]*client.Prefetched, error)
	Watch(ctx context.Context, f func(arm.Change), o client.WatchOptions) error
}

// Waker watches the change stream, which all controllers of a process share, and requeues the objects that
// track a changed resource. A controller calls Track before it reads from the control plane, so that it misses
// no change that happens during the read.
//
// After a reconnect changes may have been missed. So all objects are requeued, pending ones first, and [Waker.Reconcile] batches the reads
// that follow. An object that a batch has confirmed before is requeued only if its responses have changed.
type Waker struct {
	// Bookmarks, if set before Start, lets the Waker go on where that of the last process has stopped.
	Bookmarks *Bookmarks

	server Server
	log    *slog.Logger

	mu        sync.Mutex
	handlers  map[string]func(Object)
	objects   map[Object]tracked
	byID      map[string]map[Object]struct{}
	connected bool
	lastErr   error
	first     chan struct{} // It is closed when the stream first connects.
	once      sync.Once

	// compared has the objects that need no batch, because they were reconciled or have changed since the last reset.
	compared   map[Object]bool
	confirmed  map[Object]confirmation
	prefetches map[Object]*prefetch
	signals    chan struct{}

	// settled has the objects that have not been requeued since their last reconcile began.
	settled  map[Object]settlement
	position client.StreamPosition
	// resumption is nil unless objects can be resumed from a bookmark. opened is closed once that is known.
	resumption *resumption
	opened     chan struct{}
}

type tracked struct {
	ids     []string
	pending bool
	// awaited is the key of the resource whose operations requeue the object only when they end.
	awaited string
}

// NewWaker returns a Waker that watches s.
func NewWaker(s Server, log *slog.Logger) *Waker {
	return &Waker{server: s, log: log, handlers: map[string]func(Object){}, objects: map[Object]tracked{},
		byID: map[string]map[Object]struct{}{}, compared: map[Object]bool{}, prefetches: map[Object]*prefetch{},
		confirmed: map[Object]confirmation{}, first: make(chan struct{}), signals: make(chan struct{}, 1),
		settled: map[Object]settlement{}, opened: make(chan struct{})}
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

// AwaitOperation keeps the start and the progress of an operation on a tracked resource from requeueing an object, until the next call
// of Track. It is for an object that has nothing to do before the operation ends.
func (w *Waker) AwaitOperation(o Object, id core.ID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if t, found := w.objects[o]; found {
		t.awaited = id.Key()
		w.objects[o] = t
	}
}

// Wake requeues an object for a reason other than a change of its resources.
func (w *Waker) Wake(o Object) {
	w.requeue(func() []Object {
		w.readDirectly(o)
		return []Object{o}
	})
}

// Forget stops tracking an object.
func (w *Waker) Forget(o Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.untrack(o)
	w.dropPrefetch(o)
	delete(w.compared, o)
	delete(w.confirmed, o)
	delete(w.settled, o)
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

// Start watches the change stream and sends the batches until ctx is canceled. It implements manager.Runnable.
func (w *Waker) Start(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var batches sync.WaitGroup
	defer batches.Wait()
	defer cancel()
	batches.Go(func() { w.sendBatches(ctx) })
	options := client.WatchOptions{After: w.openBookmark(ctx), OnPosition: w.onPosition, OnDisconnect: w.onDisconnect}
	_ = w.server.Watch(ctx, w.onChange, options) // It returns only when ctx is canceled.
	w.leaveBookmark(ctx)
	return nil
}

// NeedLeaderElection returns true, so that the Waker runs only on the leader, like the controllers.
func (w *Waker) NeedLeaderElection() bool { return true }

func (w *Waker) onChange(ch arm.Change) {
	w.requeue(func() (objects []Object) {
		if ch.Reset {
			return w.reset()
		}
		id, err := core.ParseID(ch.ID)
		if err != nil {
			return nil
		}

		key := id.Key()
		if w.resumption != nil {
			w.resumption.changed[key] = true
		}
		running := ch.Operation != "" && !ch.Deleted && !core.State(ch.State).Terminal()
		for o := range w.byID[key] {
			if !running || w.objects[o].awaited != key {
				w.readDirectly(o)
				objects = append(objects, o)
			}
		}
		return objects
	})
}

func (w *Waker) onPosition(p client.StreamPosition) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.position = p
	w.noteConnected() // A resumed stream begins without a reset.
}

// noteConnected records that the stream delivers. The caller holds the lock.
func (w *Waker) noteConnected() {
	if w.connected {
		return
	}
	w.log.Info("watching the control plane for changes")
	w.connected, w.lastErr = true, nil
	w.once.Do(func() { close(w.first) })
	w.signal()
}

// reset returns the objects to requeue, pending ones first, and lets the confirmed ones wait for a batch. The caller holds the lock.
func (w *Waker) reset() (objects []Object) {
	w.noteConnected()
	if w.resumption != nil {
		w.log.Info("the server cannot resume the change stream, so all workloads are compared")
		w.resumption = nil
	}
	w.resetPrefetches()
	for _, pending := range []bool{true, false} {
		for o, t := range w.objects {
			c, isConfirmed := w.confirmed[o]
			switch {
			case t.pending != pending:
			case isConfirmed && !pending:
				w.prefetches[o] = &prefetch{reads: c.reads}
			default:
				objects = append(objects, o)
			}
		}
	}
	return objects
}

// requeue calls choose under the lock, and then requeues the objects that it returns.
func (w *Waker) requeue(choose func() []Object) {
	w.mu.Lock()
	var calls []func()
	for _, o := range choose() {
		delete(w.settled, o)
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
