// Package wait lets a test wait for an event without depending on the speed of the machine.
//
// A test waits for a signal where there is one, with [Receive] or with a watch under [Context], and otherwise polls with
// [Until] or [For]. All of them give up after [Timeout]. A test of time itself injects a clock or runs under
// testing/synctest, where these functions use the fake clock.
package wait

import (
	"context"
	"fmt"
	"testing"
	"time"
)

// Timeout only stops a test that hangs. No test may depend on its value.
const Timeout = 2 * time.Minute

// The pause between two checks grows, so that a short wait ends early and a long one leaves the processor to others.
const (
	firstPause = time.Millisecond
	maxPause   = 50 * time.Millisecond
)

// Context returns the test's context, limited to [Timeout].
func Context(tb testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(tb.Context(), Timeout)
	tb.Cleanup(cancel)
	return ctx
}

// Receive returns the next value of c, or the zero value if c is closed. what names the event in a failure.
func Receive[T any](tb testing.TB, what string, c <-chan T) T {
	tb.Helper()
	var value T
	select {
	case value = <-c:
	case <-time.After(Timeout):
		tb.Fatalf("timed out waiting: %s", what)
	}
	return value
}

// Until calls done until it returns true. what names the event in a failure.
func Until(tb testing.TB, what string, done func() bool) {
	tb.Helper()
	if !poll(done) {
		tb.Fatalf("timed out waiting: %s", what)
	}
}

// For calls check until it returns nil. Its error describes the current state, and a timeout reports the last one.
func For(tb testing.TB, what string, check func() error) {
	tb.Helper()
	var last error
	if !poll(func() bool { last = check(); return last == nil }) {
		tb.Fatalf("timed out waiting: %s; last state: %v", what, last)
	}
}

// Unless returns nil if done is true, and otherwise an error that describes the state, for a check of [For].
func Unless(done bool, format string, args ...any) error {
	if done {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// poll calls done until it returns true or Timeout has passed.
func poll(done func() bool) bool {
	deadline := time.Now().Add(Timeout)
	for pause := firstPause; !done(); pause = min(2*pause, maxPause) {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(pause)
	}
	return true
}
