package core

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// Backoff is a retry delay that starts at Initial and doubles up to Max.
type Backoff struct{ Initial, Max time.Duration }

// Delay returns the delay before a retry. The first retry is number 0.
func (b Backoff) Delay(retry int) time.Duration {
	retry = max(retry, 0)
	if b.Initial > b.Max>>retry { // Shifting Max instead of Initial cannot overflow.
		return b.Max
	}
	return b.Initial << retry
}

// Retry calls attempt until it succeeds, until again declines its error, or until ctx is done. It returns the last error of attempt.
// It does not free a worker meanwhile.
func (b Backoff) Retry(ctx context.Context, attempt func() error, again func(error) bool) (last error) {
	_, _ = backoff.Retry(ctx, func() (none struct{}, _ error) { // Its own error only wraps the last.
		if last = attempt(); last == nil {
			return none, nil
		}
		if ctx.Err() != nil {
			return none, backoff.Permanent(last)
		}
		if !again(last) {
			return none, backoff.Permanent(last)
		}
		return none, last
	}, backoff.WithBackOff(&backoff.ExponentialBackOff{InitialInterval: b.Initial, MaxInterval: b.Max, Multiplier: 2}),
		backoff.WithMaxElapsedTime(0))
	return last
}

// Sleep waits for d, or returns the cause of ctx if that ends first. Unlike [Pause], it does not free a worker.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-timer.C:
		return nil
	}
}
