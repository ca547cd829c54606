package applier

import (
	"testing"

	"github.com/radial-project/radial/internal/runtime/redact"
)

func TestSecretDataIsRedactedWholeWhenItContainsAKnownSecret(t *testing.T) {
	ctx, _ := redact.With(t.Context())
	redact.Add(ctx, "hunter2-canary")
	if before, after := redactScalars(ctx, "hunter2-canary-2024", "hunter2-canary", true); before != redact.Mark || after != redact.Mark {
		t.Errorf("got %q and %q, want nothing of either value", before, after)
	}
}
