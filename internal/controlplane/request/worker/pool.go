package worker

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// Defaults for Options.
const (
	DefaultConcurrency = 32
	DefaultLease       = 15 * time.Second
	defaultAttempts    = 100
	defaultIsolation   = 10 * time.Second
)

const (
	// initialRetryDelay is the first delay after a store error.
	initialRetryDelay = 10 * time.Millisecond
	// maxExpiryDelay limits how long the takeover of an expired lease is put off so that it covers others too.
	maxExpiryDelay = 250 * time.Millisecond
)

// Options configures a Pool. Queue, Controllers and Work are required.
type Options struct {
	Queue       store.Queue
	Controllers Controller
	// Reader reloads a job that an outage of the store interrupted. Without it such
	// a job fails.
	Reader store.Reader
	// Handover, if not nil, passes the operations that this process accepts to the pool.
	Handover *Handover
	// CheckPause, if not nil, fails with [core.CodePaused] while operations must stay in the queue. Work must signal the end of that.
	CheckPause func(context.Context) error
	// Work is signalled when an operation may be available to lease. Signals may be coalesced.
	Work <-chan struct{}
	// Canceled signals a cancellation request, and Operation reads the operation to confirm it. Without them,
	// only cancellations requested before the lease take effect.
	Canceled  func(operation string) (requested <-chan struct{}, stop func())
	Operation func(ctx context.Context, id string) (core.Operation, error)
	// Worker names this pool in leases.
	Worker string
	// Concurrency limits the number of running operations. Operations that only wait ([core.Wait]) do not
	// count.
	Concurrency int
	// Lease is how long a lease lasts without renewal. The operations of a killed worker are taken over after
	// this time, or after eight times as long if they have started a program.
	Lease time.Duration
	// FastTakeover makes the pool hold a session in the store ([store.Queue.HoldSession]), so that the operations of a
	// killed process are taken over sooner. It requires Reader.
	FastTakeover bool
	// Attempts limits how often an operation is started. It is the last resort against an operation that kills
	// its process in a way that isolation does not detect.
	Attempts int
	// Isolation limits how long all other operations are delayed so that one whose worker died twice can run
	// alone.
	Isolation time.Duration
	// Renew, if not nil, is called when the store rejects an operation's result with store.CodeChanged. It reports
	// whether it resealed the resource with the current keyset, in which case the write is retried.
	Renew func(context.Context, *core.Resource) bool
	Log   *slog.Logger
	// Metrics may be nil.
	Metrics *telemetry.Metrics
	Now     func() time.Time
}

// Pool runs the workers of one process.
type Pool struct {
	opts      Options
	scheduler *scheduler
	session   *session
	// departed signals that the leases of other workers may expire sooner than was known.
	departed chan struct{}
	// started is closed when Run begins.
	started chan struct{}
	jobs    sync.WaitGroup
	// programs holds the leaseID of each running job that has asked for a permit.
	programs sync.Map
	// runCtx is the context of Run, and jobsCtx that of its jobs.
	runCtx, jobsCtx context.Context
	// leaseCheck is when the store is next queried for expiring leases.
	leaseCheck time.Time
	// working is true during Run. leasingSince is the start of the current call of Lease, or nil.
	working      atomic.Bool
	leasingSince atomic.Pointer[time.Time]
}

// New returns a Pool. Call Run to start it.
func New(o Options) *Pool {
	if o.Concurrency <= 0 {
		o.Concurrency = DefaultConcurrency
	}
	if o.Lease <= 0 {
		o.Lease = DefaultLease
	}
	if o.Attempts <= 0 {
		o.Attempts = defaultAttempts
	}
	if o.Isolation <= 0 {
		o.Isolation = defaultIsolation
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.FastTakeover {
		o.Worker = store.SessionPrefix + o.Worker
	}
	return &Pool{
		opts: o, scheduler: newScheduler(o), session: newSession(o.FastTakeover),
		departed: make(chan struct{}, 1), started: make(chan struct{}),
	}
}

// Run leases and processes operations until ctx is done. It then cancels the controllers, requeues unfinished
// operations, and returns when all controllers have returned. Call it only once.
func (p *Pool) Run(ctx context.Context) {
	p.runCtx = ctx
	p.opts.Metrics.SetWorkerLimit(p.opts.Concurrency)
	p.working.Store(true)
	defer p.working.Store(false)
	close(p.started)
	var background task.Group
	background.Supervise(ctx, p.watchPrograms)
	held, closeSession := context.WithCancel(context.WithoutCancel(ctx))
	if p.opts.FastTakeover {
		background.Essential(func() { p.holdSession(held) })
	}
	jobs, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	p.jobsCtx = jobs

	p.leaseUntilDone(ctx)

	p.opts.Handover.detach()
	cancel(errShutdown)
	p.jobs.Wait()
	closeSession() // The session outlasts the controllers, which may take a while to stop.
	background.Wait()
}

// leaseUntilDone leases operations whenever there may be new ones, until ctx is done.
func (p *Pool) leaseUntilDone(ctx context.Context) {
	wake := time.NewTimer(0) // Start with the operations that an earlier process left.
	defer wake.Stop()
	backoff, failures := core.Backoff{Initial: initialRetryDelay, Max: 5 * time.Second}, 0
	var changed <-chan struct{} // nil unless a quota may have left work in the store
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.opts.Work:
		case <-wake.C:
		case <-changed:
		case <-p.departed:
			p.leaseCheck = time.Time{}
		}
		limited, err := p.drain(ctx)
		if changed = nil; limited {
			changed = p.scheduler.changed
		}
		var nextCheck time.Duration
		if err == nil {
			nextCheck, err = p.nextLeaseCheck(ctx)
		}
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			delay := backoff.Delay(failures)
			p.opts.Log.Warn("cannot lease operations from the store", "error", store.Explain(err).Error(), "again", delay)
			wake.Reset(delay)
			failures++
		default:
			failures = 0
			wake.Reset(nextCheck)
		}
	}
}

