package store

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/radial-project/radial/internal/core"
)

func TestRetryRepeatsOnlyAfterConcurrentWrites(t *testing.T) {
	for name, c := range map[string]struct {
		changes, wantCalls int
		canceled           bool
		then               error
		want               core.Code
	}{
		"succeeds after two changes":         {changes: 2, wantCalls: 3},
		"returns another error":              {then: core.Errorf(core.CodeNotFound, "gone"), wantCalls: 1, want: core.CodeNotFound},
		"gives up after too many attempts":   {changes: 2 * maxAttempts, wantCalls: maxAttempts, want: core.CodeConflict},
		"stops when the context is canceled": {changes: 2, canceled: true, wantCalls: 1, want: core.CodeConflict},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			if c.canceled {
				cancel()
			}
			calls := 0
			err := Retry(ctx, "group", core.GroupID("g"), func() error {
				if calls++; calls <= c.changes {
					return core.Errorf(CodeChanged, "changed")
				}
				return c.then
			})
			if calls != c.wantCalls || core.CodeOf(err) != c.want {
				t.Errorf("%s: got %d calls and error %v, want %d calls and code %q", name, calls, err, c.wantCalls, c.want)
			}
		})
	}
}
