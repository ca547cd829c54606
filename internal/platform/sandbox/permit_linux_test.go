package sandbox

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// permit is a [core.Permit] whose deadline a test sets. It cancels no context, so only the launcher can stop a command.
type permit struct {
	mu              sync.Mutex
	interrupt, kill time.Time
	extended        chan struct{}
	expired         atomic.Bool
}

func newPermit(interrupt, kill time.Duration) *permit {
	p := &permit{extended: make(chan struct{})}
	p.set(interrupt, kill)
	return p
}

func (p *permit) set(interrupt, kill time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.extended)
	p.interrupt, p.kill, p.extended = time.Now().Add(interrupt), time.Now().Add(kill), make(chan struct{})
}

func (p *permit) Deadline() (interrupt, kill time.Time, extended <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.interrupt, p.kill, p.extended
}

func (p *permit) Expired() { p.expired.Store(true) }

// onLine calls a function for each line that a command prints.
type onLine func(string)

func (f onLine) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		f(strings.TrimSpace(line))
	}
	return len(p), nil
}

// stubbornScript reports each interruption and goes on, for a minute at most.
const stubbornScript = `trap 'echo interrupted' INT; echo ready; for i in $(seq 1200); do sleep 0.05; done`

func TestLauncherInterruptsOnceAndKillsAtTheDeadline(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	p, c, interruptions := newPermit(time.Hour, time.Hour), shell(t, stubbornScript), 0
	c.Permit, c.Grace, c.Stdout = p, time.Hour, onLine(func(line string) {
		if line == "ready" {
			p.set(0, time.Hour)
			return
		}
		interruptions++
		cancel() // The worker notices the deadline too.
		p.set(0, 300*time.Millisecond)
	})
	err := Sandbox{}.Run(ctx, c)
	if exit, ok := errors.AsType[*ExitError](err); !ok || exit.Code != 128+int(syscall.SIGKILL) || interruptions != 1 || !p.expired.Load() {
		t.Errorf("got %v after %d interruptions (expiry reported: %t), want a kill after one", err, interruptions, p.expired.Load())
	}
}

func TestCommandDoesNotStartAfterItsDeadline(t *testing.T) {
	p, c := newPermit(-time.Second, time.Hour), shell(t, "echo started")
	c.Permit = p
	if out, err := output(t, c); out != "" || err == nil || !p.expired.Load() {
		t.Errorf("got %q and error %v (expiry reported: %t), want the command refused", out, err, p.expired.Load())
	}
}

func TestCommandEndsWithAKilledLauncher(t *testing.T) {
	// The interruption shows that the launcher has reported the command's start.
	p, c := newPermit(time.Hour, time.Hour), shell(t, "trap 'echo $PPID; sleep 20; echo survived; exit' INT; "+
		"echo ready; while :; do sleep 0.05; done")
	c.Permit, c.Grace, c.Stdout = p, time.Hour, onLine(func(line string) {
		if line == "ready" {
			p.set(0, time.Hour)
		} else if launcher, err := strconv.Atoi(line); err != nil || syscall.Kill(launcher, syscall.SIGKILL) != nil {
			t.Errorf("the command printed %q", line)
		}
	})
	if err := (Sandbox{}).Run(t.Context(), c); err == nil {
		t.Error("the command succeeded, want an error")
	}
}

func TestLockOutlivesItsOwnerUntilTheCommandHasEnded(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	tryLock := func() (*os.File, error) {
		f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
		must(t, err)
		t.Cleanup(func() { _ = f.Close() })
		return f, unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	lock, err := tryLock()
	must(t, err)
	p, c := newPermit(time.Hour, time.Hour), shell(t, "echo x 2>/dev/null >&7; echo ready; sleep 60")
	c.Permit, c.Stdout = p, onLine(func(string) {
		_ = lock.Close() // This is what the end of the server does.
		if _, err := tryLock(); err == nil {
			t.Error("the lock is free while the command runs")
		}
		p.set(0, 0)
	})
	ended := Sandbox{Lock: lock}.Run(t.Context(), c)
	content, _ := os.ReadFile(path)
	if _, err := tryLock(); err != nil || len(content) > 0 || ended == nil {
		t.Errorf("the command ended with %v and wrote %q to the lock file; locking it again: %v", ended, content, err)
	}
}
