//go:build integration

package pgtest

import (
	"context"
	"testing"

	"github.com/jackc/pgx/v5"
)

func TestMain(m *testing.M) { Main(m) }

func TestDataSurvivesStopAndCrash(t *testing.T) {
	s := Start(t)
	s.Exec(t, "postgres", "CREATE TABLE kept (a int); INSERT INTO kept VALUES (7)")
	read := func() (a int, fsync string, err error) {
		conn, err := pgx.Connect(context.Background(), s.DSN("postgres"))
		if err != nil {
			return 0, "", err
		}
		defer conn.Close(context.Background())
		err = conn.QueryRow(context.Background(), "SELECT a, current_setting('fsync') FROM kept").Scan(&a, &fsync)
		return a, fsync, err
	}
	for _, stop := range []func(testing.TB){s.Stop, s.Crash} {
		stop(t)
		if _, _, err := read(); err == nil {
			t.Fatal("a query succeeded on a stopped server")
		}
		s.Restart(t)
		if a, fsync, err := read(); err != nil || a != 7 || fsync != "on" {
			t.Fatalf("after the restart: got %d, fsync %s, error %v; want 7 and fsync on", a, fsync, err)
		}
	}
	if a, b := Database(t), Database(t); a == b {
		t.Errorf("Database returned %s twice, want distinct databases", a)
	}
}
