package workspace

import (
	"archive/zip"
	"bytes"
	"errors"
	"io/fs"
	"path/filepath"
	"slices"
	"sync"

	"github.com/opencontainers/go-digest"

	"github.com/radial-project/radial/internal/engine/bicep/typeindex"
)

// These limits bound the memory that the cache of archives holds on to.
const (
	maxCachedArchives     = 4
	maxCachedArchiveBytes = 256 << 10
)

// archiveCache holds the most recently used archives of types. Unpacking one takes longer than compiling a typical
// file, and the files of a project use the same archives. Entries are found by content, or by a path that has the
// digest of the content, so none is ever out of date.
type archiveCache struct {
	mu     sync.Mutex
	recent []cachedArchive
}

type cachedArchive struct {
	key       string
	extension *typeindex.Extension
}

// openedArchives is shared by all compilations of the process.
var openedArchives archiveCache

// OpenArchive returns the types in an archive. A large one, such as Azure's, is repacked into cacheDir once, and from
// there only the files of the types in use are read. Without a writable cacheDir it must fit into memory.
func OpenArchive(content []byte, cacheDir string) (*typeindex.Extension, error) {
	if len(content) <= maxCachedArchiveBytes || cacheDir == "" {
		return openedArchives.open(content)
	}
	d := digest.FromBytes(content)
	if x, err := openRepacked(cacheDir, d); err == nil {
		return x, nil
	}
	var repacked bytes.Buffer
	if err := typeindex.Repack(&repacked, content); err != nil {
		return nil, err
	}
	if writeCached(repackedPath(cacheDir, d), repacked.Bytes(), maxCacheBytes) != nil {
		return typeindex.OpenArchive(content)
	}
	return openRepacked(cacheDir, d)
}

func repackedPath(cacheDir string, d digest.Digest) string {
	return filepath.Join(cacheDir, d.Encoded()+".zip")
}

// openRepacked opens the cached form of the archive with a digest. It fails if that is absent or damaged.
func openRepacked(cacheDir string, d digest.Digest) (*typeindex.Extension, error) {
	if cacheDir == "" {
		return nil, fs.ErrNotExist
	}
	path := repackedPath(cacheDir, d)
	return openedArchives.get(path, func() (*typeindex.Extension, error) {
		noteUse(path)
		archive, err := zip.OpenReader(path) // The file stays open for as long as the types are reachable.
		if err != nil {
			return nil, err
		}
		x, err := typeindex.Open(archive, "index.json")
		if err != nil {
			return nil, errors.Join(err, archive.Close())
		}
		return x, nil
	})
}

func (c *archiveCache) open(content []byte) (*typeindex.Extension, error) {
	if len(content) > maxCachedArchiveBytes {
		return typeindex.OpenArchive(content)
	}
	return c.get(string(content), func() (*typeindex.Extension, error) { return typeindex.OpenArchive(content) })
}

func (c *archiveCache) get(key string, open func() (*typeindex.Extension, error)) (*typeindex.Extension, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	entry := cachedArchive{key: key}
	var err error
	if i := slices.IndexFunc(c.recent, func(a cachedArchive) bool { return a.key == key }); i >= 0 {
		entry = c.recent[i]
		c.recent = slices.Delete(c.recent, i, i+1)
	} else if entry.extension, err = open(); err != nil {
		return nil, err
	}
	c.recent = slices.Insert(c.recent[:min(len(c.recent), maxCachedArchives-1)], 0, entry)
	return entry.extension, nil
}
