package azure

import (
	"context"
	"time"
)

// SkipPauses makes a target go on at once wherever it would wait, so that a test reaches the limits of its patience.
func (t *Target) SkipPauses() {
	t.pause = func(ctx context.Context, _ time.Duration) error { return ctx.Err() }
}
