// Package loop repeats the background work of recovery after changes, at deadlines and after failures.
package loop

import (
	"context"
	"log/slog"
	"math"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Runner runs such loops.
type Runner struct {
	Feed *changefeed.Broker
	Log  *slog.Logger
	Now  func() time.Time
}

// Repeat calls pass now, after each change that concerns it, and at the time that it returns unless that is zero.
func (s *Runner) Repeat(
	ctx context.Context, what string, concerns func(store.Change) bool, pass func(changefeed.Batch) (time.Time, error),
) {
	var batch changefeed.Batch
	changes := s.Feed.SubscribeFromNow()
	for failures := 0; ctx.Err() == nil; {
		next, err := pass(batch)
		if err == nil {
			failures = 0
		} else if ctx.Err() == nil {
			s.Log.Warn("cannot "+what+"; will retry", "error", err.Error())
			next, failures = Earliest(next, s.Now().Add(RetryBackoff.Delay(failures))), failures+1
		}

		delay := time.Duration(math.MaxInt64)
		if !next.IsZero() {
			delay = next.Sub(s.Now())
		}
		waiting, cancel := context.WithTimeout(ctx, delay)
		batch, _ = changes.NextMatch(waiting, func(c store.Change) bool { return c.Kind == store.ChangeReset || concerns(c) })
		cancel()
	}
}

// RetryBackoff delays the next pass after a failure.
var RetryBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: time.Minute}

// WatchBackoff delays the next attempt of a watch.
var WatchBackoff = map[listwatch.Reason]core.Backoff{
	listwatch.Outage: RetryBackoff, listwatch.Forbidden: {Initial: time.Second, Max: 5 * time.Minute},
}

// Earliest returns the earlier of two times, of which zero means never.
func Earliest(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}
