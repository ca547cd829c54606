package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// orphanGrace is how long Lock waits for the children of a killed owner, which the kernel has killed as well.
const orphanGrace = 15 * time.Second

// LockedError reports that another process holds a lock.
type LockedError struct {
	Path  string
	PID   int  // the owner according to the file; 0 if it names none
	Alive bool // whether a process with that id is running
}

func (e *LockedError) Error() string {
	switch {
	case e.Alive:
		return fmt.Sprintf("%s is locked by pid %d", e.Path, e.PID)
	case e.Orphaned():
		return fmt.Sprintf("%s: pid %d has exited, but its children still hold the lock", e.Path, e.PID)
	}
	return e.Path + " is locked by an unknown process"
}

// Orphaned reports whether the lock's owner has exited.
func (e *LockedError) Orphaned() bool { return e.PID > 0 && !e.Alive }

// Lock creates and locks a file and writes this process's id into it, or returns a [*LockedError]. Children that
// inherit the file share the lock, so it is free only when the last of them has exited. If the previous owner has
// exited, Lock waits for its children.
func Lock(path string) (*os.File, error) {
	f, err := openLocked(path, os.O_CREATE, syscall.LOCK_NB)
	if locked, ok := errors.AsType[*LockedError](err); ok && locked.Orphaned() {
		f, err = WaitLock(path, orphanGrace)
	}
	if err != nil {
		return nil, err
	}
	if err = f.Truncate(0); err == nil {
		_, err = fmt.Fprintln(f, os.Getpid())
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// CheckLock returns a [*LockedError] if the file is locked, and nil if it is free or does not exist.
func CheckLock(path string) error {
	f, err := openLocked(path, 0, syscall.LOCK_NB)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return f.Close()
}

// WaitLock creates and locks a file without changing its content. After limit it returns a [*LockedError].
func WaitLock(path string, limit time.Duration) (*os.File, error) {
	var f *os.File
	result, abandoned := make(chan error), make(chan struct{})
	go func() { // flock has no timeout of its own.
		var err error
		f, err = openLocked(path, os.O_CREATE, 0)
		select {
		case result <- err:
		case <-abandoned:
			_ = f.Close()
		}
	}()
	select {
	case err := <-result:
		return f, err
	case <-time.After(limit):
		close(abandoned)
		return nil, lockedError(path)
	}
}

// StopOwner sends SIGTERM to pid, the owner of a lock, and waits up to limit until the lock is free.
func StopOwner(path string, pid int, limit time.Duration) error {
	if pid <= 0 { // This would signal a whole process group.
		return &LockedError{Path: path}
	}
	if err := syscall.Kill(pid, syscall.SIGTERM); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("cannot stop pid %d: %w", pid, err)
	}
	f, err := WaitLock(path, limit)
	if err != nil {
		return fmt.Errorf("pid %d was asked to stop %s ago: %w", pid, limit, err)
	}
	return f.Close()
}

func openLocked(path string, openFlags, lockFlags int) (*os.File, error) {
	f, err := os.OpenFile(path, os.O_RDWR|openFlags, 0o600)
	if err != nil {
		return nil, err
	}
	for err = syscall.EINTR; errors.Is(err, syscall.EINTR); {
		err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|lockFlags)
	}
	if err == nil {
		return f, nil
	}
	_ = f.Close()
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, lockedError(path)
	}
	return nil, fmt.Errorf("%s: %w", path, err)
}

func lockedError(path string) *LockedError {
	content, _ := os.ReadFile(path) // An unreadable file names no owner.
	pid, err := strconv.Atoi(strings.TrimSpace(string(content)))
	if err != nil || pid <= 0 {
		return &LockedError{Path: path}
	}
	return &LockedError{Path: path, PID: pid, Alive: alive(pid)}
}

func alive(pid int) bool {
	if err := syscall.Kill(pid, 0); err != nil && !errors.Is(err, syscall.EPERM) {
		return false
	}
	// A zombie process still accepts signals, but is not running.
	b, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "stat"))
	if err != nil {
		return true
	}
	_, rest, ok := strings.Cut(string(b), ") ")
	return !ok || !strings.HasPrefix(rest, "Z")
}
