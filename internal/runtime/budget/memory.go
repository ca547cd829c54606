package budget

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/runtime/share"
)

// patience is how long a request waits for a slot. It ends before the minute after which many proxies end a request.
const patience = 30 * time.Second

// Memory limits how many requests of each size class are in progress in a process. A request keeps its slots until it
// ends. It acquires them in the order of the classes, so requests cannot deadlock.
type Memory struct {
	classes [3]class
}

// class holds the slots of the requests that have been charged more than a number of bytes.
type class struct {
	above int64
	slots *share.Pool
}

// NewMemory returns the memory of a process that may use 512 MiB.
func NewMemory() *Memory {
	return &Memory{[...]class{
		{512 << 10, share.NewPool("medium requests", 32)},
		{4 << 20, share.NewPool("large requests", 6)},
		{24 << 20, share.NewPool("very large requests", 2)},
	}}
}

// needsSlot reports whether a request of a size belongs to a class in which it has no slot.
func (b *Budget) needsSlot(total int64) bool {
	level := int(b.level.Load())
	return b.memory != nil && level < len(b.memory.classes) && total > b.memory.classes[level].above
}

func (b *Budget) acquireSlots(total int64, wait bool) error {
	if !b.needsSlot(total) {
		return nil
	}
	if wait {
		b.mu.Lock()
	} else if !b.mu.TryLock() {
		return ErrMustWait
	}
	defer b.mu.Unlock()
	for ; b.tenant != "" && !b.ended.Load() && b.needsSlot(total); b.level.Add(1) {
		slots := b.memory.classes[b.level.Load()].slots
		if slots.TryAcquire(b.tenant) {
			continue
		}
		if !wait {
			return ErrMustWait
		}
		b.turn.leave()
		if err := slots.AcquireWithin(b.Context, b.tenant, patience); err != nil {
			return err
		}
	}
	return b.turn.enter()
}

// turn is a request's slot in a pool that others need while it waits for memory. The methods of a nil turn do nothing.
type turn struct {
	ctx     context.Context
	pool    *share.Pool
	release func()
}

func (t *turn) enter() (err error) {
	if t != nil && t.release == nil {
		t.release, err = t.pool.Enter(t.ctx, nil)
	}
	return err
}

func (t *turn) leave() {
	if t != nil && t.release != nil {
		t.release()
		t.release = nil
	}
}

// Enter is like [share.Pool.Enter] for a pool that is too small to be divided. The request of ctx steps out of it whenever it
// waits for memory, because a tenant can make its own requests wait.
func Enter(ctx context.Context, pool *share.Pool) (leave func(), err error) {
	b := From(ctx).root()
	if b == nil {
		return pool.Enter(ctx, nil)
	}
	t := &turn{ctx: ctx, pool: pool}
	if err := t.enter(); err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.turn = t
	return func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		t.leave()
		b.turn = nil
	}, nil
}

func (b *Budget) releaseSlots() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for level := range b.level.Swap(0) {
		b.memory.classes[level].slots.Release(b.tenant)
	}
}
