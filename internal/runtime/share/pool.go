package share

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// Pool is a semaphore whose slots tenants divide by the rule. Waiting tenants take turns. It is safe for concurrent use.
type Pool struct {
	perTenant int

	mu    sync.Mutex
	usage *Usage
	// queues has the tenants that wait, in the order of their turns.
	queues []*queue
}

// queue holds the waiters of one tenant. Closing the channel of a waiter grants it a slot.
type queue struct {
	tenant  string
	waiters []chan struct{}
}

// NewPool returns a pool of size slots. Its name is a plural for messages.
func NewPool(name string, size int) *Pool { return &Pool{usage: NewUsage(name, size), perTenant: size} }

// AtMost also limits each tenant to n slots, and returns p. Call it before p is used.
func (p *Pool) AtMost(n int) *Pool {
	p.perTenant = n
	return p
}

// Enter waits for a slot for the tenant of ctx, or returns the cause of ctx. It calls waiting, unless that is nil, if no
// slot is available at once. A nil pool has no limit.
func (p *Pool) Enter(ctx context.Context, waiting func()) (leave func(), err error) {
	if p == nil {
		return func() {}, nil
	}
	tenant := TenantOf(ctx)
	if !p.TryAcquire(tenant) {
		if waiting != nil {
			waiting()
		}
		if err := p.acquire(ctx, tenant); err != nil {
			return nil, err
		}
	}
	return func() { p.Release(tenant) }, nil
}

var errNoSlot = errors.New("no slot became available")

// AcquireWithin waits for a slot, and returns a TooManyRequests error if that takes longer than patience.
func (p *Pool) AcquireWithin(ctx context.Context, tenant string, patience time.Duration) error {
	if p.TryAcquire(tenant) {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, patience, errNoSlot)
	defer cancel()
	err := p.acquire(ctx, tenant)
	if errors.Is(err, errNoSlot) {
		return core.Errorf(core.CodeTooManyRequests, "%s has its share of the server's %s in progress: try again when one has finished",
			tenant, p.usage.name)
	}
	return err
}

// TryAcquire takes a slot if the tenant may have one now. It overtakes nobody, because every waiter who may have one has got it.
func (p *Pool) TryAcquire(tenant string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.take(tenant)
}

// Held returns the number of a tenant's slots.
func (p *Pool) Held(tenant string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.usage.Held(tenant)
}

// Waiting returns the number of tenants that wait for a slot.
func (p *Pool) Waiting() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.queues)
}

// Release returns a slot of a tenant.
func (p *Pool) Release(tenant string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.release(tenant)
}

func (p *Pool) take(tenant string) bool {
	if p.usage.Held(tenant) >= p.perTenant || p.usage.Left(tenant) == 0 {
		return false
	}
	p.usage.Add(tenant, 1)
	return true
}

func (p *Pool) release(tenant string) {
	p.usage.Add(tenant, -1)
	for i := 0; i < len(p.queues); {
		q := p.queues[i]
		if !p.take(q.tenant) {
			i++
			continue
		}
		close(q.waiters[0])
		q.waiters, p.queues = q.waiters[1:], slices.Delete(p.queues, i, i+1)
		if len(q.waiters) > 0 {
			p.queues = append(p.queues, q)
		}
	}
}

func (p *Pool) acquire(ctx context.Context, tenant string) error {
	granted := p.enqueue(tenant)
	if granted == nil {
		return nil
	}
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
		p.withdraw(tenant, granted)
		return context.Cause(ctx)
	}
}

// enqueue returns the channel of a new waiter, or nil if the tenant has got a slot.
func (p *Pool) enqueue(tenant string) chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.take(tenant) {
		return nil
	}
	i, granted := p.queueOf(tenant), make(chan struct{})
	if i < 0 {
		i, p.queues = len(p.queues), append(p.queues, &queue{tenant: tenant})
	}
	p.queues[i].waiters = append(p.queues[i].waiters, granted)
	return granted
}

// withdraw removes a waiter, or returns the slot that it has got meanwhile.
func (p *Pool) withdraw(tenant string, granted chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-granted:
		p.release(tenant)
	default:
		i := p.queueOf(tenant)
		q := p.queues[i]
		if q.waiters = slices.DeleteFunc(q.waiters, func(c chan struct{}) bool { return c == granted }); len(q.waiters) == 0 {
			p.queues = slices.Delete(p.queues, i, i+1)
		}
	}
}

func (p *Pool) queueOf(tenant string) int {
	return slices.IndexFunc(p.queues, func(q *queue) bool { return q.tenant == tenant })
}
