package postgres

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/task"
	"github.com/radial-project/radial/internal/store/rows"
	"github.com/radial-project/radial/internal/store/rules"
)

// getPatience is how long a call of Get waits for a batch before it reads alone, so that a slow read delays no other for long.
const getPatience = 100 * time.Millisecond

// getCall is a call of Get that waits for a batch. Its other fields may be read once done is closed.
type getCall struct {
	id   core.ID
	done chan struct{}
	// read is false if the batch has failed.
	read     bool
	resource core.Resource
	live     *core.Operation
}

// getQueue collects the calls of Get that arrive during another. A call joins only a batch that has not started, so it sees
// every earlier commit.
type getQueue struct {
	mu      sync.Mutex
	busy    bool
	waiting []*getCall
}

// join queues a call. It returns nil if no read is in progress: the caller then reads alone, and calls next afterwards.
func (q *getQueue) join(id core.ID) *getCall {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.busy {
		q.busy = true
		return nil
	}
	c := &getCall{id: id, done: make(chan struct{})}
	q.waiting = append(q.waiting, c)
	return c
}

// next takes the calls of the next batch. Unless there are none, the caller reads them and calls next again.
func (q *getQueue) next() []*getCall {
	q.mu.Lock()
	defer q.mu.Unlock()
	batch := slices.Clone(q.waiting[:min(len(q.waiting), maxBatch)])
	q.waiting, q.busy = slices.Delete(q.waiting, 0, len(batch)), len(batch) > 0
	return batch
}

func (q *getQueue) withdraw(c *getCall) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if i := slices.Index(q.waiting, c); i >= 0 {
		q.waiting = slices.Delete(q.waiting, i, i+1)
	}
}

// Get implements [store.Reader]. Every write starts with it, so concurrent calls share a round trip. A call whose batch fails
// or is late reads alone, which also reports its error.
func (s *Store) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	c := s.gets.join(id)
	if c == nil {
		defer s.startGets()
		return s.Shared.Get(ctx, id)
	}
	late := time.NewTimer(getPatience)
	defer late.Stop()
	select {
	case <-c.done:
		if c.read && c.resource.ID.IsZero() {
			return core.Resource{}, nil, rules.NotFound(id)
		} else if c.read {
			return c.resource, c.live, nil
		}
	case <-late.C:
		s.gets.withdraw(c)
	case <-ctx.Done():
		s.gets.withdraw(c)
	}
	return s.Shared.Get(ctx, id)
}

// startGets serves the waiting calls in the background until there are none.
func (s *Store) startGets() {
	if batch := s.gets.next(); len(batch) > 0 {
		task.Essential(func() {
			for ; len(batch) > 0; batch = s.gets.next() {
				s.getAll(batch)
			}
		})
	}
}

// selectResources selects the resources $1, each with its position. The limit makes the planner look up each key.
var selectResources = `SELECT found.*, q.n FROM unnest($1::text[]) WITH ORDINALITY q (k, n),
	LATERAL (` + rows.SelectResource + `q.k LIMIT 1) found`

func (s *Store) getAll(batch []*getCall) {
	keys := make([]string, len(batch))
	for i, c := range batch {
		keys[i] = c.id.Key()
	}
	err := task.Catch(func() error {
		return s.read(context.Background(), selectResources, []any{keys}, func(sc scan) error {
			var n int
			r, live, err := rows.ScanResourceWithOperation(sc.With(&n))
			if err == nil {
				batch[n-1].resource, batch[n-1].live = r, live
			}
			return err
		})
	})
	for _, c := range batch {
		c.read = err == nil
		close(c.done)
	}
}
