package store

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/radial-project/radial/internal/core"
)

// maxAttempts limits the attempts of [Retry]. One of several concurrent writers succeeds in each round.
const maxAttempts = 100

var retryBackoff = core.Backoff{Initial: 50 * time.Microsecond, Max: 5 * time.Millisecond}

// Retry calls attempt, which reads a row and writes it, until it no longer fails with [CodeChanged]. After too many
// attempts, or when ctx ends, it returns a Conflict that names the row by its kind (which may be empty) and id.
func Retry(ctx context.Context, kind string, id core.ID, attempt func() error) error {
	for n := range maxAttempts {
		if err := attempt(); !core.IsCode(err, CodeChanged) {
			return err
		}
		if ctx.Err() != nil || core.Sleep(ctx, rand.N(retryBackoff.Delay(n))) != nil {
			break
		}
	}
	if kind != "" {
		kind += " "
	}
	return core.Errorf(core.CodeConflict, "%s%s is being modified by too many concurrent requests: try again", kind, id).
		WithTarget(id.String())
}
