package main

import (
	"log/slog"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store/sqlite"
)

func TestStartupWaitsForStoreLock(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "radial.db")
	old, err := sqlite.Open(t.Context(), path, sqlite.Options{})
	if err != nil {
		t.Fatal(err)
	}
	start := newStartup(&telemetry.Probes{}, false, slog.New(slog.DiscardHandler))
	next, err := awaitStore(t.Context(), start, func() (*sqlite.Store, error) {
		defer old.Close() // The old server exits after the first attempt.
		return sqlite.Open(t.Context(), path, sqlite.Options{})
	})
	if err != nil {
		t.Fatal(err)
	}
	_ = next.Close()
}
