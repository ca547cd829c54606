package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// yieldDelay is how long an operation keeps its worker after its last goroutine began to wait. It covers the
// handover from one goroutine to the next and does not delay wake-ups.
const yieldDelay = 5 * time.Millisecond

// An operation whose worker crashed suspectAfter times is a suspect. Its blame score is raised in the store
// before it runs and lowered again when it stops, so the increase persists only if the process dies in between.
// At maxBlame the operation fails.
const (
	suspectAfter  = 2
	blameIsolated = 3
	blameShared   = 1
	maxBlame      = 2 * blameIsolated
)

// activity is the [core.Activity] of a leased operation: it holds a worker while
// any of the operation's goroutines has work to do.
type activity struct {
	pool *Pool
	op   *core.Operation
	// stopped is closed when the operation must stop. It then cleans up without waiting for a worker.
	stopped   <-chan struct{}
	readiness readiness

	mu     sync.Mutex
	busy   int
	ticket *ticket // nil while the operation needs no worker
	idle   *time.Timer
	blamed bool
	closed bool
}

// admit counts a leased operation and queues it for its first worker.
func (p *Pool) admit(op *core.Operation) *activity {
	p.scheduler.countLease(op, 1)
	return &activity{pool: p, op: op, ticket: p.scheduler.request(op)}
}

// start waits for the first worker and returns the context for the controller.
func (a *activity) start(ctx context.Context) (context.Context, error) {
	a.stopped = ctx.Done()
	a.Begin()
	return core.WithReadiness(core.WithActivity(ctx, a), a.readiness.count), context.Cause(ctx)
}

// Begin implements [core.Activity].
func (a *activity) Begin() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.busy++; a.busy == 1 {
		a.readiness.setIdle(false)
	}
	if a.closed {
		return
	}
	if a.ticket == nil {
		a.ticket = a.pool.scheduler.request(a.op)
	}
	select {
	case <-a.stopped:
		return
	case <-a.ticket.ready:
	}
	switch {
	case !a.ticket.suspect || a.blamed:
	case a.ticket.isolated:
		a.blame(blameIsolated)
	default:
		a.blame(blameShared)
	}
}

// End implements [core.Activity].
func (a *activity) End() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.busy--; a.busy > 0 {
		return
	}
	if a.readiness.setIdle(true); a.idle == nil {
		a.idle = time.AfterFunc(yieldDelay, a.yield)
	} else {
		a.idle.Reset(yieldDelay)
	}
}

// yield frees the worker if all goroutines still wait.
func (a *activity) yield() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.busy <= 0 {
		a.releaseWorker()
	}
}

// close frees the operation's worker and lease slot. It is idempotent.
func (a *activity) close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.closed {
		a.closed = true
		a.releaseWorker()
		a.pool.scheduler.countLease(a.op, -1)
	}
}

func (a *activity) releaseWorker() {
	if a.blamed {
		a.blame(0)
	}
	if a.ticket != nil {
		a.pool.scheduler.release(a.ticket)
		a.ticket = nil
	}
}

// blame stores the operation's blame score (see [core.Operation]): the score that it had when it was leased, plus raise.
func (a *activity) blame(raise int) {
	a.blamed = raise > 0
	o := &a.pool.opts
	ctx, cancel := context.WithTimeout(context.Background(), o.Lease)
	defer cancel()
	if err := o.Queue.SetBlame(ctx, a.op.ID, a.op.Fence, a.op.Blame+raise); err != nil && !core.IsCode(err, core.CodeFenced) {
		o.Log.Warn("cannot record whether an isolated operation is running", "operation", a.op.ID, "error", err.Error())
	}
}
