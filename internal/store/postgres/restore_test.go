package postgres

import (
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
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

func TestRestoredDumpOfAnotherServerAcceptsWrites(t *testing.T) {
	clustertest.Long(t)
	t.Parallel()
	dsn := pgtest.Start(t).Database(t)
	const restore = `INSERT INTO changes (xid, payload)
		SELECT (pg_current_xact_id()::text::bigint + n)::text::xid8, '[]' FROM generate_series(1, 500) n;
		UPDATE feed SET pruned = 1000000`
	old := mustOpen(t, dsn, Options{})
	old.feed.stop()
	mustExec(t, old, restore)

	changes := make(chan store.Change, 100)
	s := mustOpen(t, dsn, Options{Listener: func(cs []store.Change) { changes <- cs[0] }})
	write := func() {
		t.Helper()
		if _, err := s.Accept(t.Context(), writePlane); err != nil {
			t.Fatal(err)
		}
		if c := <-changes; c.Kind != store.ChangeState {
			t.Fatalf("got %+v, want the write", c)
		}
	}
	write()
	mustExec(t, old, restore) // This time the process is running.
	if c := <-changes; c.Kind != store.ChangeReset {
		t.Fatalf("got %+v, want a reset", c)
	}
	write()
}
