package topology

import (
	"context"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// maxCredit is the sum of the pauses that a pacer skips after a quiet time. It covers the changes of one operation.
const maxCredit = 100 * time.Millisecond

// pacer lets a loop handle a few changes at once, and makes a long series of them accumulate in batches.
type pacer struct{ next time.Time }

// pause waits so that the rounds of a busy loop are an interval apart, or until ctx is done.
func (p *pacer) pause(ctx context.Context, interval time.Duration) {
	if wait := p.delay(time.Now(), interval); wait > 0 {
		_ = core.Sleep(ctx, wait) // The loop checks the context.
	}
}

func (p *pacer) delay(now time.Time, interval time.Duration) time.Duration {
	if earliest := now.Add(-maxCredit); p.next.Before(earliest) {
		p.next = earliest
	}
	p.next = p.next.Add(interval)
	return p.next.Sub(now)
}
