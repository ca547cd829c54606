package wait_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// recorder stores a failure instead of ending the test.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatalf(format string, args ...any) { r.failure = fmt.Sprintf(format, args...) }

func TestWaitsEndWithTheirEventOrDescribeTheTimeout(t *testing.T) {
	for name, c := range map[string]struct {
		run     func(tb testing.TB, event chan int)
		failure string
	}{
		"Receive": {func(tb testing.TB, event chan int) { wait.Receive(tb, "the event", event) }, "timed out waiting: the event"},
		"Until": {func(tb testing.TB, event chan int) {
			wait.Until(tb, "the event", func() bool { return len(event) > 0 })
		}, "timed out waiting: the event"},
		"For": {func(tb testing.TB, event chan int) {
			wait.For(tb, "the event", func() error { return wait.Unless(len(event) > 0, "%d events", len(event)) })
		}, "timed out waiting: the event; last state: 0 events"},
	} {
		for delay, want := range map[time.Duration]string{wait.Timeout - time.Second: "", wait.Timeout + time.Second: c.failure} {
			synctest.Test(t, func(t *testing.T) {
				r, event := &recorder{TB: t}, make(chan int, 1)
				defer time.AfterFunc(delay, func() { event <- 1 }).Stop()
				if c.run(r, event); r.failure != want {
					t.Errorf("%s with an event after %s: failure = %q, want %q", name, delay, r.failure, want)
				}
			})
		}
	}
}

func TestContextExpires(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := wait.Context(t)
		if <-ctx.Done(); !errors.Is(ctx.Err(), context.DeadlineExceeded) {
			t.Errorf("the context ended with %v, want its deadline", ctx.Err())
		}
	})
}
