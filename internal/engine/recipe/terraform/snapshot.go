package terraform

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"strings"

	"github.com/radial-project/radial/internal/engine/recipe/terraform/module"
	"github.com/radial-project/radial/internal/platform/sandbox"
)

const (
	// dataDir is where init writes everything but the lock file.
	dataDir = ".terraform"
	// entryBytes is charged for each entry of a snapshot, which limits their number.
	entryBytes = 128
)

var errNotShareable = errors.New("the result of init cannot be shared")

// snapshot is what init has added to a working directory. It is in the server's memory, where no program can change it.
type snapshot struct {
	// lock has no checksums, because the stamps of the providers take their place.
	lock      []byte
	entries   []snapshotEntry
	providers []snapshotProvider
	// usesCache is true if a provider is in the environment's cache.
	usesCache bool
}

// snapshotEntry is a directory, a file with its content, or a link with its target.
type snapshotEntry struct {
	name    string
	mode    fs.FileMode
	content []byte
}

// snapshotProvider is a provider whose checksum init has verified.
type snapshotProvider struct {
	// dir matches providerPattern. location is in the mirror or in the cache, and stamp is its [sandbox.Stamp].
	dir, location, stamp string
}

// takeSnapshot records the directory after init. It fails if another resource's init could have had another result.
func (w *workspace) takeSnapshot(ctx context.Context) (s *snapshot, err error) {
	if !w.driver.program.HasConstantSources(w.dir) {
		return nil, errNotShareable
	}
	lock, _ := w.dir.ReadFile(module.LockFile) // The program needs none without providers.
	s = &snapshot{lock: module.WithoutChecksums(lock)}
	size := int64(len(lock))
	err = fs.WalkDir(w.dir, dataDir, func(name string, entry fs.DirEntry, err error) error {
		if size += entryBytes + int64(len(name)); err != nil || size > maxBatchBytes {
			return cmp.Or(err, errNotShareable)
		}
		if isProvider, _ := path.Match(installedDir+"/"+providerPattern, name); isProvider && !entry.Type().IsRegular() {
			if err = w.addProvider(ctx, s, strings.TrimPrefix(name, installedDir+"/"), lock); err == nil && entry.IsDir() {
				return fs.SkipDir
			}
			return err
		}
		e, err := w.readEntry(name, entry, maxBatchBytes-size)
		s.entries, size = append(s.entries, e), size+int64(len(e.content))
		return err
	})
	if err != nil || !reserve(w.batch, size) {
		return nil, cmp.Or(err, errNotShareable)
	}
	return s, nil
}

// readEntry reads an entry of at most limit bytes. It refuses one that names this run's directory or server.
func (w *workspace) readEntry(name string, entry fs.DirEntry, limit int64) (e snapshotEntry, err error) {
	info, err := w.dir.Lstat(name)
	if err != nil {
		return e, err
	}
	switch e.name, e.mode = name, info.Mode(); {
	case entry.Type() == fs.ModeSymlink:
		var target string
		target, err = w.dir.ReadLink(name)
		e.content = []byte(target)
	case !entry.IsDir():
		e.content, err = w.dir.ReadLimited(name, limit)
	}
	if bytes.Contains(e.content, []byte(w.token)) || bytes.Contains(e.content, []byte(filepath.Base(w.dir.Path(".")))) {
		return e, errNotShareable
	}
	return e, err
}

// addProvider adds an installed provider to a snapshot, with a location that other runs can read and none can write.
func (w *workspace) addProvider(ctx context.Context, s *snapshot, dir string, lock []byte) (err error) {
	p := snapshotProvider{dir: dir, location: filepath.Join(w.driver.o.Mirror, dir)}
	if target, _ := w.dir.ReadLink(path.Join(installedDir, dir)); w.driver.o.Mirror == "" || target != p.location {
		if p.location, err = w.cacheInstalled(ctx, dir, lock); err != nil {
			return err
		}
		s.usesCache = true
	}
	p.stamp, err = sandbox.Stamp(p.location)
	s.providers = append(s.providers, p)
	return err
}

// providersUnchanged reports whether the files of the providers are still those that init has verified.
func (s *snapshot) providersUnchanged() bool {
	for _, p := range s.providers {
		if stamp, err := sandbox.Stamp(p.location); err != nil || stamp != p.stamp {
			return false
		}
	}
	return true
}

// restore takes the place of init.
func (w *workspace) restore(s *snapshot) (err error) {
	if s.usesCache {
		err = w.openCache()
	}
	err = cmp.Or(err, w.dir.MkdirAll(pluginsDir), w.dir.WriteFile(module.LockFile, s.lock, 0o600))
	for _, e := range s.entries {
		switch {
		case err != nil:
		case e.mode.IsDir():
			err = w.dir.MkdirAll(e.name)
		case e.mode.IsRegular():
			err = w.dir.WriteFile(e.name, e.content, e.mode)
		default:
			err = w.dir.Symlink(string(e.content), e.name)
		}
	}
	for _, p := range s.providers {
		err = cmp.Or(err, w.dir.Symlink(p.location, path.Join(installedDir, p.dir)))
	}
	if err != nil {
		return dirError(err)
	}
	return nil
}
