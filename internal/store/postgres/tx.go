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
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/rows"
)

const (
	// maxConflicts bounds how often a transaction that lost against another
	// is run again.
	maxConflicts = 50
	// maxLost bounds how often one is run again whose connection was found
	// dead before it could commit: the pool may hold several such.
	maxLost = 3
)

type scan = rows.Scan

// tx implements [rows.Tx]. Statements are queued and go out together (Flush); the last
// of them go out with the commit, when the write's function has returned.
type tx struct {
	s       *Store
	ctx     context.Context
	conn    *pgxpool.Conn
	batch   *pgx.Batch
	changes []store.Change
	// ends are operations as they are after the commit.
	ends []core.Operation
	// inLane is true if other writes wait for this transaction, which therefore waits only briefly for locks.
	inLane bool
	// told says that one of the statements adds the changes to the feed.
	told bool
	// committing says that the commit has gone out: what comes of it may
	// never be known.
	committing bool
}

// write runs fn in a transaction and returns when that is on disk, or has
// changed nothing. A ctx that ends withdraws what has not begun; after that the
// outcome is waited for. fn may run more than once, and must then do the same
// again from the start.
func (s *Store) write(ctx context.Context, fn func(*tx) error) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.calls.Done()
	conflicts, dead := 0, 0
	for {
		committing, err := s.attempt(ctx, fn)
		var own *core.Error
		switch {
		case err == nil:
			return nil
		case errors.As(err, &own):
			return err
		case again(err) && conflicts < maxConflicts:
			conflicts++
			time.Sleep(time.Duration(rand.Int64N(int64(conflicts)*int64(time.Millisecond) + 1)))
		case lost(err) && committing:
			return store.ReportOutage(ctx, s.unknown(err))
		case lost(err) && dead < maxLost && ctx.Err() == nil:
			dead++
		default:
			return store.ReportOutage(ctx, s.fault("written", err))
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
	work, done := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
	defer done()
	return s.transact(work, conn, fn)
}

// transact runs fn once in a transaction. It reports whether the commit was sent.
func (s *Store) transact(ctx context.Context, conn *pgxpool.Conn, fn func(*tx) error) (committing bool, err error) {
	t := &tx{s: s, ctx: ctx, conn: conn, batch: &pgx.Batch{}}
	t.batch.Queue("BEGIN")
	if err = fn(t); err == nil {
		err = t.commit()
	}
	t.ended(err)
	return t.committing, err
}

// ended leaves nothing open on the connection after a failure, and else tells
// this process what was committed.
func (t *tx) ended(err error) {
	switch {
	case err != nil:
		if t.conn.Conn().PgConn().TxStatus() != 'I' { // else nothing was begun
			_, _ = t.conn.Exec(t.ctx, "ROLLBACK") // a broken connection has no transaction either
		}
	case len(t.changes) > 0:
		for _, o := range t.ends { // before anybody is told to look
			t.s.recent.add(o)
		}
		t.s.feed.committed()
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

// Flush sends what is queued and handles the answers.
func (t *tx) Flush() error {
	if t.batch.Len() == 0 {
		return nil
	}
	b := t.batch
	t.batch = &pgx.Batch{}
	return t.conn.SendBatch(t.ctx, b).Close()
}

// commit sends what is left, what is told to the listeners, and the commit.
func (t *tx) commit() error {
	if len(t.changes) > 0 && !t.told {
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

// payload is what goes to the listeners.
func (t *tx) payload() (string, error) {
	b, err := json.Marshal(feedRows(t.changes))
	if err != nil {
		return "", fmt.Errorf("changes: %w", err)
	}
	return string(b), nil
}

// Changed records what to tell once the transaction is committed.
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

// read runs a query outside of any transaction and calls each for every row.
// It is begun anew on a dead connection while no row has come.
func (s *Store) read(ctx context.Context, q string, args []any, each func(scan) error) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.calls.Done()
	work, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for dead := 0; ; dead++ {
		began := false
		rows, err := s.pool.Query(work, q, args...)
		if err == nil {
			err = eachRow(rows, func(sc scan) error {
				began = true
				return each(sc)
			})
		}
		if err == nil || began || !lost(err) || dead >= maxLost || ctx.Err() != nil {
			return store.ReportOutage(ctx, s.fault("read", err))
		}
	}
}

// single runs one statement that is a transaction of its own and tells nobody.
// start is called before each attempt, to forget what one that failed answered.
func (s *Store) single(ctx context.Context, q string, args []any, start func(), each func(scan) error) error {
	if err := s.begin(); err != nil {
		return err
	}
	defer s.calls.Done()
	if s.trace != nil {
		s.trace(q)
	}
	for conflicts, dead := 0, 0; ; {
		start()
		conn, err := s.pool.Acquire(ctx)
		if err == nil {
			// Not interrupted half way: what it has done is to be known.
			work, cancel := context.WithTimeout(context.WithoutCancel(ctx), callTimeout)
			var rows pgx.Rows
			if rows, err = conn.Query(work, q, args...); err == nil {
				err = eachRow(rows, each)
			}
			cancel()
			conn.Release()
		}
		switch {
		case again(err) && conflicts < maxConflicts:
			conflicts++
		case err != nil && lost(err) && dead < maxLost && ctx.Err() == nil:
			// Should it have taken effect all the same, nobody holds what it
			// leased, and that is waited out as after a killed worker.
			dead++
		default:
			return store.ReportOutage(ctx, s.fault("written", err))
		}
	}
}
