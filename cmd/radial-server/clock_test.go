//go:build integration

package main

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestServerUsesDatabaseClock(t *testing.T) {
	t.Parallel()
	for _, hours := range []int{-48, 48} {
		ctx, dsn := t.Context(), pgtest.Database(t)+" search_path=public,pg_catalog"
		conn, err := pgx.Connect(ctx, dsn)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(ctx)
		if _, err := conn.Exec(ctx, fmt.Sprintf(`CREATE FUNCTION public.clock_timestamp() RETURNS timestamptz LANGUAGE sql
			AS $$SELECT pg_catalog.clock_timestamp() + interval '%d hours'$$`, hours)); err != nil {
			t.Fatal(err)
		}
		launch(t, t.TempDir(), "--store", pgtest.URL(dsn))
		var shift int
		wait.Until(t, "a heartbeat", func() bool {
			return conn.QueryRow(ctx, `SELECT round((seen / 1e9 - extract(epoch FROM now())) / 3600)::int FROM replicas`).Scan(&shift) == nil
		})
		if shift != hours {
			t.Errorf("the server's time is shifted by %d hours, the database's by %d", shift, hours)
		}
	}
}
