package sqlite

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// lock lets one process use a store. It has two parts: a flocked file beside the
// store, which names its holder, and a lock on the store's own file, which also
// covers hard links and bind mounts. The kernel frees both with the process. The lock
// file stays, because removing it would let two processes lock two files of one name.
type lock struct {
	f *os.File
	// data must stay open as long as SQLite uses the file: closing any descriptor
	// of a file drops the POSIX locks that the process has on it.
	data *os.File
}

// acquire takes the lock for the store at path, and creates the store's file if it
// is missing. When another process holds the lock, the error matches [store.ErrLocked].
func acquire(path string) (*lock, error) {
	l := &lock{}
	target, err := resolve(path)
	if err == nil {
		l.f, err = openPrivate(target + ".lock")
	}
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "lock store %s: %w; give the server a directory that exists and that it may write", path, err)
	}
	if err := l.take(path); err != nil {
		return nil, errors.Join(err, l.release())
	}
	return l, nil
}

func (l *lock) take(path string) error {
	err := syscall.Flock(int(l.f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return inUse(path, holder(l.f.Name()))
	}
	if err != nil {
		return core.Errorf(core.CodeUnavailable, "lock store %s: %w; put it on a file system that knows flock", path, err)
	}
	if l.data, err = openPrivate(path); err != nil {
		return core.Errorf(core.CodeUnavailable, "open store: %w; give the server a directory that it may write", err)
	}
	if err := lockData(l.data); err != nil {
		return err
	}
	name := strconv.Itoa(os.Getpid())
	if host, err := os.Hostname(); err == nil {
		name += " on " + host // In Kubernetes this is the name of the pod.
	}
	if err = l.f.Truncate(0); err == nil {
		_, err = l.f.WriteAt([]byte(name+"\n"), 0)
	}
	if err != nil {
		return core.Errorf(core.CodeUnavailable, "lock store %s: %w", path, err)
	}
	return nil
}

// resolve follows symbolic links, creating the file that they lead to if necessary.
func resolve(path string) (string, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		f, err := openPrivate(path)
		if err != nil {
			return "", err
		}
		_ = f.Close() // Nothing was written.
	}
	return filepath.EvalSymlinks(path)
}

// openPrivate opens a file or creates it for its user alone. SQLite gives the mode of
// the store to the files that it creates beside it.
func openPrivate(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
}

func inUse(path, holder string) error {
	return core.Errorf(core.CodeUnavailable, "store %s is in use by %s: %w; stop that process, or choose another file", path, holder, store.ErrLocked)
}

// holder names the process that wrote the lock file.
func holder(name string) string {
	b, err := os.ReadFile(name)
	if pid := strings.TrimSpace(string(b)); err == nil && pid != "" {
		return "process " + pid
	}
	return "another process" // between its lock and its first write
}

// release frees the lock. Unlocking frees it for every copy of the descriptor:
// a process that is being started holds one between its fork and its exec, and
// closing alone would leave the store locked until then.
func (l *lock) release() (err error) {
	if l.data != nil {
		unlockData(l.data)
		err = l.data.Close()
	}
	return errors.Join(err, syscall.Flock(int(l.f.Fd()), syscall.LOCK_UN), l.f.Close())
}
