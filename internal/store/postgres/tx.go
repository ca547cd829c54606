package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const (
	// maxConflicts limits the retries of a transaction after conflicts with other transactions.
	maxConflicts = 50
	// maxReconnects limits the retries after a connection fails before the commit. The pool may contain several
	// dead connections.
	maxReconnects = 3
)

type scan = rows.Scan

// tx implements [rows.Tx]. It queues statements until Flush sends them in one round trip. Statements that are
// still queued when the write's function returns are sent with the commit.
type tx struct {
	s       *Store
	ctx     context.Context
	conn    *pgxpool.Conn
	batch   *pgx.Batch
	changes []store.Change
	// finished holds the operations that this transaction finishes, in their final state.
	finished []core.Operation
	// batched is true in a batcher's loop, where other writes wait for this transaction. It then waits only
	// briefly for locks.
	batched bool
	// published is true if a queued statement already adds the changes to the feed.
	published bool
	// committing is true once the commit has been sent. If the connection fails after that, the outcome is
	// unknown.
	committing bool
}

// write runs fn in a transaction and returns once it is durable or has failed. Canceling ctx withdraws the
// write only if it has not started; otherwise write waits for the result. fn must be safe to run again after a
// rollback.
func (s *Store) write(ctx context.Context, fn func(*tx) error) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.calls.Done()
	conflicts, reconnects := 0, 0
	for {
		committing, err := s.attempt(ctx, fn)
		var coreErr *core.Error
		switch {
		case err == nil:
			return nil
		case errors.As(err, &coreErr):
			return err
		case isRetryable(err) && conflicts < maxConflicts:
			conflicts++
			time.Sleep(time.Duration(rand.Int64N(int64(conflicts)*int64(time.Millisecond) + 1)))
		case sqlState(err) == readOnlyTransaction && reconnects == 0:
			reconnects++
			s.pool.Reset() // New connections may lead to the new primary.
		case isConnectionError(err) && committing:
			return store.ReportOutage(ctx, s.ambiguousCommitError(err))
		case isConnectionError(err) && reconnects < maxReconnects && ctx.Err() == nil:
			reconnects++
		default:
			return store.ReportOutage(ctx, s.translateError("written", err))
		}
	}
}

func (s *Store) attempt(ctx context.Context, fn func(*tx) error) (committing bool, err error) {
	acquire, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	conn, err := s.pool.Acquire(acquire)
	if err != nil {
		return false, err
	}
	defer conn.Release()
	callCtx, done := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer done()
	return s.transact(callCtx, conn, fn)
}

// transact runs fn once in a transaction. It reports whether the commit was sent.
func (s *Store) transact(ctx context.Context, conn *pgxpool.Conn, fn func(*tx) error) (committing bool, err error) {
	t := &tx{s: s, ctx: ctx, conn: conn, batch: &pgx.Batch{}}
	t.batch.Queue("BEGIN")
	if err = task.Catch(func() error { return fn(t) }); err == nil {
		err = t.commit()
	}
	t.finish(err)
	return t.committing, err
}

// finish rolls back after an error. After a commit, it notifies this process of the changes.
func (t *tx) finish(err error) {
	switch {
	case err != nil:
		if t.conn.Conn().PgConn().TxStatus() != 'I' { // 'I' means that no transaction is open.
			_, _ = t.conn.Exec(t.ctx, "ROLLBACK") // If the connection is broken, the server rolls back.
		}
	case len(t.changes) > 0:
		t.s.Finished.Add(t.finished)
		t.s.feed.notifyCommit(t.changes)
		if t.s.hint != nil {
			t.s.hint(t.changes)
		}
	}
}

// queue adds a statement to the next round trip.
func (t *tx) queue(q string, args []any) *pgx.QueuedQuery {
	if t.s.trace != nil {
		t.s.trace(q)
	}
	return t.batch.Queue(q, args...)
}

// queueQuery adds a query to the next round trip, during which each is called for its rows.
func (t *tx) queueQuery(q string, args []any, each func(scan) error) {
	t.queue(q, args).Query(func(result pgx.Rows) error { return eachRow(result, each) })
}

func (t *tx) Exec(q string, args ...any) { t.queue(q, args) }

func (t *tx) Query(q string, args []any, each func(scan) error) error {
	t.queueQuery(q, args, each)
	return t.Flush()
}

// Flush sends the queued statements and processes their results.
func (t *tx) Flush() error {
	if t.batch.Len() == 0 {
		return nil
	}
	b := t.batch
	t.batch = &pgx.Batch{}
	return t.conn.SendBatch(t.ctx, b).Close()
}

// commit sends the queued statements, the feed entry and the COMMIT.
func (t *tx) commit() error {
	if len(t.changes) > 0 && !t.published {
		payload, err := t.payload()
		if err != nil {
			return err
		}
		t.Exec(insertChanges, payload)
	}
	t.batch.Queue("COMMIT")
	t.committing = true
	return t.Flush()
}

// payload encodes the transaction's changes for the feed.
func (t *tx) payload() (string, error) {
	b, err := json.Marshal(feedRows(t.changes))
	if err != nil {
		return "", fmt.Errorf("encode changes: %w", err)
	}
	return string(b), nil
}

// Changed records a change to publish after the commit.
func (t *tx) Changed(c store.Change) { t.changes = append(t.changes, c) }

// eachRow calls each for every row, until each returns an error or [rows.ErrStop].
func eachRow(result pgx.Rows, each func(scan) error) error {
	defer result.Close()
	for result.Next() {
		if err := each(result.Scan); errors.Is(err, rows.ErrStop) {
			result.Close()
		} else if err != nil {
			return err
		}
	}
	return result.Err()
}

// read runs a query outside a transaction and calls each for every row. It retries if the connection fails
// before the first row.
func (s *Store) read(ctx context.Context, q string, args []any, each func(scan) error) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.calls.Done()
	callCtx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for reconnects := 0; ; reconnects++ {
		gotRow := false
		rows, err := s.pool.Query(callCtx, q, args...)
		if err == nil {
			err = eachRow(rows, func(sc scan) error {
				gotRow = true
				return each(sc)
			})
		}
		if err == nil || gotRow || !isConnectionError(err) || reconnects >= maxReconnects || ctx.Err() != nil {
			return store.ReportOutage(ctx, s.translateError("read", err))
		}
	}
}

// autocommit runs one statement as its own transaction and publishes no changes. It calls reset before each
// attempt, so that the caller can discard the rows of a failed one.
func (s *Store) autocommit(ctx context.Context, q string, args []any, reset func(), each func(scan) error) error {
	if err := s.beginCall(); err != nil {
		return err
	}
	defer s.calls.Done()
	if s.trace != nil {
		s.trace(q)
	}
	for conflicts, reconnects := 0, 0; ; {
		reset()
		conn, err := s.pool.Acquire(ctx)
		if err == nil {
			// Ignore cancellation, because the caller must learn the result.
			callCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
			var rows pgx.Rows
			if rows, err = conn.Query(callCtx, q, args...); err == nil {
				err = eachRow(rows, each)
			}
			cancel()
			conn.Release()
		}
		switch {
		case isRetryable(err) && conflicts < maxConflicts:
			conflicts++
		case sqlState(err) == readOnlyTransaction && reconnects == 0:
			reconnects++
			s.pool.Reset()
		case err != nil && isConnectionError(err) && reconnects < maxReconnects && ctx.Err() == nil:
			// If the statement took effect anyway, its leases have no worker and expire as they would after a
			// crash.
			reconnects++
		default:
			return store.ReportOutage(ctx, s.translateError("written", err))
		}
	}
}
