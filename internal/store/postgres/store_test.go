//go:build integration

package postgres_test

import (
	"path/filepath"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

// databases maps the suite's directories to databases, so that a reopened store finds its data.
var databases struct {
	sync.Mutex
	byDir map[string]string
}

func databaseOf(t *testing.T, dir string) string {
	t.Helper()
	if dir == "" {
		return pgtest.Database(t)
	}
	dir = filepath.Clean(dir)
	databases.Lock()
	defer databases.Unlock()
	if databases.byDir == nil {
		databases.byDir = map[string]string{}
	}
	if databases.byDir[dir] == "" {
		databases.byDir[dir] = pgtest.Database(t)
	}
	return databases.byDir[dir]
}

func openAt(t *testing.T, dsn string, options ...storetest.Option) *postgres.Store {
	t.Helper()
	c := storetest.Configure(options...)
	s, err := postgres.Open(t.Context(), dsn, postgres.Options{Listener: c.Listener, Clock: c.Clock})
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

// open opens a store that is closed when the test ends.
func open(t *testing.T, options ...storetest.Option) store.Store {
	t.Helper()
	return openAt(t, databaseOf(t, storetest.Configure(options...).Dir), options...)
}

func TestStorePassesConformanceSuite(t *testing.T) { storetest.Run(t, open) }
