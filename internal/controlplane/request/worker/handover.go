package worker

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Handover is a store whose writes pass their operations directly to a free worker of this process. The write
// itself then takes the lease, which saves a commit. Without a free worker, an operation waits in the store.
//
// If the outcome of such a write is unknown, its operation starts when the lease expires.
type Handover struct {
	store.Store
	// CheckPause, if not nil, returns the error with which a new operation is refused. Set it before the first write.
	CheckPause func(context.Context) error

	mu sync.RWMutex
	// pool is nil unless the workers are running and no operation waits for them, so that a new operation
	// cannot overtake older ones.
	pool *Pool
}

// NewHandover wraps s. It hands operations to the Pool that has it in its [Options].
func NewHandover(s store.Store) *Handover { return &Handover{Store: s} }

// Accept implements [store.Writer].
func (h *Handover) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	return h.accept(ctx, w.Operation, func(lease *store.FirstLease) (core.Resource, error) {
		w.Lease = lease
		return h.Store.Accept(ctx, w)
	})
}

// AcceptDelete implements [store.Writer].
func (h *Handover) AcceptDelete(ctx context.Context, d store.Delete) (core.Resource, error) {
	return h.accept(ctx, d.Operation, func(lease *store.FirstLease) (core.Resource, error) {
		d.Lease = lease
		return h.Store.AcceptDelete(ctx, d)
	})
}

// accept calls write with a lease if a worker is free for the operation, and otherwise with nil.
func (h *Handover) accept(
	ctx context.Context, op *core.Operation, write func(*store.FirstLease) (core.Resource, error),
) (core.Resource, error) {
	if op != nil && h.CheckPause != nil {
		if err := h.CheckPause(ctx); err != nil {
			return core.Resource{}, err
		}
	}

	job := h.reserve(op)
	if job == nil {
		return write(nil)
	}
	p, started := job.pool, false
	defer func() {
		if !started {
			job.activity.close()
		}
		p.jobs.Done()
	}()
	now := p.opts.Now()
	lease := &store.FirstLease{Worker: p.opts.Worker, Now: now, Until: now.Add(p.opts.Lease)}
	r, err := write(lease)
	if started = err == nil; started {
		job.Leased = lease.Leased
		p.start(job)
	}
	return r, err
}

// reserve returns a job that has a worker, or nil. The pool does not stop until the caller calls jobs.Done.
func (h *Handover) reserve(op *core.Operation) *Job {
	h.mu.RLock()
	defer h.mu.RUnlock()
	p := h.pool
	if op == nil || p == nil {
		return nil
	}
	period, _ := p.session.current()
	if period.Err() != nil {
		return nil
	}
	t := p.scheduler.reserve(op)
	if t == nil {
		return nil
	}
	p.jobs.Add(1)
	job := &Job{Leased: store.Leased{Operation: *op}, pool: p, requested: time.Now(), period: period}
	job.activity = &activity{pool: p, op: &job.Operation, ticket: t}
	return job
}

// attach directs new operations to p. It does nothing if h is nil.
func (h *Handover) attach(p *Pool) {
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.pool = p
}

// detach makes new operations wait in the store.
func (h *Handover) detach() { h.attach(nil) }
