// Package budget limits the work and the memory of one request. The server gives each request a [Budget] in its context,
// and whatever does work in proportion to a tenant's data charges it first. The methods of a nil Budget allow everything,
// so that the same code runs in the command line.
//
// A request that grows large also needs a slot of the process's [Memory], so that many requests cannot do together what
// one may not do alone.
package budget

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/radial-project/radial/internal/core"
)

// Limits are the size of a budget. A field that is zero sets no limit.
type Limits struct {
	// Items counts units of work, such as the resources that are examined or previewed.
	Items int
	// Bytes is the estimated memory that the work holds.
	Bytes int
}

// Request holds the limits of every request.
var Request = Limits{Items: 100_000, Bytes: 256 << 20}

// Budget counts what a request, or a part of one, has used. It is also the context of that work, and is safe for
// concurrent use.
type Budget struct {
	context.Context
	parent       *Budget
	limits       Limits
	items, bytes atomic.Int64
	ended        atomic.Bool
	// run is true for a budget of [ForRun].
	run bool
	// refusal is the last error of a charge.
	refusal atomic.Pointer[error]
	// The remaining fields are used only in the budget of the whole request.
	memory *Memory
	// level is the number of the size classes in which the request has a slot.
	level atomic.Int32
	// mu guards tenant, turn and the changes of level.
	mu     sync.Mutex
	tenant string
	turn   *turn
}

type key struct{}

// Start returns the budget of a request. The caller calls [Budget.End]. memory may be nil.
func Start(ctx context.Context, memory *Memory) *Budget {
	return &Budget{Context: ctx, limits: Request, memory: memory}
}

// Part returns a budget for a part of the work of ctx, whose charges also count against the budget of ctx, if it has one.
// [Budget.End] gives its bytes back.
func Part(ctx context.Context, limits Limits) *Budget {
	return &Budget{Context: ctx, parent: From(ctx), limits: limits}
}

// ForRun returns the budget of a run of a recipe or a template. It is a part of the budget of ctx, if that has one. Otherwise it
// takes no slots, because an operation that held one while it waited for its children could deadlock.
func ForRun(ctx context.Context) *Budget {
	return &Budget{Context: ctx, parent: From(ctx), limits: Limits{Bytes: Request.Bytes}, run: true}
}

// ForAnswers returns the budget of ctx that pays for the answers of other servers, or nil. An operation does not pay for them,
// because it may read for hours and retains few.
func ForAnswers(ctx context.Context) *Budget {
	if b := From(ctx); b != nil && !b.root().run {
		return b
	}
	return nil
}

// root returns the budget of the whole request or operation.
func (b *Budget) root() *Budget {
	for b != nil && b.parent != nil {
		b = b.parent
	}
	return b
}

// Into returns a context that carries b.
func Into(ctx context.Context, b *Budget) context.Context { return context.WithValue(ctx, key{}, b) }

// From returns the budget of ctx, or nil.
func From(ctx context.Context) *Budget {
	b, _ := ctx.Value(key{}).(*Budget)
	return b
}

// Value implements [context.Context].
func (b *Budget) Value(k any) any {
	if k == (key{}) {
		return b
	}
	return b.Context.Value(k)
}

// Assign names the tenant whose share of the [Memory] a request uses. Until then it needs no slot. Later calls have no effect.
func (b *Budget) Assign(tenant string) {
	if b == nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.tenant == "" {
		b.tenant = tenant
	}
}

// End gives back the memory of the work. Later charges have no effect.
func (b *Budget) End() {
	if b.ended.Swap(true) {
		return
	}
	b.parent.refund(b.bytes.Swap(0))
	b.releaseSlots()
}

// Take charges up to n items, and returns how many of them the work may start.
func (b *Budget) Take(n int) int {
	if b == nil || b.ended.Load() {
		return n
	}
	if limit := b.limits.Items; limit > 0 {
		n = min(n, max(limit-int(b.items.Add(int64(n)))+n, 0))
	}
	return b.parent.Take(n)
}

// Charge counts memory that the work is about to allocate and to hold until it ends. It may wait for a slot, so the caller
// must hold nothing that other tenants need. A charge that fails is not counted.
func (b *Budget) Charge(bytes int) error { return b.charge(int64(bytes), true) }

// Need is like [Budget.Charge] for memory that is garbage a moment later, such as that of one item of a list.
func (b *Budget) Need(bytes int) error { return b.need(int64(bytes), true) }

// ErrMustWait is returned by [Budget.TryNeed].
var ErrMustWait = errors.New("the request must wait for memory")

// TryNeed is like [Budget.Need], but returns [ErrMustWait] instead of waiting.
func (b *Budget) TryNeed(bytes int) error { return b.need(int64(bytes), false) }

// Refusal returns the last error of a charge, or nil. It explains a failure better than the error of
// the code that met it.
func (b *Budget) Refusal() error {
	if b == nil {
		return nil
	}
	if err := b.refusal.Load(); err != nil {
		return *err
	}
	return nil
}

func (b *Budget) need(n int64, wait bool) error {
	err := b.charge(n, wait)
	if err == nil {
		b.refund(n)
	}
	return err
}

func (b *Budget) charge(n int64, wait bool) (err error) {
	if b == nil || b.ended.Load() {
		return nil
	}
	switch total := b.bytes.Add(n); {
	case b.limits.Bytes > 0 && total > int64(b.limits.Bytes):
		err = core.Errorf(core.CodeTooLarge, "the request needs more than %d MiB of the server's memory: send or ask for less at a time",
			b.limits.Bytes>>20)
	case b.parent != nil:
		err = b.parent.charge(n, wait)
	default:
		err = b.acquireSlots(total, wait)
	}
	if err != nil {
		b.bytes.Add(-n)
		if !errors.Is(err, ErrMustWait) {
			b.refusal.Store(new(err))
		}
	}
	return err
}

func (b *Budget) refund(n int64) {
	for ; b != nil && !b.ended.Load(); b = b.parent {
		b.bytes.Add(-n)
	}
}
