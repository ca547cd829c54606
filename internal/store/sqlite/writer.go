package sqlite

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// maxBatch limits the number of writes in a commit, and thus how long the first write waits for the others.
const maxBatch = 256

// writer owns the only write connection.
type writer struct {
	s      *Store
	db     *sql.DB
	conn   *sql.Conn
	stmts  map[string]*sql.Stmt
	listen store.Listener
	// committed is [Options.Committed].
	committed func(writes int, took time.Duration)
	seq       int64
	trace     func(statement string) // trace is set only by tests.

	requests chan *request
	done     chan struct{} // done is closed when the goroutine exits.

	// commits is locked during a commit. A reader takes the read lock to start identical snapshots on two
	// connections.
	commits sync.RWMutex

	mu     sync.RWMutex // mu prevents a send on requests while it is being closed.
	closed atomic.Bool  // closed is set while mu is held.
}

// effects are what a write makes known after its commit.
type effects struct {
	changes []store.Change
	// finished holds operations that the write finishes, in their final state.
	finished []core.Operation
}

// request is a queued write. Its fn must be safe to run again after a rollback; see commit.
type request struct {
	fn func(*tx) error
	effects
	err     error
	claimed atomic.Bool // claimed is set by the writer or by a canceled caller, whichever is first.
	done    chan struct{}
}

func startWriter(s *Store, db *sql.DB, conn *sql.Conn, o Options) *writer {
	if o.Listener == nil {
		o.Listener = func([]store.Change) {}
	}
	if o.Committed == nil {
		o.Committed = func(int, time.Duration) {}
	}
	w := &writer{
		s: s, db: db, conn: conn, listen: o.Listener, committed: o.Committed, stmts: map[string]*sql.Stmt{},
		// Starting from the clock keeps sequence numbers increasing across restarts, so a feed client that
		// reconnects is not mistaken for being up to date. Microseconds fit in a JSON number.
		seq:      o.Clock().UnixMicro(),
		requests: make(chan *request, maxBatch), done: make(chan struct{}),
	}
	task.Essential(w.run)
	return w
}

// do runs fn in a transaction and returns once it is durable or rolled back. Canceling ctx withdraws the write
// only if the writer has not started it; otherwise do waits for the result.
func (w *writer) do(ctx context.Context, fn func(*tx) error) error {
	r := &request{fn: fn, done: make(chan struct{})}
	w.mu.RLock()
	if w.closed.Load() {
		w.mu.RUnlock()
		return w.s.closedError()
	}
	select {
	case w.requests <- r:
		w.mu.RUnlock()
	case <-ctx.Done():
		w.mu.RUnlock()
		return w.s.translateError("written", ctx.Err())
	}
	select {
	case <-r.done:
	case <-ctx.Done():
		if r.claimed.CompareAndSwap(false, true) {
			return w.s.translateError("written", ctx.Err())
		}
		<-r.done
	}
	return store.ReportOutage(ctx, r.err)
}

// run is the writer's main loop. It returns when requests is closed and drained.
func (w *writer) run() {
	defer close(w.done)
	batch := make([]*request, 0, maxBatch)
	for r := range w.requests {
		batch = claim(batch[:0], r)
	more:
		for len(batch) < maxBatch {
			select {
			case r, ok := <-w.requests:
				if !ok {
					break more
				}
				batch = claim(batch, r)
			default:
				break more
			}
		}
		if len(batch) > 0 {
			w.commit(batch)
		}
	}
}

func claim(batch []*request, r *request) []*request {
	if r.claimed.CompareAndSwap(false, true) {
		return append(batch, r)
	}
	return batch
}

// commit writes a batch and notifies its callers and the listener. An error such as a full disk aborts the
// whole transaction. Each write is then retried separately, so that one write cannot cause another to fail.
func (w *writer) commit(batch []*request) {
	started := time.Now()
	if err := w.attempt(batch); err == nil {
		w.committed(len(batch), time.Since(started))
		w.publish(batch)
	} else if len(batch) == 1 {
		batch[0].err = w.s.translateError("written", err)
	} else {
		for i := range batch {
			if err := w.attempt(batch[i : i+1]); err != nil {
				batch[i].err = w.s.translateError("written", err)
			} else {
				w.publish(batch[i : i+1])
			}
		}
	}
	for _, r := range batch {
		close(r.done)
	}
}

// errPartialWrite means that a write failed after it may have changed rows.
var errPartialWrite = errors.New("a write failed halfway")

