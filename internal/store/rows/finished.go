package rows

import (
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store/recent"
)

const (
	// finishedCacheSize and finishedCacheTTL limit the cache. Waiters read an operation right after it
	// finishes, so a short TTL is enough. It is far below the retention period, so the cache never returns an
	// operation that another process has swept.
	finishedCacheSize = 256
	finishedCacheTTL  = 10 * time.Second
)

// FinishedCache caches the operations that this process has recently finished. Finished operations are
// immutable, so they need not be read from the database.
type FinishedCache struct {
	mu      sync.Mutex
	entries *recent.Map[*cacheEntry]
}

type cacheEntry struct {
	operation core.Operation
	at        time.Time
}

// Add caches operations whose completion is committed. Call it before any reader is woken.
func (c *FinishedCache) Add(operations []core.Operation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, o := range operations {
		c.entries.Put(o.ID, &cacheEntry{o, time.Now()})
	}
}

func (c *FinishedCache) get(id string) (core.Operation, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.entries.Get(id); ok && time.Since(e.at) < finishedCacheTTL {
		return e.operation, true
	}
	return core.Operation{}, false
}

// Clear empties the cache. It must be called after operations are deleted, and when the store is closed.
func (c *FinishedCache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Clear()
}