// nextLeaseCheck returns the delay until the next check for expired leases. Leases cause no signal, so it queries
// the store twice per lease duration. A lease acquired in between cannot expire before the next query.
func (p *Pool) nextLeaseCheck(ctx context.Context) (time.Duration, error) {
	now := p.opts.Now()
	if now.Before(p.leaseCheck) {
		return p.leaseCheck.Sub(now), nil
	}
	_, expiry, err := p.opts.Queue.Pending(ctx)
	if err != nil {
		return 0, err
	}
	delay := p.opts.Lease / 2
	if !expiry.IsZero() {
		delay = min(delay, max(expiry.Sub(now), min(p.opts.Lease/20, maxExpiryDelay)))
	}
	p.leaseCheck = now.Add(delay)
	return delay, nil
}

// drain leases and starts operations until it gets no more. It reports whether a tenant's quota may have been the
// reason. The handover is suspended whenever operations may be waiting in the store.
func (p *Pool) drain(ctx context.Context) (limited bool, err error) {
	for {
		req := p.scheduler.demand()
		if req.Max == 0 {
			p.opts.Handover.detach()
			select {
			case <-p.scheduler.changed:
				continue
			case <-ctx.Done():
				return false, ctx.Err()
			}
		}
		n, limited, err := p.lease(ctx, req)
		if err == nil && n < req.Max && !limited {
			p.opts.Handover.attach(p)
			return false, nil
		}
		p.opts.Handover.detach()
		if err != nil || n < req.Max {
			return limited, err
		}
	}
}

// lease calls Lease once and starts the operations. It returns their number, and whether a tenant reached its quota.
func (p *Pool) lease(ctx context.Context, req store.Lease) (n int, limited bool, err error) {
	period, err := p.session.await(ctx)
	if err != nil {
		return 0, false, err
	}
	if p.opts.CheckPause != nil {
		if err := p.opts.CheckPause(ctx); core.IsCode(err, core.CodePaused) {
			return 0, false, nil
		} else if err != nil {
			return 0, false, err
		}
	}

	now, requested := p.opts.Now(), time.Now()
	req.Worker, req.Now, req.Until = p.opts.Worker, now, now.Add(p.opts.Lease)
	p.leasingSince.Store(&now)
	leased, err := p.opts.Queue.Lease(ctx, req)
	p.leasingSince.Store(nil)
	if err != nil {
		return 0, false, err
	}
	for _, l := range leased {
		job := &Job{Leased: l, pool: p, requested: requested, period: period}
		job.activity = p.admit(&job.Operation)
		p.start(job)
	}
	return len(leased), reachedQuota(req, leased), nil
}

func (p *Pool) start(job *Job) {
	p.jobs.Add(1)
	task.Essential(func() { // runController turns the panic of a controller into its operation's error.
		defer p.jobs.Done()
		p.run(p.jobsCtx, job)
	})
}

// reachedQuota reports whether any tenant got all that a lease allowed it.
func reachedQuota(req store.Lease, leased []store.Leased) bool {
	if len(req.FullMembers) > 0 {
		return true
	}
	for _, q := range req.Quotas {
		if q.Max == 0 || q.ChildrenOnly {
			return true
		}
	}
	taken := map[string]int{}
	for i := range leased {
		tenant := leased[i].Operation.Tenant
		if taken[tenant]++; taken[tenant] >= req.QuotaOf(tenant).Max {
			return true
		}
	}
	return false
}
