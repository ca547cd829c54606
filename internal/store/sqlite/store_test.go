package sqlite_test

import (
	"path/filepath"
	"testing"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

// open opens a store that is closed when the test ends.
func open(t *testing.T, options ...storetest.Option) store.Store {
	t.Helper()
	c := storetest.Configure(options...)
	if c.Dir == "" {
		c.Dir = t.TempDir()
	}
	s, err := sqlite.Open(t.Context(), filepath.Join(c.Dir, "radial.db"), sqlite.Options{Listener: c.Listener, Clock: c.Clock})
	if err != nil {
		t.Fatalf("open: %v", err)
	}
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Errorf("close: %v", err)
		}
	})
	return s
}

func TestStorePassesConformanceSuite(t *testing.T) { storetest.Run(t, open) }
