package dev

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/radial-project/radial/internal/platform/process"
)

// RunningError reports that a supervisor is already using the directory.
type RunningError struct {
	Dir Dir
	PID int
}

func (e *RunningError) Error() string {
	return fmt.Sprintf("Radial is already running on %[1]s (pid %[2]d): keep using it (radial dev status --dir %[1]s), "+
		"stop it first (radial dev stop --dir %[1]s), or choose another --dir", e.Dir, e.PID)
}

func (d Dir) lockPath() string { return d.join("lock") }

// lock reserves the directory for this process and for the children that inherit the file.
func (d Dir) lock() (*os.File, error) {
	f, err := process.Lock(d.lockPath())
	if locked, ok := errors.AsType[*process.LockedError](err); ok {
		if locked.Alive && isSupervisor(locked.PID) {
			return nil, &RunningError{Dir: d, PID: locked.PID}
		}
		return nil, d.foreignLockError()
	}
	if err != nil {
		return nil, unwritableError(string(d), err)
	}
	return f, nil
}

// foreignLockError names the holder of the lock when that is not a supervisor.
func (d Dir) foreignLockError() error {
	holder := "another process"
	pid := lockHolder(d.lockPath())
	if name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid)); err == nil {
		holder += fmt.Sprintf(" (pid %d, %s)", pid, bytes.TrimSpace(name))
	} else if pid > 0 {
		holder += fmt.Sprintf(" (pid %d)", pid)
	} else {
		holder += fmt.Sprintf(" (lsof %s names it)", d.lockPath())
	}
	return fmt.Errorf("%s is locked by %s: stop that process or choose another --dir", d, holder)
}

// Running returns the pid of the directory's supervisor, or 0 if none is running.
func (d Dir) Running() (int, error) {
	err := process.CheckLock(d.lockPath())
	switch locked, ok := errors.AsType[*process.LockedError](err); {
	case !ok:
		return 0, err
	case locked.Orphaned():
		return 0, nil
	case locked.Alive && isSupervisor(locked.PID):
		return locked.PID, nil
	}
	return 0, d.foreignLockError()
}

// Stop stops the directory's supervisor and waits for all its processes to exit. It reports whether one was running.
func Stop(d Dir, timeout time.Duration) (ran bool, err error) {
	pid, err := d.Running()
	if pid == 0 || err != nil {
		return false, err
	}
	exited := watchExit(pid)
	err = process.StopOwner(d.lockPath(), pid, timeout)
	if _, ok := errors.AsType[*process.LockedError](err); ok {
		return true, fmt.Errorf("pid %d or one of its children did not stop within %s: "+
			"check the logs in %s, or run kill -9 %d, which also stops its children", pid, timeout, d.Logs(), pid)
	}
	if err != nil {
		return false, err
	}
	<-exited // A process closes its files shortly before it exits.
	return true, nil
}

// lockHolder returns the pid that holds a flock on the file according to /proc/locks, or 0 if it is unknown.
func lockHolder(path string) int {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	sys, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return 0
	}
	f, err := os.Open("/proc/locks")
	if err != nil {
		return 0
	}
	defer f.Close()
	inode := ":" + strconv.FormatUint(sys.Ino, 10)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		// 1: FLOCK  ADVISORY  WRITE 4711 fd:01:131090 0 EOF; a waiter's line has "->" in the second field.
		fields := strings.Fields(lines.Text())
		if len(fields) < 6 || fields[1] != "FLOCK" || !strings.HasSuffix(fields[5], inode) {
			continue
		}
		if pid, err := strconv.Atoi(fields[4]); err == nil && pid > 0 {
			return pid
		}
	}
	return 0
}

// isSupervisor reports whether pid is a supervisor, rather than another process that reuses the pid. It returns
// true if the command line cannot be read.
func isSupervisor(pid int) bool {
	b, err := os.ReadFile(filepath.Join("/proc", strconv.Itoa(pid), "cmdline"))
	if err != nil {
		return true
	}
	args := strings.Split(string(b), "\x00")
	for i := 1; i+1 < len(args); i++ {
		if args[i] == "dev" && args[i+1] == "start" {
			return true
		}
	}
	return pid == os.Getpid()
}
