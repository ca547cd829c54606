package pairing

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// After a start, and after a reset of the change stream, every object must be compared with the control plane, although few have
// changed. The Waker sends the reads of these reconciles in batches. The responses can only confirm that an object is up to date:
// a reconcile that would write anything is repeated with reads of its own.
//
// The Waker remembers the version of the responses that have confirmed an object. After a reset it compares that version, and an object
// whose responses are the same is not reconciled at all.

const (
	// batchObjects is the largest number of objects in a batch. The Waker holds the responses to one batch at a time.
	batchObjects = 100
	// batchLifetime is how long the responses wait for a worker before they are discarded.
	batchLifetime = 15 * time.Second
	// A round of batches starts when no object has joined it for gatherInterval, or after maxGatherIntervals.
	gatherInterval     = 100 * time.Millisecond
	maxGatherIntervals = 20
)

// confirmation has the reads whose responses have shown that an object is up to date, and the version of those responses. The next
// reconcile of the object ends it.
type confirmation struct {
	reads   []arm.BatchRead
	version string
}

// prefetch is the state of an object that waits for a batch.
type prefetch struct {
	reads []arm.BatchRead
	// sent means that the reads are in the current batch. responses is nil until that has returned.
	sent      bool
	responses *client.Prefetched
}

// Reconcile calls run, which reconciles an object, unless the object can wait for a batch. It is then requeued with the responses.
//
// plan returns all reads that run would send if the object is up to date, and tracks their ids. It returns none for an object
// that is known to need work. run must write to the cluster only through a [Guard].
func (w *Waker) Reconcile(
	ctx context.Context, o Object, plan func() []arm.BatchRead, run func(context.Context) (reconcile.Result, error),
) (reconcile.Result, error) {
	w.mu.Lock()
	delete(w.confirmed, o)
	w.settled[o] = settlement{}
	due := !w.compared[o] && w.handlers[o.Kind] != nil
	w.mu.Unlock()
	var reads []arm.BatchRead
	if due {
		reads = plan()
	}
	fetched, wait := w.takeResponses(o, reads)
	switch {
	case wait:
		return reconcile.Result{}, nil
	case fetched == nil:
		return run(ctx)
	}

	result, err := run(client.WithPrefetched(ctx, fetched.responses))
	if fetched.responses.Refused() {
		w.Settle(o, "", "")
		return reconcile.Result{RequeueAfter: time.Millisecond}, nil
	}
	if err != nil {
		return result, err
	}
	if result.IsZero() {
		w.confirm(o, confirmation{reads: fetched.reads, version: fetched.responses.Version()})
	}
	return result, nil
}

// confirm records a confirmation, unless the reconcile has ended the tracking of its object.
func (w *Waker) confirm(o Object, c confirmation) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, isTracked := w.objects[o]; isTracked {
		w.confirmed[o] = c
	}
}

// takeResponses returns the reads of an object with their responses, which serve one reconcile, or reports that it must wait for them.
func (w *Waker) takeResponses(o Object, reads []arm.BatchRead) (fetched *prefetch, wait bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch p := w.prefetches[o]; {
	case w.compared[o] || len(reads) == 0 || len(reads) > arm.MaxBatchReads:
	case p == nil:
		w.prefetches[o] = &prefetch{reads: reads}
		w.signal()
		return nil, true
	case p.responses == nil:
		return nil, true
	default:
		fetched = p
	}
	w.readDirectly(o)
	return fetched, false
}

// readDirectly makes the reconciles of an object send their own reads, until the next reset. The caller holds the lock.
func (w *Waker) readDirectly(o Object) {
	w.compared[o] = true
	w.dropPrefetch(o)
}

// dropPrefetch discards the reads and the responses of an object. The caller holds the lock.
func (w *Waker) dropPrefetch(o Object) {
	if w.isSent(o) {
		w.signal()
	}
	delete(w.prefetches, o)
}

// resetPrefetches makes every object due for a comparison, and discards the responses that may lack a change. The caller holds
// the lock.
func (w *Waker) resetPrefetches() {
	clear(w.compared)
	for o, p := range w.prefetches {
		if p.sent {
			w.dropPrefetch(o)
		}
	}
	w.signal()
}

