//go:build integration

package postgres

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func mustOpen(t *testing.T, dsn string, o Options) *Store {
	t.Helper()
	s, err := Open(t.Context(), dsn, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func mustExec(t *testing.T, s *Store, statements string) {
	t.Helper()
	if _, err := s.pool.Exec(t.Context(), statements); err != nil {
		t.Fatal(err)
	}
}

var writePlane = store.Write{Resource: core.Resource{ID: core.MustParseID("/planes/radius/local")}, Expect: "*"}
