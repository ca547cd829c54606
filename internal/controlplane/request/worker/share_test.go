package worker_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// putFor accepts an operation of a tenant, with its name as its id and its group.
func (f *fixture) putFor(tenant, name, parent string) string {
	id := testGroup.Resource("Test.Things/t", name)
	_, err := f.s.Accept(f.t.Context(), store.Write{
		Resource: core.Resource{ID: id, State: core.StateAccepted},
		Operation: &core.Operation{
			ID: name, ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Tenant: tenant, Group: name, Parent: parent,
		},
	})
	if err != nil {
		f.t.Error(err)
	}
	return name
}

func (f *fixture) wantSucceeded(ids ...string) {
	f.t.Helper()
	for _, id := range ids {
		if op := f.await(id); op.State != core.StateSucceeded {
			f.t.Fatalf("%s is %s (%v), want Succeeded", id, op.State, op.Error)
		}
	}
}

func controller(run func(context.Context, core.Operation) error) worker.Controller {
	return worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
		return worker.Outcome{}, run(ctx, job.Operation)
	})
}

// until returns a function that blocks until c is closed.
func until(c <-chan struct{}) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-c:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func receive(t *testing.T, c <-chan struct{}, n int) {
	t.Helper()
	for i := range n {
		wait.Receive(t, fmt.Sprintf("signal %d of %d", i+1, n), c)
	}
}

func TestTenantCannotHoldAllWorkers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var ids []string
		for i := range 40 {
			ids = append(ids, f.putFor("busy", fmt.Sprint("r", i), ""))
		}
		started, finish := make(chan struct{}, len(ids)), make(chan struct{})
		f.startPool(worker.Options{Lease: time.Hour}, controller(func(ctx context.Context, op core.Operation) error {
			if op.Tenant != "busy" {
				return nil
			}
			started <- struct{}{}
			return until(finish)(ctx)
		}))
		receive(t, started, 24)
		f.wantSucceeded(f.putFor("other", "other", ""))
		synctest.Wait()
		if len(started) > 0 {
			t.Errorf("the tenant got %d workers beyond its share", len(started))
		}
		close(finish)
		f.wantSucceeded(ids...)
	})
}

func TestWaitingOperationsAreBoundedAndTheirChildrenStillRun(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var ids []string
		for i := range 70 {
			ids = append(ids, f.putFor("busy", fmt.Sprint("r", i), ""))
		}
		started, ready := make(chan struct{}, len(ids)), make(chan struct{})
		var working atomic.Int32
		f.startPool(worker.Options{Concurrency: 1, Lease: time.Hour}, controller(func(ctx context.Context, op core.Operation) error {
			if op.Tenant != "busy" || op.Parent != "" {
				return nil
			}
			started <- struct{}{}
			if err := core.Wait(ctx, until(ready)); err != nil {
				return err
			}
			if n := working.Add(1); n > 1 {
				t.Errorf("%d operations resumed on one worker", n)
			}
			child := f.putFor(tenant.Of(ctx, core.Namespace{}), op.ID+"-child", op.ID)
			working.Add(-1)
			return core.Wait(ctx, func(ctx context.Context) error { return f.feed.WaitOperation(ctx, child) })
		}))
		receive(t, started, 64)
		f.wantSucceeded(f.putFor("other", "other", ""))
		synctest.Wait()
		if len(started) > 0 {
			t.Errorf("%d operations wait beyond the tenant's share", len(started))
		}
		close(ready)
		f.wantSucceeded(ids...)
		if got := f.await("r0-child").Tenant; got != "busy" {
			t.Errorf("the child's tenant = %q, want busy", got)
		}
	})
}

// crashingQueue simulates a process crash: once dead is set, End, Release and SetBlame have no effect.
type crashingQueue struct {
	store.Queue
	dead atomic.Bool
}

// fence returns a fence that the store refuses once the process is dead.
func (m *crashingQueue) fence(fence int64) int64 {
	if m.dead.Load() {
		return -1
	}
	return fence
}

func (m *crashingQueue) End(ctx context.Context, e store.Ending) error {
	e.Fence = m.fence(e.Fence)
	return m.Queue.End(ctx, e)
}

func (m *crashingQueue) Release(ctx context.Context, op string, fence int64) error {
	return m.Queue.Release(ctx, op, m.fence(fence))
}

func (m *crashingQueue) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	return m.Queue.SetBlame(ctx, op, m.fence(fence), blame)
}

// processOptions returns the options of the nth process on a store. Its clock is past the leases of all earlier
// processes.
func processOptions(n int, q store.Queue) worker.Options {
	return worker.Options{Queue: q, Worker: fmt.Sprint("process ", n), Lease: time.Hour, Isolation: time.Hour,
		Now: func() time.Time { return time.Now().Add(time.Duration(2*n) * time.Hour) }}
}

func TestOperationThatKillsItsProcessFailsAndItsNeighborsDoNot(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	innocent := []string{f.putFor("a", "one", ""), f.putFor("b", "two", ""), f.putFor("c", "three", "")}
	poison := f.putFor("b", "poison", "")
	for n := range 4 {
		q, died := &crashingQueue{Queue: f.s}, make(chan struct{})
		stop := f.startPool(processOptions(n, q), controller(func(ctx context.Context, op core.Operation) error {
			if op.ID == poison {
				q.dead.Store(true)
				close(died)
			}
			return core.Wait(ctx, until(nil))
		}))
		receive(t, died, 1)
		stop()
	}
	f.startPool(processOptions(4, f.s), controller(func(context.Context, core.Operation) error { return nil }))
	if op := f.await(poison); op.State != core.StateFailed || !strings.Contains(op.Error.Message, "in isolation") {
		t.Errorf("the operation that killed four processes is %s (%v), want Failed in isolation", op.State, op.Error)
	}
	f.wantSucceeded(innocent...)
}

func TestOrderlyRestartsDoNotCountAgainstAnOperation(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.putFor("a", "long", "")
	for n := range 8 {
		q, started := &crashingQueue{Queue: f.s}, make(chan struct{})
		stop := f.startPool(processOptions(n, q), controller(func(ctx context.Context, _ core.Operation) error {
			close(started)
			return until(nil)(ctx)
		}))
		receive(t, started, 1)
		q.dead.Store(n < 2) // Two crashes make it a suspect.
		stop()
	}
	if op, err := f.s.Operation(t.Context(), id); err != nil || op.Crashes != 2 || op.Blame != 0 {
		t.Errorf("%d crashes and blame %d, want 2 and 0 (%v)", op.Crashes, op.Blame, err)
	}
}
