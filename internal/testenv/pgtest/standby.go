package pgtest

import (
	"strconv"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// Standby starts a synchronous streaming replica of a dedicated server.
func (s *Server) Standby(tb testing.TB) *Server {
	tb.Helper()
	standby, err := create(s.options, "pg_basebackup",
		"--host", s.dir, "--port", strconv.Itoa(s.port), "--write-recovery-conf", "--checkpoint=fast", "--no-sync")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(standby.close)
	s.configure(tb, "synchronous_standby_names = '*'")
	s.await(tb, "the standby to follow", "EXISTS (SELECT FROM pg_stat_replication WHERE sync_state = 'sync')")
	return standby
}

// Demote makes a server read-only and leaves its connections open, as some managed databases do in a switchover. It returns
// when no write transaction is running.
func (s *Server) Demote(tb testing.TB) {
	tb.Helper()
	s.configure(tb, "default_transaction_read_only = on")
	s.await(tb, "the server to be read-only", `current_setting('transaction_read_only')::boolean
		AND NOT EXISTS (SELECT FROM pg_stat_activity WHERE backend_xid IS NOT NULL)`)
}

// Promote makes a standby a primary.
func (s *Server) Promote(tb testing.TB) {
	tb.Helper()
	s.Exec(tb, "postgres", "SELECT pg_promote()")
}

func (s *Server) configure(tb testing.TB, setting string) {
	tb.Helper()
	s.Exec(tb, "postgres", "ALTER SYSTEM SET "+setting)
	s.Exec(tb, "postgres", "SELECT pg_reload_conf()")
}

// await waits until a condition in SQL holds.
func (s *Server) await(tb testing.TB, what, condition string) {
	tb.Helper()
	wait.For(tb, what, func() error {
		return s.exec("postgres", "DO $$ BEGIN ASSERT "+condition+"; END $$")
	})
}
