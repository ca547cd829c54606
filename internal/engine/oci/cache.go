package oci

import (
	"slices"
	"sync"
)

// maxReaders limits the readers that are remembered for one cache entry.
const maxReaders = 256

// cache is a least-recently-used cache of content, keyed by digest and limited by size in bytes. It stores equal
// content once, but returns it only to readers that have downloaded it themselves. Knowing a digest is no proof of
// access, and neither is a manifest from a registry that the reader may control.
type cache struct {
	mu    sync.Mutex
	limit int
	size  int
	// order lists the entries, most recently used last. There are few, so a slice is fast enough.
	order []*cacheEntry
}

type cacheEntry struct {
	Content
	readers []string
}

func (c *cache) get(reader, digest string) (Content, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i, e := range c.order {
		if e.Digest == digest && slices.Contains(e.readers, reader) {
			c.order = append(slices.Delete(c.order, i, i+1), e)
			return e.Content, true
		}
	}
	return Content{}, false
}

func (c *cache) put(reader string, content Content) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.order {
		if e.Digest == content.Digest {
			if !slices.Contains(e.readers, reader) {
				e.readers = append(e.readers[max(0, len(e.readers)+1-maxReaders):], reader)
			}
			return
		}
	}
	c.order = append(c.order, &cacheEntry{content, []string{reader}})
	c.size += len(content.Data)
	for c.size > c.limit && len(c.order) > 0 {
		c.size -= len(c.order[0].Data)
		c.order = slices.Delete(c.order, 0, 1)
	}
}
