package workspace

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/radial-project/radial/internal/platform/atomicfile"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// maxCacheBytes limits the downloads in [Options].CacheDir.
const maxCacheBytes = 1 << 30

// cachedName matches the files of the cache. Its directory is the user's choice, and may have others.
var cachedName = lazyregexp.New(`^[0-9a-f]{64}(\.zip)?$`)

// writeCached adds a file to a cache, and removes the least recently used others while the cache has more than limit bytes.
func writeCached(path string, content []byte, limit int64) error {
	dir := filepath.Dir(path)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := atomicfile.Write(path, content, 0o600); err != nil {
		return err
	}
	entries, _ := os.ReadDir(dir) // The next download tries again.
	var others []fs.FileInfo
	for _, e := range entries {
		if info, err := e.Info(); err == nil && cachedName().MatchString(e.Name()) && e.Name() != filepath.Base(path) {
			others = append(others, info)
		}
	}
	slices.SortFunc(others, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	size := int64(len(content))
	for _, info := range others {
		if size += info.Size(); size > limit {
			_ = os.Remove(filepath.Join(dir, info.Name())) // Another process may have removed it.
		}
	}
	return nil
}

// noteUse updates the modification time of a cached file, at most once a day, because watchers of the cache see each update as a change.
func noteUse(path string) {
	if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
		_ = os.Chtimes(path, time.Time{}, time.Now()) // The cache may be read-only.
	}
}
