package core

import (
	"context"
	"time"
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
