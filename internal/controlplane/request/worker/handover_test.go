package worker_test

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// leaseCounter counts the operations that were leased by a separate call, and signals each check for expired
// leases. The first check shows that the pool has caught up.
type leaseCounter struct {
	store.Store
	leased  atomic.Int64
	checked chan struct{}
}

func (c *leaseCounter) Lease(ctx context.Context, l store.Lease) ([]store.Leased, error) {
	leased, err := c.Store.Lease(ctx, l)
	c.leased.Add(int64(len(leased)))
	return leased, err
}

func (c *leaseCounter) Pending(ctx context.Context) (int, time.Time, error) {
	select {
	case c.checked <- struct{}{}:
	default:
	}
	return c.Store.Pending(ctx)
}

// startHandover starts a pool to which the fixture's writes are handed over.
func (f *fixture) startHandover(o worker.Options, c worker.ControllerFunc) (counter *leaseCounter, stop func()) {
	counter = &leaseCounter{Store: f.s, checked: make(chan struct{}, 1)}
	o.Queue, o.Handover = counter, worker.NewHandover(f.s)
	f.s = o.Handover
	stop = f.startPool(o, c)
	<-counter.checked
	return counter, stop
}

func succeed(context.Context, *worker.Job) (worker.Outcome, error) { return worker.Outcome{}, nil }

func TestWriteLeasesItsOperationWhenAWorkerIsFree(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		counter, _ := f.startHandover(worker.Options{}, succeed)
		for i := range 100 { // This is more than the number of workers, so a worker that is not freed would be missed.
			if op := f.await(f.put("A.B/things", strconv.Itoa(i), time.Hour)); op.State != core.StateSucceeded || op.Attempts != 1 {
				t.Fatalf("the operation is %s after %d attempts, want Succeeded after one", op.State, op.Attempts)
			}
			rejected := store.Write{Resource: core.Resource{ID: testGroup.Resource("A.B/things", "0")}, Operation: &core.Operation{ID: "x"}}
			if _, err := f.s.Accept(t.Context(), rejected); !core.IsCode(err, store.CodeChanged) {
				t.Fatalf("a write with an outdated entity tag returned %v, want Changed", err)
			}
		}
		if n := counter.leased.Load(); n != 0 {
			t.Errorf("%d operations needed a separate lease, want none", n)
		}
	})
}

func TestNewOperationsDoNotOvertakeWaitingOnes(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	started, proceed := make(chan string, 1), make(chan struct{})
	f.startHandover(worker.Options{Concurrency: 1}, func(_ context.Context, job *worker.Job) (worker.Outcome, error) {
		started <- job.Resource.ID.Name()
		<-proceed
		return worker.Outcome{}, nil
	})
	names := []string{"a", "b", "c", "d", "e", "f", "g", "h"}
	const backlog = 3
	var order []string
	for _, name := range names[:backlog] {
		f.put("A.B/things", name, time.Hour)
	}
	for i := range names {
		order = append(order, <-started)
		proceed <- struct{}{}
		if next := backlog + i; next < len(names) { // This write races with the lease for the worker that became free.
			f.put("A.B/things", names[next], time.Hour)
		}
	}
	if !slices.Equal(order, names) {
		t.Errorf("the operations ran in the order %v, want %v", order, names)
	}
}

func TestOperationsWaitInTheStoreAfterTheWorkersStop(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, stop := f.startHandover(worker.Options{}, succeed)
	stop()
	if op, err := f.s.Operation(t.Context(), f.put("A.B/things", "a", time.Hour)); err != nil || op.Worker != "" {
		t.Errorf("got the operation %+v (%v), want it without a lease", op, err)
	}
}

func TestIdlePoolTakesOverALeaseThatCausedNoSignal(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		inner := f.s
		f.startHandover(worker.Options{}, succeed)
		id := testGroup.Resource("A.B/things", "a")
		_, err := inner.Accept(t.Context(), store.Write{
			Resource: core.Resource{ID: id}, Operation: &core.Operation{ID: "lost", Verb: core.VerbPut, State: core.StateAccepted},
			Lease: &store.FirstLease{Worker: "killed", Until: time.Now().Add(100 * time.Millisecond)},
		})
		if err != nil {
			t.Fatal(err)
		}
		if op := f.await("lost"); op.State != core.StateSucceeded || op.Crashes != 1 {
			t.Errorf("the operation is %s after %d crashes, want Succeeded after one", op.State, op.Crashes)
		}
	})
}

// slowWrites delays the response to each write.
type slowWrites struct {
	store.Store
	delay time.Duration
}

func (s slowWrites) Accept(ctx context.Context, w store.Write) (core.Resource, error) {
	defer time.Sleep(s.delay)
	return s.Store.Accept(ctx, w)
}

func TestLeaseThatExpiredDuringItsWriteIsNotUsed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		const lease = worker.DefaultLease
		f.s = slowWrites{f.s, lease}
		var fences atomic.Int64
		f.startHandover(worker.Options{Lease: lease}, func(_ context.Context, job *worker.Job) (worker.Outcome, error) {
			fences.Add(job.Operation.Fence)
			return worker.Outcome{}, nil
		})
		if op := f.await(f.put("A.B/things", "a", time.Hour)); op.Fence == 1 || fences.Load() != op.Fence {
			t.Errorf("the fences of the runs add up to %d and the last is %d, want one run with a later lease", fences.Load(), op.Fence)
		}
	})
}
