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

// lock gives one process exclusive use of a store. It consists of a flock on a lock file, which names its
// holder, and a lock on the database file, which also covers hard links and bind mounts. The kernel releases
// both when the process exits. The lock file is never deleted, because two processes could then lock different
// files with the same name.
type lock struct {
	f *os.File
	// data must stay open as long as SQLite uses the file: closing any descriptor
	// of a file drops the POSIX locks that the process has on it.
	data *os.File
}

// LockFile returns the open file whose lock keeps other processes out.
func (s *Store) LockFile() *os.File { return s.lock.f }

// acquire takes the lock for the store at path, and creates the store's file if it
// is missing. When another process holds the lock, the error matches [store.ErrLocked].
func acquire(path string) (*lock, error) {
	l := &lock{}
	target, err := resolve(path)
	if err == nil {
		l.f, err = openPrivate(target + ".lock")
	}
	if err != nil {
		return nil, core.Errorf(core.CodeUnavailable, "lock store %s: %w; make sure that its directory exists and is writable", path, err)
	}
	if err := l.take(path); err != nil {
		return nil, errors.Join(err, l.release())
	}
	return l, nil
}

func (l *lock) take(path string) error {
	err := syscall.Flock(int(l.f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return lockedError(path, holder(l.f.Name()))
	}
	if err != nil {
		return core.Errorf(core.CodeUnavailable, "lock store %s: %w; use a file system that supports flock", path, err)
	}
	if l.data, err = openPrivate(path); err != nil {
		return core.Errorf(core.CodeUnavailable, "open store: %w; make sure that the file and its directory are writable", err)
	}
	if err := lockData(l.data, syscall.F_WRLCK); err != nil {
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

// share takes the lock together with other readers. It creates and writes no file.
func (l *lock) share(path string) (err error) {
	if l.f, err = os.Open(path + ".lock"); err == nil {
		err = syscall.Flock(int(l.f.Fd()), syscall.LOCK_SH|syscall.LOCK_NB)
	}
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return lockedError(path, holder(l.f.Name()))
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return core.Errorf(core.CodeUnavailable, "lock store %s: %w", path, err)
	}

	if l.data, err = os.Open(path); err != nil {
		return core.Errorf(core.CodeUnavailable, "open store: %w", err)
	}
	return lockData(l.data, syscall.F_RDLCK)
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

// openPrivate opens a file, creating it with mode 0600 if necessary. SQLite copies the mode of the database
// file to its auxiliary files.
func openPrivate(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
}

func lockedError(path, holder string) error {
	return core.Errorf(core.CodeUnavailable, "store %s is in use by %s: %w; stop that process, or choose another file",
		path, holder, store.ErrLocked)
}

// holder names the process that wrote the lock file.
func holder(name string) string {
	b, err := os.ReadFile(name)
	if pid := strings.TrimSpace(string(b)); err == nil && pid != "" {
		return "process " + pid
	}
	return "another process" // The holder has not written its name yet.
}

// release releases the lock. It unlocks explicitly, because a child process has a copy of the descriptor
// between fork and exec. Only closing the file would leave the store locked until then.
func (l *lock) release() (err error) {
	if l.data != nil {
		unlockData(l.data)
		err = l.data.Close()
	}
	if l.f == nil {
		return err
	}
	return errors.Join(err, syscall.Flock(int(l.f.Fd()), syscall.LOCK_UN), l.f.Close())
}
