package sqlite

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/radial-project/radial/internal/store"
)

// Replace has fill write a new store, and then puts that in the place of the one at path, which may be damaged. It returns the path at
// which it has kept the old one. If fill fails, nothing has changed.
func Replace(ctx context.Context, path string, fill func(store.Portable) error) (kept string, err error) {
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return "", err
	}
	held, err := acquire(path)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, held.release()) }()

	work := path + ".restoring"
	if err := errors.Join(os.RemoveAll(work), os.Mkdir(work, 0o700)); err != nil { // A killed restore leaves the directory behind.
		return "", err
	}
	defer os.RemoveAll(work)

	next, err := Open(ctx, filepath.Join(work, "radial.db"), Options{})
	if err != nil {
		return "", err
	}
	if err := errors.Join(fill(next), next.Close()); err != nil {
		return "", err
	}

	kept = path + ".replaced-" + time.Now().UTC().Format("20060102T150405.000Z")
	return kept, swap(path, next.path, kept)
}

// swap moves the store at path to kept, and the one at next to path. A kill leaves neither a missing store, which a server would create
// anew, nor the old write-ahead log beside the new file.
func swap(path, next, kept string) error {
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer dir.Close()

	if err := os.Link(path, kept); err != nil {
		return err
	}
	for _, suffix := range []string{"-shm", "-wal"} {
		if err := os.Rename(path+suffix, kept+suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := dir.Sync(); err != nil {
		return err
	}

	return errors.Join(os.Rename(next, path), dir.Sync())
}
