package changefeed

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Source says how a [Cache] derives its value from the store.
type Source[T any] struct {
	// Concerns reports whether a change can affect the value. It may rely only on the change's kind and id. Writers call it
	// concurrently, so it must be quick and must not block.
	Concerns func(store.Change) bool
	// Load reads the whole value.
	Load func(ctx context.Context) (T, error)
	// Update returns the value after it has read the changed ids again, of which some may be deleted. If it fails, the next call
	// gets the same value and these ids again. It may modify the value only if no caller of [Cache.Get] still uses it.
	// Without Update, every change leads to Load.
	Update func(ctx context.Context, value T, changed []core.ID) (T, error)
}

// Cache holds a value that is derived from the store. It has no goroutine and no expiry: each [Cache.Get] catches up with the
// feed, and reads the store only if something has changed. It is safe for concurrent use.
//
// The value includes every change that was published, hinted or invalidated before the call of Get. A process therefore sees its own
// writes at once, and those of another replica as soon as the feed has them. If the store cannot be read, Get fails
// rather than return a value that is known to be stale.
type Cache[T any] struct {
	source Source[T]
	own    *ownWrites

	// mu is held while the store is read.
	mu    sync.Mutex
	feed  *Subscription
	value T
	stale staleSet
}

// NewCache returns a cache that loads its value on first use. It lives as long as the broker.
func NewCache[T any](b *Broker, source Source[T]) *Cache[T] {
	own := &ownWrites{concerns: source.Concerns, stale: staleSet{all: true}}
	b.mu.Lock()
	b.caches = append(b.caches, own)
	b.mu.Unlock()

	return &Cache[T]{source: source, own: own, feed: b.SubscribeFromNow()}
}

// Get returns the current value, which all callers share.
func (c *Cache[T]) Get(ctx context.Context) (T, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	// The changes are collected before the store is read, so one that arrives during the read is left for the next call.
	c.collectChanges()
	if c.stale.isEmpty() {
		return c.value, nil
	}

	value, err := c.read(ctx)
	if err != nil {
		var none T
		return none, err
	}

	c.value = value
	c.stale = staleSet{}
	return value, nil
}

func (c *Cache[T]) collectChanges() {
	own := c.own.take()
	published, _ := c.feed.poll()
	if own.all || published.Reset {
		c.stale = staleSet{all: true}
		return
	}

	for _, id := range own.ids {
		c.stale.add(id)
	}
	for _, change := range published.Changes {
		if c.source.Concerns(change) {
			c.stale.add(change.ID)
		}
	}
}

func (c *Cache[T]) read(ctx context.Context) (T, error) {
	if c.stale.all || c.source.Update == nil {
		return c.source.Load(ctx)
	}
	return c.source.Update(ctx, c.value, slices.Collect(maps.Values(c.stale.ids)))
}

// Invalidate makes the caches of this process read a resource again. The store reports only the commits that it is sure of, so a
// writer calls it after a write that caches must see even if the answer to its commit was lost.
func (b *Broker) Invalidate(id core.ID) { b.notifyCaches([]store.Change{{ID: id}}) }

// notifyCaches passes on writes of this process, which the feed of a shared store reports only later.
func (b *Broker) notifyCaches(changes []store.Change) {
	b.mu.Lock()
	caches := b.caches
	b.mu.Unlock()

	for _, own := range caches {
		for _, change := range changes {
			own.add(change)
		}
	}
}

// ownWrites collects the writes of this process for one cache. It has its own lock, so that no writer waits while the cache reads.
type ownWrites struct {
	concerns func(store.Change) bool

	mu    sync.Mutex
	stale staleSet
}

func (w *ownWrites) add(change store.Change) {
	w.mu.Lock()
	defer w.mu.Unlock()

	switch change.Kind {
	case store.ChangeReset:
		w.stale = staleSet{all: true}
	case store.ChangeState, store.ChangeManifests:
		if w.concerns(change) {
			w.stale.add(change.ID)
		}
	}
}

func (w *ownWrites) take() staleSet {
	w.mu.Lock()
	defer w.mu.Unlock()

	taken := w.stale
	w.stale = staleSet{}
	return taken
}

// staleSet says what a cache must read again: everything, or some ids by their keys.
type staleSet struct {
	all bool
	ids map[string]core.ID
}

func (s *staleSet) isEmpty() bool { return !s.all && len(s.ids) == 0 }

func (s *staleSet) add(id core.ID) {
	switch {
	case s.all:
	case len(s.ids) >= ringSize: // This limits the memory of a cache that nobody reads.
		*s = staleSet{all: true}
	case s.ids == nil:
		s.ids = map[string]core.ID{id.Key(): id}
	default:
		s.ids[id.Key()] = id
	}
}