// signal tells sendBatches to look at the state again.
func (w *Waker) signal() {
	select {
	case w.signals <- struct{}{}:
	default:
	}
}

// await waits until done, which runs under the lock, reports true. It reports false if ctx ends first.
func (w *Waker) await(ctx context.Context, done func() bool) bool {
	for ctx.Err() == nil {
		w.mu.Lock()
		ok := done()
		w.mu.Unlock()
		if ok {
			return true
		}
		select {
		case <-w.signals:
		case <-ctx.Done():
		}
	}
	return false
}

// sendBatches serves the waiting objects in rounds until ctx is done. Objects that join later wait for the next round, so that
// repeated resets starve none. Nothing is sent while the stream is disconnected, because it could not report a change.
func (w *Waker) sendBatches(ctx context.Context) {
	for w.await(ctx, func() bool { return len(w.prefetches) > 0 }) {
		for round := w.gather(ctx); len(round) > 0 && w.await(ctx, func() bool { return w.connected }); {
			var batch []Object
			batch, round = w.nextBatch(round)
			if err := w.sendBatch(ctx, batch); err != nil && ctx.Err() == nil && !core.IsCode(err, core.CodeUnavailable) {
				w.log.Info("cannot read in batches, so each object sends its own requests; is the Radial server older than the controller?",
					"error", err)
				w.release(round, func(o Object) bool { return w.prefetches[o] != nil })
				round = nil
			}
			w.release(batch, w.isSent)
		}
	}
}

// gather returns the objects of a round. They are ordered by namespace, because the objects of a namespace share most reads.
func (w *Waker) gather(ctx context.Context) (round []Object) {
	for range maxGatherIntervals {
		before := len(round)
		w.mu.Lock()
		round = slices.Collect(maps.Keys(w.prefetches))
		w.mu.Unlock()
		if len(round) == before || core.Sleep(ctx, gatherInterval) != nil {
			break
		}
	}
	slices.SortFunc(round, func(a, b Object) int {
		return cmp.Or(strings.Compare(a.Namespace, b.Namespace), strings.Compare(a.Name, b.Name))
	})
	return round
}

// nextBatch splits off the first objects of a round that still wait.
func (w *Waker) nextBatch(round []Object) (batch, rest []Object) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for reads := 0; len(round) > 0 && len(batch) < batchObjects; round = round[1:] {
		if p := w.prefetches[round[0]]; p != nil {
			if reads += len(p.reads); reads > arm.MaxBatchReads {
				break
			}
			p.sent, batch = true, append(batch, round[0])
		}
	}
	return batch, round
}

// sendBatch requeues the objects of a batch with their responses, and waits until these are used or too old. It leaves out the objects
// that the same responses have confirmed before.
func (w *Waker) sendBatch(ctx context.Context, batch []Object) error {
	var lists [][]arm.BatchRead
	var objects []Object
	w.mu.Lock()
	for _, o := range batch {
		if w.isSent(o) {
			objects, lists = append(objects, o), append(lists, w.prefetches[o].reads)
		}
	}
	w.mu.Unlock()
	if len(objects) == 0 {
		return nil
	}
	responses, err := w.server.Prefetch(ctx, lists)
	if err != nil {
		return err
	}
	w.requeue(func() (answered []Object) {
		for i, o := range objects {
			switch {
			case !w.isSent(o): // One of its resources has changed meanwhile.
			case w.confirmed[o].version == responses[i].Version():
				w.readDirectly(o)
			default:
				w.prefetches[o].responses, answered = responses[i], append(answered, o)
			}
		}
		return answered
	})
	ctx, cancel := context.WithTimeout(ctx, batchLifetime)
	defer cancel()
	w.await(ctx, func() bool { return !slices.ContainsFunc(objects, w.isSent) })
	return nil
}

// isSent reports whether an object is in the current batch. The caller holds the lock.
func (w *Waker) isSent(o Object) bool { return w.prefetches[o] != nil && w.prefetches[o].sent }

// release requeues those of the objects that still wait, so that they send their own reads. waits runs under the lock.
func (w *Waker) release(objects []Object, waits func(Object) bool) {
	w.requeue(func() (remaining []Object) {
		for _, o := range objects {
			if waits(o) {
				w.readDirectly(o)
				remaining = append(remaining, o)
			}
		}
		return remaining
	})
}
