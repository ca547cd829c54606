package worker

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
)

// Defaults of Options.
const (
	DefaultConcurrency = 32
	DefaultLease       = 15 * time.Second
	DefaultAttempts    = 100
	DefaultIsolation   = 10 * time.Second
)

// minPause is the first pause after the store gave an error.
const minPause = 10 * time.Millisecond

// Options of a Pool. Queue, Controllers and Work are required.
type Options struct {
	Queue       store.Queue
	Controllers *Registry
	// Reader reloads a job that an outage of the store interrupted. Without it such
	// a job fails.
	Reader store.Reader
	// Work is signalled when an operation may be leased; one signal may stand
	// for many.
	Work <-chan struct{}
	// Canceled signals when the end of an operation was asked for, Operation reads
	// it then. Without them only a cancellation from before the lease is seen.
	Canceled  func(operation string) (asked <-chan struct{}, stop func())
	Operation func(ctx context.Context, id string) (core.Operation, error)
	// Worker names this pool in leases.
	Worker string
	// Concurrency bounds the operations that run at a time. One that only waits
	// ([core.Wait]) does not count.
	Concurrency int
	// Lease is how long an operation stays ours without a renewal. A killed
	// worker's operations are taken over that much later.
	Lease time.Duration
	// Attempts bounds how often an operation is begun. It is the last resort
	// against one that kills its process in a way that isolation does not detect.
	Attempts int
	// Isolation bounds how long all other operations are held back so that one
	// whose worker died twice can run alone.
	Isolation time.Duration
	// Renew, when not nil, is given the resource of an end that the store
	// refused because it had changed, and says by true that it seals it with
	// keys that are in use now.
	Renew func(context.Context, *core.Resource) bool
	Log   *slog.Logger
	// Metrics counts; nil counts nothing.
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Pool is the workers of one process.
type Pool struct {
	o         Options
	scheduler *scheduler
	jobs      sync.WaitGroup
	// running is the context of Run.
	running context.Context
	// checked is when the store was last asked for leases of others.
	checked time.Time
	// working is true during Run. leasingSince is the start of the current call of Lease, or nil.
	working      atomic.Bool
	leasingSince atomic.Pointer[time.Time]
}

// New returns a pool that works once Run is called.
func New(o Options) *Pool {
	if o.Concurrency <= 0 {
		o.Concurrency = DefaultConcurrency
	}
	if o.Lease <= 0 {
		o.Lease = DefaultLease
	}
	if o.Attempts <= 0 {
		o.Attempts = DefaultAttempts
	}
	if o.Isolation <= 0 {
		o.Isolation = DefaultIsolation
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return &Pool{o: o, scheduler: newScheduler(o)}
}

// Run leases and works until ctx ends. Then it takes nothing more, tells its
// controllers to stop, gives back the leases of those that did not end, and
// returns when all have returned. Call it once.
func (p *Pool) Run(ctx context.Context) {
	p.running = ctx
	p.o.Metrics.Workers(p.o.Concurrency)
	p.working.Store(true)
	defer p.working.Store(false)
	jobs, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	defer func() {
		cancel(errShutdown)
		p.jobs.Wait()
	}()
	wake := time.NewTimer(0) // what an earlier process left
	defer wake.Stop()
	backoff, failures := core.Backoff{Initial: minPause, Max: 5 * time.Second}, 0
	var changed <-chan struct{} // nil unless a quota may have left work in the store
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.o.Work:
		case <-wake.C:
		case <-changed:
		}
		limited, err := p.drain(ctx, jobs)
		if changed = nil; limited {
			changed = p.scheduler.changed
		}
		var again time.Duration
		if err == nil {
			again, err = p.lookAgain(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			pause := backoff.Delay(failures)
			p.o.Log.Warn("the store gives no work", "error", store.Explain(err).Error(), "again", pause)
			wake.Reset(pause)
			failures++
		case again > 0:
			failures = 0
			wake.Reset(again)
		default:
			failures = 0
			wake.Stop()
		}
	}
}

// lookAgain says after what time to look for operations whose worker died, 0
// when there is nothing to wait for. It asks the store twice a lease at most:
// a lease that began since ends later than that.
func (p *Pool) lookAgain(ctx context.Context) (time.Duration, error) {
	now := p.o.Now()
	if due := p.checked.Add(p.o.Lease / 2); now.Before(due) {
		return due.Sub(now), nil
	}
	n, next, err := p.o.Queue.Pending(ctx)
	if err != nil || n == 0 {
		return 0, err
	}
	p.checked = now
	if next.IsZero() {
		return 0, nil // parked, or leased by us within this moment: a signal follows
	}
	return max(next.Sub(now), p.o.Lease/20), nil
}

// drain leases and starts operations until it gets no more. It reports whether a
// tenant's quota may have been the reason.
func (p *Pool) drain(ctx, jobs context.Context) (limited bool, err error) {
	for {
		ask := p.scheduler.demand()
		if ask.Max == 0 {
			select {
			case <-p.scheduler.changed:
				continue
			case <-ctx.Done():
				return false, ctx.Err()
			}
		}
		now := p.o.Now()
		ask.Worker, ask.Now, ask.Until = p.o.Worker, now, now.Add(p.o.Lease)
		p.leasingSince.Store(&now)
		leased, err := p.o.Queue.Lease(ctx, ask)
		p.leasingSince.Store(nil)
		if err != nil {
			return false, err
		}
		for _, l := range leased {
			job := &Job{Leased: l, pool: p}
			job.activity = p.admit(&job.Operation)
			p.jobs.Go(func() { p.run(jobs, job) })
		}
		if len(leased) < ask.Max {
			return reachedQuota(ask, leased), nil
		}
	}
}

// reachedQuota reports whether any tenant got all that a lease allowed it.
func reachedQuota(ask store.Lease, leased []store.Leased) bool {
	for _, q := range ask.Quotas {
		if q.Max == 0 || q.ChildrenOnly {
			return true
		}
	}
	taken := map[string]int{}
	for i := range leased {
		tenant := leased[i].Operation.Tenant
		if taken[tenant]++; taken[tenant] >= ask.QuotaOf(tenant).Max {
			return true
		}
	}
	return false
}
