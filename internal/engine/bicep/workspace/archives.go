package workspace

import (
	"bytes"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// These limits bound the memory that the cache of archives holds on to.
const (
	maxCachedArchives     = 4
	maxCachedArchiveBytes = 256 << 10
)

// archiveCache holds the most recently used archives of types. Unpacking one takes longer than compiling a typical
// file, and the files of a project use the same archives. Entries are found by content, so none is ever out of date.
type archiveCache struct {
	mu     sync.Mutex
	recent []cachedArchive
}

type cachedArchive struct {
	content   []byte
	extension *typeindex.Extension
}

// openedArchives is shared by all compilations of the process.
var openedArchives archiveCache

func (c *archiveCache) open(content []byte) (*typeindex.Extension, error) {
	if len(content) > maxCachedArchiveBytes {
		return typeindex.OpenArchive(content)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := cachedArchive{content: content}
	var err error
	if i := slices.IndexFunc(c.recent, func(a cachedArchive) bool { return bytes.Equal(a.content, content) }); i >= 0 {
		entry = c.recent[i]
		c.recent = slices.Delete(c.recent, i, i+1)
	} else if entry.extension, err = typeindex.OpenArchive(content); err != nil {
		return nil, err
	}
	c.recent = slices.Insert(c.recent[:min(len(c.recent), maxCachedArchives-1)], 0, entry)
	return entry.extension, nil
}
