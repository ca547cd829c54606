package postgres

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store"
)

// maxBatch limits the number of writes in a transaction, and thus how long the first waits for the last. It is
// less than seqsPerXID, so that each write has its own position in the feed.
const maxBatch = 64

// errNotBatchable means that a write must be retried in its own transaction. Either a batch cannot perform it,
// or its batch failed, possibly because of another write.
var errNotBatchable = errors.New("the write needs its own transaction")

// call is the state that a batcher needs for each write.
type call struct {
	// key identifies the target of the write. Writes with the same key never share a transaction.
	key     string
	claimed atomic.Bool
	done    chan struct{}
	err     error
}

// batcher combines waiting writes into one transaction of few statements. Its loop takes the waiting writes as
// soon as it has a connection, so a single write is not delayed, and under load many writes share the cost of a
// commit.
type batcher[T any] struct {
	s      *Store
	callOf func(T) *call
	// write performs a batch in one transaction. It sets the err of each call, using errNotBatchable for those
	// that it skipped.
	write func(*tx, []T) error

	mu      sync.Mutex
	waiting []T
	running bool
}

// do commits a write in a shared batch if possible. Otherwise it runs a batch of one on the caller's goroutine,
// where the write can wait for locks and be retried.
func (b *batcher[T]) do(ctx context.Context, w T, batchable bool) error {
	if batchable {
		if err := b.enqueue(ctx, w); !errors.Is(err, errNotBatchable) {
			return err
		}
	}
	return b.s.write(ctx, func(t *tx) error {
		if err := b.write(t, []T{w}); err != nil {
			return err
		}
		return b.callOf(w).err
	})
}

// enqueue queues a write and returns once it is durable or has failed. Canceling ctx withdraws the write only
// if it has not started; otherwise enqueue waits for the result.
func (b *batcher[T]) enqueue(ctx context.Context, w T) error {
	c := b.callOf(w)
	c.done = make(chan struct{})
	if err := ctx.Err(); err != nil {
		return b.s.translateError("written", err)
	}
	if err := b.s.beginCall(); err != nil {
		return err
	}
	defer b.s.calls.Done()
	b.mu.Lock()
	b.waiting = append(b.waiting, w)
	if !b.running {
		b.running = true
		task.Essential(b.loop)
	}
	b.mu.Unlock()
	select {
	case <-c.done:
	case <-ctx.Done():
		if c.claimed.CompareAndSwap(false, true) {
			return b.s.translateError("written", ctx.Err())
		}
		<-c.done
	}
	return store.ReportOutage(ctx, c.err)
}

// loop commits batches until the queue is empty.
func (b *batcher[T]) loop() {
	for b.keepRunning() {
		b.commit()
	}
}

// keepRunning reports whether writes are waiting. If not, it marks the loop as stopped.
func (b *batcher[T]) keepRunning() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running = len(b.waiting) > 0
	return b.running
}

// nextBatch claims the writes for one transaction, in arrival order.
func (b *batcher[T]) nextBatch() []T {
	b.mu.Lock()
	defer b.mu.Unlock()
	var batch, left []T
	keys := map[string]bool{}
	for _, w := range b.waiting {
		switch c := b.callOf(w); {
		case len(batch) == maxBatch || keys[c.key]:
			left = append(left, w)
		case c.claimed.CompareAndSwap(false, true):
			keys[c.key] = true
			batch = append(batch, w)
		}
	}
	b.waiting = left
	return batch
}

// commit runs one batch and notifies its callers.
func (b *batcher[T]) commit() {
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	conn, err := b.s.pool.Acquire(ctx)
	if err != nil {
		err = errNotBatchable // Store.write retries and reports connection errors.
	}
	batch := b.nextBatch()
	if err == nil && len(batch) > 0 {
		var committing bool
		committing, err = b.s.transact(ctx, conn, func(t *tx) error {
			t.batched = true
			return b.write(t, batch)
		})
		err = batchError(b.s, err, committing)
	}
	if conn != nil {
		conn.Release()
	}
	for _, w := range batch {
		c := b.callOf(w)
		if err != nil {
			c.err = err
		}
		close(c.done)
	}
}

// batchError converts the error of a batch's transaction to the error for each of its writes.
func batchError(s *Store, err error, committing bool) error {
	var pgErr *pgconn.PgError
	switch {
	case err == nil:
		return nil
	case !committing || errors.As(err, &pgErr) && !isConnectionError(err):
		return errNotBatchable // The transaction was rolled back.
	case isConnectionError(err):
		return s.ambiguousCommitError(err)
	default:
		return s.translateError("written", err)
	}
}

// ambiguousCommitError returns the error for a commit that got no response.
func (s *Store) ambiguousCommitError(err error) error {
	return s.outage("the connection to the store was lost during a commit, and it is not known whether the write took effect: "+
		"check the current state before retrying", err)
}
