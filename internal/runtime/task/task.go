// Package task starts the server's goroutines, so that no tenant's data can end the process with a panic. test/architecture
// fails for a goroutine of the server that starts in any other way.
package task

import (
	"context"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
)

var logger atomic.Pointer[slog.Logger]

// SetLog selects the log that receives the stack trace of each panic. Until then it is the default log.
func SetLog(log *slog.Logger) { logger.Store(log) }

// logged is a panic that is already in the log. [Group.Wait] passes it on.
type logged struct{ err error }

// Error is printed if nothing catches the panic.
func (l logged) Error() string { return l.err.Error() }

// Catch runs work and returns its panic as an error. The value of a panic may contain secrets, so only its type and the
// stack are logged.
func Catch(work func() error) (err error) {
	defer func() {
		switch v := recover().(type) {
		case nil:
		case logged:
			err = v.err
		default:
			log := logger.Load()
			if log == nil {
				log = slog.Default()
			}
			log.Error("work panicked", "kind", fmt.Sprintf("%T", v), "stack", string(debug.Stack()))
			err = core.Errorf(core.CodeInternal, "the work panicked, which is a bug in Radial; the server's log has the stack trace")
		}
	}()
	return work()
}

// Go runs work in a goroutine and passes its error or its panic to done, unless done is nil.
func Go(work func() error, done func(error)) {
	go func() {
		if err := Catch(work); done != nil {
			done(err)
		}
	}()
}

// Essential runs work in a goroutine whose panic ends the process. It is for plumbing without which the process would hang,
// and which interprets no tenant's data outside [Catch].
func Essential(work func()) { go work() }

// CancelOn calls cancel if signal is closed before ctx is done.
func CancelOn(ctx context.Context, signal <-chan struct{}, cancel func()) {
	go func() {
		select {
		case <-signal:
			cancel()
		case <-ctx.Done():
		}
	}()
}

var restartBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: time.Minute}

// Group is a set of goroutines that one caller waits for. Its zero value is empty.
type Group struct {
	running sync.WaitGroup
	failure atomic.Pointer[logged]
}

// Go runs work in a goroutine. [Group.Wait] passes its panic on.
func (g *Group) Go(work func()) {
	g.running.Go(func() {
		if err := Catch(func() error { work(); return nil }); err != nil {
			g.failure.CompareAndSwap(nil, &logged{err})
		}
	})
}

// Supervise runs a loop in a goroutine, and starts it again after a panic unless ctx is done.
func (g *Group) Supervise(ctx context.Context, loop func(context.Context)) {
	g.running.Go(func() {
		for restarts := 0; Catch(func() error { loop(ctx); return nil }) != nil; restarts++ {
			if core.Sleep(ctx, restartBackoff.Delay(restarts)) != nil {
				return
			}
		}
	})
}

// Essential is like the function [Essential] for a goroutine of the group.
func (g *Group) Essential(work func()) { g.running.Go(work) }

// Wait waits for the goroutines. If one that [Group.Go] started has panicked, Wait panics too, so that the request or the
// operation fails as if it had done the work itself.
func (g *Group) Wait() {
	g.running.Wait()
	if failure := g.failure.Load(); failure != nil {
		panic(*failure)
	}
}
