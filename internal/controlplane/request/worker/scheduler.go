package worker

import (
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/store"
)

const (
	// leasesPerWorker and minLeases determine the limit on operations in memory, including those that wait
	// without a worker.
	leasesPerWorker = 16
	minLeases       = 128
	// cooldownFactor is the number of isolation periods for which isolation is suspended after one times out.
	cooldownFactor = 6
)

// ticket is the request of an operation for a worker.
type ticket struct {
	tenant  string
	suspect bool
	// ready is closed when the worker is granted. From then on, isolated reports whether the operation was the
	// only one with a worker.
	ready    chan struct{}
	isolated bool
}

// scheduler divides the workers of a process among its leased operations.
type scheduler struct {
	size      int
	isolation time.Duration
	metrics   *telemetry.Metrics
	// changed signals that there may be capacity to lease more operations.
	changed chan struct{}

	mu      sync.Mutex
	workers *share.Usage
	// roots and children count leases separately, so that waiting parents cannot use up the leases that their
	// children need.
	roots, children *share.Usage
	queue           []*ticket
	// suspect is the only suspect ticket that has a worker or is next to get one.
	suspect *ticket
	// exclusive is the timer that ends the isolation period. While it is not nil, only the suspect is granted a
	// worker.
	exclusive *time.Timer
	cooldown  time.Time
}

func newScheduler(o Options) *scheduler {
	leases := max(leasesPerWorker*o.Concurrency, minLeases)
	return &scheduler{size: o.Concurrency, isolation: o.Isolation, metrics: o.Metrics, changed: make(chan struct{}, 1),
		workers: share.NewUsage("workers", o.Concurrency), roots: share.NewUsage("leases", leases).WithRatio(1),
		children: share.NewUsage("leases of child operations", leases).WithRatio(1)}
}

// demand returns the limits for the next Lease call, in total and per tenant.
func (s *scheduler) demand() store.Lease {
	s.mu.Lock()
	defer s.mu.Unlock()
	select {
	case <-s.changed:
	default:
	}
	queued := map[string]int{}
	for _, t := range s.queue {
		if !t.suspect {
			queued[t.tenant]++
		}
	}
	l := store.Lease{Max: s.workers.Free(), Quotas: map[string]store.Quota{},
		PerTenant:   min(s.workers.FirstShare(), s.roots.FirstShare(), s.children.FirstShare()),
		FullMembers: append(s.roots.FullMembers(), s.children.FullMembers()...)}
	for _, leases := range []*share.Usage{s.roots, s.children} {
		for tenant := range leases.Tenants() {
			limit := min(max(s.workers.Left(tenant)-queued[tenant], 0), s.children.Share(tenant))
			roots := s.roots.Share(tenant)
			if roots > 0 {
				limit = min(limit, roots)
			}
			l.Quotas[tenant] = store.Quota{Max: limit, ChildrenOnly: roots == 0}
		}
	}
	return l
}

// countLease counts the lease of an operation: n is 1 at its start, -1 at its end.
func (s *scheduler) countLease(op *core.Operation, n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leasesOf(op).Add(op.Tenant, n)
	signal(s.changed)
}

func (s *scheduler) leasesOf(op *core.Operation) *share.Usage {
	if op.Parent == "" {
		return s.roots
	}
	return s.children
}

// reserve counts the lease of a new operation and grants it a worker, if its tenant may have both at once.
// Otherwise it returns nil.
func (s *scheduler) reserve(op *core.Operation) *ticket {
	t := &ticket{tenant: op.Tenant, ready: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	leases := s.leasesOf(op)
	if leases.Share(op.Tenant) == 0 || !s.grant(t) {
		return nil
	}
	leases.Add(op.Tenant, 1)
	s.metrics.SetRunning(s.size - s.workers.Free())
	return t
}

// request queues an operation for a worker.
func (s *scheduler) request(op *core.Operation) *ticket {
	t := &ticket{tenant: op.Tenant, suspect: op.Crashes >= suspectAfter, ready: make(chan struct{})}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queue = append(s.queue, t)
	s.dispatch()
	return t
}

// release frees the worker of a ticket, or withdraws one that is still queued.
func (s *scheduler) release(t *ticket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := slices.Index(s.queue, t); i >= 0 {
		s.queue = slices.Delete(s.queue, i, i+1)
	} else {
		s.workers.Add(t.tenant, -1)
	}
	if s.suspect == t {
		if s.exclusive != nil {
			s.exclusive.Stop()
		}
		s.suspect, s.exclusive = nil, nil
	}
	s.dispatch()
}

// dispatch grants workers to all eligible tickets. Ordinary operations get a turn between any two suspects.
func (s *scheduler) dispatch() {
	s.queue = slices.DeleteFunc(s.queue, s.grant)
	if s.suspect == nil {
		if i := slices.IndexFunc(s.queue, func(t *ticket) bool { return t.suspect }); i >= 0 {
			s.isolate(s.queue[i])
			s.queue = slices.DeleteFunc(s.queue, s.grant)
		}
	}
	s.metrics.SetRunning(s.size - s.workers.Free())
	signal(s.changed)
}

// grant gives a ticket its worker if it may have one now.
func (s *scheduler) grant(t *ticket) bool {
	exclusive := s.exclusive != nil
	switch {
	case (t.suspect || exclusive) && t != s.suspect, exclusive && s.workers.Free() < s.size, s.workers.Left(t.tenant) == 0:
		return false
	}
	s.workers.Add(t.tenant, 1)
	t.isolated = exclusive
	close(t.ready)
	return true
}

// isolate drains the workers so that a suspect can run alone. The period is limited so that a slow operation
// cannot block all others; afterwards only other suspects keep waiting.
func (s *scheduler) isolate(t *ticket) {
	s.suspect = t
	if time.Now().Before(s.cooldown) {
		return
	}
	s.exclusive = time.AfterFunc(s.isolation, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.suspect == t {
			s.exclusive, s.cooldown = nil, time.Now().Add(cooldownFactor*s.isolation)
			s.dispatch()
		}
	})
}

// signal sends to a channel with a buffer of one, unless a signal is already pending.
func signal(ch chan<- struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}
