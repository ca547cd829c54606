//go:build integration && slow

package observe_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/view/observe"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

// This test takes as long as the store's own suite, so it runs only with the other long tests.
func TestInstrumentedStorePassesConformanceSuite(t *testing.T) {
	if os.Getenv("RADIAL_FAULT") != "all" {
		t.Skip("set RADIAL_FAULT=all to run the conformance suite against the instrumented store")
	}
	storetest.Run(t, func(t *testing.T, options ...storetest.Option) store.Store {
		t.Helper()
		c := storetest.Configure(options...)
		if c.Dir == "" {
			c.Dir = t.TempDir()
		}
		m := telemetry.NewMetrics()
		s, err := sqlite.Open(t.Context(), filepath.Join(c.Dir, "radial.db"),
			sqlite.Options{Listener: c.Listener, Clock: c.Clock, Committed: m.ObserveCommit})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return observe.NewStore(s, m, "a")
	})
}
