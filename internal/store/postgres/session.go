package postgres

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

// A worker's session is a connection that holds an advisory lock on the hash of the worker's name. PostgreSQL
// releases the lock when the connection closes, which the operating system does for a killed process. The lock is
// shared, so two names with the same hash only delay a takeover.
//
// Each session lists the locks of the others at short intervals. Waiting for such a lock would need one connection
// per worker, and its snapshot would hold back vacuum and migrations.

// sessionInterval is how often the other sessions are listed.
const sessionInterval = 400 * time.Millisecond

// These are the first keys of two-key advisory locks, which cannot collide with the locks of writes.
const (
	sessionLock  = `1380009033`
	takeoverLock = `1380009034`
)

const (
	lockSession   = `SELECT pg_advisory_lock_shared(` + sessionLock + `, hashtext($1))`
	restoreLeases = `UPDATE operations SET lease_until = $2 WHERE ended = 0 AND worker = $1 AND lease_until > 0 AND lease_until < $2`

	selectSessions = `SELECT objid FROM pg_locks WHERE locktype = 'advisory' AND classid = ` + sessionLock + ` AND objsubid = 2
		AND mode = 'ShareLock' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`
	// hasSession looks for the session of a program lease's worker.
	hasSession = `hashtext(substr(worker, length('` + store.ProgramPrefix + `') + 1))::oid IN (` + selectSessions + `)`

	// lockTakeover makes the sessions take turns, so that none mistakes the lock that another one probes for a session.
	lockTakeover = `SELECT pg_advisory_xact_lock(` + takeoverLock + `, 0)`
	// shortenLeases ends the leases of workers without a session after $1 nanoseconds. It holds their locks until the
	// commit, so a worker that comes back restores its leases afterwards.
	shortenLeases = `WITH workers AS MATERIALIZED (SELECT DISTINCT worker FROM operations
			WHERE ended = 0 AND lease_until > 0 AND starts_with(worker, '` + store.SessionPrefix + `') AND worker <> $2),
		gone AS MATERIALIZED (SELECT worker FROM workers WHERE pg_try_advisory_xact_lock(` + sessionLock + `, hashtext(worker)))
		UPDATE operations SET lease_until = least(lease_until, (extract(epoch FROM clock_timestamp()) * 1e9)::bigint + $1)
		WHERE seq IN (SELECT seq FROM operations WHERE ended = 0 AND worker IN (SELECT worker FROM gone) FOR UPDATE SKIP LOCKED)`
)

// HoldSession implements [store.Queue].
func (s *Store) HoldSession(ctx context.Context, o store.Session) error {
	ctx, stop := s.primary.untilLost(ctx)
	defer stop()
	conn, err := s.openSession(ctx, o)
	if err != nil {
		return s.translateError("written", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	w := sessionWatch{s: s, conn: conn, session: o, departed: o.First}
	err = w.check(ctx)
	if !conn.IsClosed() {
		o.Opened()
	}
	// Other errors, such as a full disk, do not end the session. The next check tries again.
	for !conn.IsClosed() && !s.closed.Load() && ctx.Err() == nil {
		if err = waitWhileConnected(ctx, conn, sessionInterval); err == nil {
			err = w.check(ctx)
		}
	}
	if s.closed.Load() {
		return s.closedError()
	}
	return s.translateError("read", cmp.Or(context.Cause(ctx), err))
}

// openSession takes a connection out of the pool and locks the worker's name. The pool is used because it may have
// an idle connection when the database accepts no new ones.
func (s *Store) openSession(ctx context.Context, o store.Session) (*pgx.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	pooled, err := s.pool.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	conn := pooled.Hijack()
	if _, err = conn.Exec(ctx, lockSession, o.Worker); err == nil && !o.Restore.IsZero() {
		_, err = conn.Exec(ctx, restoreLeases, o.Worker, rows.EncodeTime(o.Restore))
	}
	if err != nil {
		_ = conn.Close(ctx)
		return nil, err
	}
	return conn, nil
}

// waitWhileConnected waits for d. It reads from the connection, so that it returns at once if that is closed.
func waitWhileConnected(ctx context.Context, conn *pgx.Conn, d time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, d)
	defer cancel()
	if err := conn.PgConn().WaitForNotification(ctx); !pgconn.Timeout(err) {
		return err
	}
	return nil
}

// sessionWatch notices when the sessions of other workers end.
type sessionWatch struct {
	s       *Store
	conn    *pgx.Conn
	session store.Session
	// known are the sessions at the last check. departed is true until the leases of ended sessions are shortened.
	known    []uint32
	departed bool
}

func (w *sessionWatch) check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	result, _ := w.conn.Query(ctx, selectSessions) // CollectRows returns the error.
	open, err := pgx.CollectRows(result, pgx.RowTo[uint32])
	if err != nil {
		return err
	}
	w.departed = w.departed || slices.ContainsFunc(w.known, func(key uint32) bool { return !slices.Contains(open, key) })
	if w.known = open; !w.departed {
		return nil
	}
	var transaction pgx.Batch
	transaction.Queue(lockTakeover)
	transaction.Queue(shortenLeases, store.SessionGrace.Nanoseconds(), w.session.Worker)
	if err := w.conn.SendBatch(ctx, &transaction).Close(); err != nil {
		return err
	}
	w.departed = false
	w.session.Departed()
	return nil
}
