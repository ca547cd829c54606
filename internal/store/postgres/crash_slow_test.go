//go:build integration && slow

package postgres_test

import (
	"testing"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

// TestStoreSurvivesClientCrash kills a process before and during its writes to the server. The queue must drain
// once the leases have expired.
func TestStoreSurvivesClientCrash(t *testing.T) {
	t.Parallel()
	empty := pgtest.Database(t)
	s, err := postgres.Open(t.Context(), empty, postgres.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	pgtest.WaitForNoConnections(t, empty)
	storetest.Crash{
		Prepare: func(t *testing.T) string { return pgtest.Copy(t, empty) },
		Open: func(t *testing.T, dsn string) store.Store {
			pgtest.WaitForNoConnections(t, dsn)
			return openAt(t, dsn)
		},
		Now: crashTime, Sample: 40, Effects: 2,
	}.Run(t)
}
