//go:build integration && slow

package postgres

import (
	"testing"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

func TestRestoredDumpOfAnotherServerAcceptsWrites(t *testing.T) {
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