// attempt runs a batch in one transaction. A returned error means that the whole transaction was rolled back.
// Errors of individual writes are stored in their requests.
//
// A savepoint copies every page that its write changes, and nearly all rejected writes fail before they change
// anything. The batch therefore runs with savepoints only after it has failed without them.
func (w *writer) attempt(batch []*request) error {
	switch err := w.transact(batch, w.runBare); {
	case !errors.Is(err, errPartialWrite):
		return err
	case len(batch) == 1:
		return nil
	}
	return w.transact(batch, w.runInSavepoint)
}

func (w *writer) transact(batch []*request, run func(*request) error) (err error) {
	if err := w.exec("BEGIN IMMEDIATE"); err != nil {
		return err
	}
	defer func() {
		if err != nil {
			_ = w.exec("ROLLBACK") // This fails if SQLite has already rolled back.
		}
	}()
	for _, r := range batch {
		if err := run(r); err != nil {
			return err
		}
	}
	w.commits.Lock()
	defer w.commits.Unlock()
	return w.exec("COMMIT")
}

// runBare runs a write and stores its result in the request. It returns an error if the transaction cannot go on.
func (w *writer) runBare(r *request) error {
	t := &tx{w: w}
	err := task.Catch(func() error { return r.fn(t) })
	if r.err, r.effects = cmp.Or(t.err, err), t.effects; r.err == nil {
		return nil
	}
	r.effects = effects{}
	if _, ok := errors.AsType[*core.Error](r.err); !ok && abortsTransaction(r.err) {
		return r.err
	}
	if r.err = w.s.translateError("written", r.err); t.wrote {
		return errPartialWrite
	}
	return nil
}

func (w *writer) runInSavepoint(r *request) error {
	if err := w.exec("SAVEPOINT one"); err != nil {
		return err
	}
	err := w.runBare(r)
	if errors.Is(err, errPartialWrite) {
		err = w.exec("ROLLBACK TO one")
	}
	if err != nil {
		return err
	}
	return w.exec("RELEASE one")
}

// publish numbers the changes of a committed batch and passes them to the listener.
func (w *writer) publish(batch []*request) {
	var all []store.Change
	for _, r := range batch {
		w.s.Finished.Add(r.finished)
		for _, c := range r.changes {
			w.seq++
			c.Seq = w.seq
			all = append(all, c)
		}
	}
	if len(all) > 0 {
		w.listen(all)
	}
}

// stop rejects new writes and waits for queued ones. It returns false if the writer was already stopped.
func (w *writer) stop() bool {
	w.mu.Lock()
	wasClosed := w.closed.Swap(true)
	if !wasClosed {
		close(w.requests)
	}
	w.mu.Unlock()
	<-w.done
	return !wasClosed
}

// close stops the writer and closes its connection.
func (w *writer) close() error {
	w.stop()
	for _, st := range w.stmts {
		_ = st.Close()
	}
	return errors.Join(w.conn.Close(), w.db.Close())
}

// prepare returns the cached prepared statement for q.
func (w *writer) prepare(q string) (*sql.Stmt, error) {
	if w.trace != nil {
		w.trace(q)
	}
	if st, ok := w.stmts[q]; ok {
		return st, nil
	}
	// The writer's statements must never be interrupted, so they use the background context.
	st, err := w.conn.PrepareContext(context.Background(), q)
	if err != nil {
		return nil, fmt.Errorf("prepare %q: %w", q, err)
	}
	w.stmts[q] = st
	return st, nil
}

// exec runs a statement that returns no rows.
func (w *writer) exec(q string, args ...any) error {
	st, err := w.prepare(q)
	if err == nil {
		_, err = st.ExecContext(context.Background(), args...)
	}
	return err
}

// tx implements [rows.Tx] for one run of a request's fn. Its statements run immediately.
type tx struct {
	w *writer
	effects
	// wrote is true once a statement other than a SELECT has run.
	wrote bool
	// err is the first error of Exec. No statement runs after it, and the request fails.
	err error
}

func (t *tx) Changed(c store.Change) { t.changes = append(t.changes, c) }

func (t *tx) Exec(q string, args ...any) {
	if t.err == nil {
		t.wrote, t.err = true, t.w.exec(q, args...)
	}
}

func (t *tx) Flush() error { return t.err }

func (t *tx) Query(q string, args []any, each func(scan) error) error {
	if t.err != nil {
		return t.err
	}
	t.wrote = t.wrote || !strings.HasPrefix(q, "SELECT ")
	st, err := t.w.prepare(q)
	if err != nil {
		return err
	}
	return eachRow(context.Background(), st, args, each)
}
