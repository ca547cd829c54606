//go:build integration

package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// startWithOutput accepts a leased operation, which records an output.
func startWithOutput(ctx context.Context, s store.Store, name string) error {
	w := put(resource("g", name), name)
	w.Lease = &store.FirstLease{Worker: "w", Until: time.Now().Add(time.Hour)}
	_, err := s.Accept(ctx, w)
	return errors.Join(err, s.SaveOutputs(ctx, name, 1, []core.Output{{ID: resource("outputs", name), State: core.OutputCreated}}, nil))
}

// runOperation makes the calls of one operation, which deletes its resource if removes is true.
func runOperation(ctx context.Context, s *postgres.Store, name string, removes bool) error {
	started := startWithOutput(ctx, s, name)
	_, _, read := s.Shared.Get(ctx, resource("g", name))
	s.GetBatch([]core.ID{resource("g", name)})
	return errors.Join(started, read, s.Progress(ctx, name, 1, core.StateUpdating), s.Renew(ctx, name, 1, time.Now().Add(time.Hour)),
		s.Append(ctx, name, 1, []store.Message{{Text: "working"}}),
		s.End(ctx, store.Ending{Operation: name, Fence: 1, State: core.StateSucceeded, Parentless: true, Removed: removes}))
}

// A connection keeps its plans, and statistics are usually gathered while no operation is live.
// VACUUM also marks the pages that every transaction can see, which changes the cost of some plans.
func TestOperationReadsNoRowsOfOtherLiveOperations(t *testing.T) {
	t.Parallel()
	for _, gather := range []string{`ANALYZE`, `VACUUM ANALYZE`} {
		t.Run(gather, func(t *testing.T) {
			t.Parallel()
			checkReadsBesideLiveOperations(t, gather)
		})
	}
}

func checkReadsBesideLiveOperations(t *testing.T, gather string) {
	const history, backlog = 40, 100
	ctx, dsn := t.Context(), pgtest.Database(t)
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := openAt(t, dsn+" pool_max_conns=1")
	conn, err := pgx.Connect(ctx, dsn)
	must(err)
	defer conn.Close(context.Background())
	write(t, s, planeID, core.GroupID("g"))
	for i := range history {
		must(runOperation(ctx, s, fmt.Sprint("old", i), false))
	}
	for _, q := range []string{`ALTER TABLE operations SET (autovacuum_enabled = false)`, gather} {
		_, err = conn.Exec(ctx, q)
		must(err)
	}
	// measure returns the entries of each index that a PUT and a DELETE have read.
	measure := func(name string) map[string]int {
		entries := map[string]int{}
		count := func(sign int) {
			must(s.Transact(ctx, func(exec func(string, ...any), _ func() error) error {
				exec(`SELECT pg_stat_force_next_flush()`)
				return nil
			}))
			var read map[string]int
			must(conn.QueryRow(ctx, `SELECT json_object_agg(indexrelname, idx_tup_read) FROM pg_stat_user_indexes
						WHERE relname = 'operations'`).Scan(&read))
			for index, n := range read {
				entries[index] += sign * n
			}
		}
		count(-1)
		must(errors.Join(runOperation(ctx, s, name+"-put", false), runOperation(ctx, s, name+"-delete", true)))
		count(1)
		return entries
	}
	measure("planned")
	for i := range backlog {
		must(startWithOutput(ctx, s, fmt.Sprint("live", i)))
	}
	for index, n := range measure("measured") {
		if n >= backlog {
			t.Errorf("two operations beside %d others read %d entries of %s, want only their own", backlog, n, index)
		}
	}
}
