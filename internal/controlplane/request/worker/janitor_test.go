package worker_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// sweepRecorder reports the sweeps that deleted rows.
type sweepRecorder struct {
	worker.JanitorStore
	removed chan int
}

func (s sweepRecorder) Sweep(ctx context.Context, w store.Sweep) (int, error) {
	n, err := s.JanitorStore.Sweep(ctx, w)
	if n > 0 {
		s.removed <- n
	}
	return n, err
}

func TestJanitorExpiresAndDeletesOperations(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	startJanitor := func(k worker.JanitorStore, now func() time.Time) (stop func()) {
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			worker.RunJanitor(ctx, worker.JanitorOptions{Store: k, Now: now, Expire: 5 * time.Millisecond, Sweep: 5 * time.Millisecond})
			close(done)
		}()
		return func() { cancel(); <-done }
	}
	// There is no worker. One operation is past its deadline and the other is not.
	late, early := f.put("Test.Things/t", "late", -time.Second), f.put("Test.Things/t", "early", time.Hour)
	stop := startJanitor(f.s, time.Now)
	op := f.await(late)
	stop()
	if op.State != core.StateCanceled || op.Error == nil || !strings.Contains(op.Error.Message, "deadline") {
		t.Errorf("the overdue operation is %s (%+v), want Canceled with a deadline error", op.State, op.Error)
	}
	if r, live, err := f.s.Get(t.Context(), op.ResourceID); err != nil || live != nil || r.State != core.StateCanceled {
		t.Errorf("its resource is %s with operation %v (%v), want Canceled without one", r.State, live, err)
	}
	if op, err := f.s.Operation(t.Context(), early); err != nil || op.State != core.StateAccepted {
		t.Errorf("an operation within its deadline is %s (%v), want Accepted", op.State, err)
	}

	// The finished operation is retained after six days and deleted after eight. A waiting operation is never
	// deleted.
	removed := make(chan int, 10)
	clock := func(days int) func() time.Time {
		return func() time.Time { return time.Now().Add(time.Duration(days) * 24 * time.Hour) }
	}
	n, err := f.s.Sweep(t.Context(), store.Sweep{Operations: clock(6)().Add(-store.DefaultOperationRetention), Limit: 10})
	if err != nil || n != 0 {
		t.Errorf("Sweep within the retention period deleted %d rows (%v), want 0", n, err)
	}
	live := f.put("Test.Things/t", "live", 1000*time.Hour)
	stop = startJanitor(sweepRecorder{f.s, removed}, clock(8))
	wait.Receive(t, "a sweep that deletes rows", removed)
	stop()
	if _, err := f.s.Operation(t.Context(), late); !core.IsCode(err, core.CodeNotFound) {
		t.Errorf("Operation after eight days = %v, want NotFound", err)
	}
	if op, err := f.s.Operation(t.Context(), live); err != nil || op.State != core.StateAccepted {
		t.Errorf("the waiting operation is %s (%v), want Accepted", op.State, err)
	}
}
