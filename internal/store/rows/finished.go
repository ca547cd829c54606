package postgres

import (
	"context"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

const (
	// finishedCacheSize and finishedCacheTTL limit the cache. Waiters read an operation right after it
	// finishes, so a short TTL is enough. It is far below the retention period, so the cache never returns an
	// operation that another process has swept.
	finishedCacheSize = 1024
	finishedCacheTTL  = 10 * time.Second
)

// finishedCache caches the operations that this process has recently finished. Finished operations are
// immutable, so they need not be read from the database.
type finishedCache struct {
	mu      sync.Mutex
	ring    [finishedCacheSize]string
	next    int
	entries map[string]cacheEntry
}

type cacheEntry struct {
	operation core.Operation
	at        time.Time
}

func (r *finishedCache) add(o core.Operation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.entries == nil {
		r.entries = map[string]cacheEntry{}
	}
	slot := &r.ring[r.next%finishedCacheSize]
	r.next++
	delete(r.entries, *slot)
	*slot = o.ID
	r.entries[o.ID] = cacheEntry{o, time.Now()}
}

func (r *finishedCache) get(id string) (core.Operation, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	e, ok := r.entries[id]
	return e.operation, ok && time.Since(e.at) < finishedCacheTTL
}

// invalidate empties the cache. It must be called after operations are deleted.
func (r *finishedCache) invalidate() {
	r.mu.Lock()
	defer r.mu.Unlock()
	clear(r.entries)
}

// Operation implements [store.Reader]. It uses the cache if this process has just finished the operation.
func (s *Store) Operation(ctx context.Context, id string) (core.Operation, error) {
	if o, ok := s.finished.get(id); ok && !s.closed.Load() {
		return o, nil
	}
	return s.Shared.Operation(ctx, id)
}

// Sweep implements [store.History].
func (s *Store) Sweep(ctx context.Context, w store.Sweep) (int, error) {
	defer s.finished.invalidate()
	return s.Shared.Sweep(ctx, w)
}

// DeleteOperations implements [store.Usage].
func (s *Store) DeleteOperations(ctx context.Context, ids []string) error {
	defer s.finished.invalidate()
	return s.Shared.DeleteOperations(ctx, ids)
}
