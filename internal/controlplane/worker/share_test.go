package worker_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/controlplane/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// putFor accepts an operation of a tenant, with its name as its id and its group.
func (b *bundle) putFor(tenant, name, parent string) string {
	id := testGroup.Resource("Test.Things/t", name)
	_, err := b.s.Accept(b.t.Context(), store.Write{
		Resource:  core.Resource{ID: id, State: core.StateAccepted},
		Operation: &core.Operation{ID: name, ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Tenant: tenant, Group: name, Parent: parent},
	})
	if err != nil {
		b.t.Error(err)
	}
	return name
}

func (b *bundle) succeed(ids ...string) {
	b.t.Helper()
	for _, id := range ids {
		if op := b.ended(id); op.State != core.StateSucceeded {
			b.t.Fatalf("%s ended as %s: %v", id, op.State, op.Error)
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
		select {
		case <-c:
		case <-time.After(time.Minute):
			t.Fatalf("got %d of %d signals", i, n)
		}
	}
}

func TestTenantCannotHoldAllWorkers(t *testing.T) {
	t.Parallel()
	b := newBundle(t)
	var ids []string
	for i := range 40 {
		ids = append(ids, b.putFor("busy", fmt.Sprint("r", i), ""))
	}
	begun, finish := make(chan struct{}, len(ids)), make(chan struct{})
	b.pool(worker.Options{Lease: time.Hour}, controller(func(ctx context.Context, op core.Operation) error {
		if op.Tenant != "busy" {
			return nil
		}
		begun <- struct{}{}
		return until(finish)(ctx)
	}))
	receive(t, begun, 24)
	b.succeed(b.putFor("other", "other", ""))
	if len(begun) > 0 {
		t.Errorf("the tenant got %d workers beyond its share", len(begun))
	}
	close(finish)
	b.succeed(ids...)
}

func TestWaitingOperationsAreBoundedAndTheirChildrenStillRun(t *testing.T) {
	t.Parallel()
	b := newBundle(t)
	var ids []string
	for i := range 70 {
		ids = append(ids, b.putFor("busy", fmt.Sprint("r", i), ""))
	}
	begun, ready := make(chan struct{}, len(ids)), make(chan struct{})
	var working atomic.Int32
	b.pool(worker.Options{Concurrency: 1, Lease: time.Hour}, controller(func(ctx context.Context, op core.Operation) error {
		if op.Tenant != "busy" || op.Parent != "" {
			return nil
		}
		begun <- struct{}{}
		if err := core.Wait(ctx, until(ready)); err != nil {
			return err
		}
		if n := working.Add(1); n > 1 {
			t.Errorf("%d operations resumed on one worker", n)
		}
		child := b.putFor(tenant.Of(ctx, core.Namespace{}), op.ID+"-child", op.ID)
		working.Add(-1)
		return core.Wait(ctx, func(ctx context.Context) error { return b.feed.WaitOperation(ctx, child) })
	}))
	receive(t, begun, 64)
	b.succeed(b.putFor("other", "other", ""))
	if len(begun) > 0 {
		t.Errorf("%d operations wait beyond the tenant's share", len(begun))
	}
	close(ready)
	b.succeed(ids...)
	if got := b.ended("r0-child").Tenant; got != "busy" {
		t.Errorf("a child counts for %q", got)
	}
}

// mortal is the queue of a process that can die: from then on it stores no end,
// release or blame, and its leases have run out for the next process.
type mortal struct {
	store.Queue
	dead atomic.Bool
}

// fence returns a fence that the store refuses once the process is dead.
func (m *mortal) fence(fence int64) int64 {
	if m.dead.Load() {
		return -1
	}
	return fence
}

func (m *mortal) End(ctx context.Context, e store.Ending) error {
	e.Fence = m.fence(e.Fence)
	return m.Queue.End(ctx, e)
}

func (m *mortal) Release(ctx context.Context, op string, fence int64) error {
	return m.Queue.Release(ctx, op, m.fence(fence))
}

func (m *mortal) SetBlame(ctx context.Context, op string, fence int64, blame int) error {
	return m.Queue.SetBlame(ctx, op, m.fence(fence), blame)
}

// process returns the options of the nth process on a store, whose clock is past
// the leases of those before it.
func process(n int, q store.Queue) worker.Options {
	return worker.Options{Queue: q, Worker: fmt.Sprint("process ", n), Lease: time.Hour, Isolation: time.Hour,
		Now: func() time.Time { return time.Now().Add(time.Duration(2*n) * time.Hour) }}
}

func TestOperationThatKillsItsProcessFailsAndItsNeighborsDoNot(t *testing.T) {
	t.Parallel()
	b := newBundle(t)
	innocent := []string{b.putFor("a", "one", ""), b.putFor("b", "two", ""), b.putFor("c", "three", "")}
	poison := b.putFor("b", "poison", "")
	for n := range 4 {
		q, died := &mortal{Queue: b.s}, make(chan struct{})
		stop := b.pool(process(n, q), controller(func(ctx context.Context, op core.Operation) error {
			if op.ID == poison {
				q.dead.Store(true)
				close(died)
			}
			return core.Wait(ctx, until(nil))
		}))
		receive(t, died, 1)
		stop()
	}
	b.pool(process(4, b.s), controller(func(context.Context, core.Operation) error { return nil }))
	if op := b.ended(poison); op.State != core.StateFailed || !strings.Contains(op.Error.Message, "in isolation") {
		t.Errorf("the operation that killed four processes ended as %s: %v", op.State, op.Error)
	}
	b.succeed(innocent...)
}

func TestOrderlyRestartsDoNotCountAgainstAnOperation(t *testing.T) {
	t.Parallel()
	b := newBundle(t)
	id := b.putFor("a", "long", "")
	for n := range 8 {
		q, begun := &mortal{Queue: b.s}, make(chan struct{})
		stop := b.pool(process(n, q), controller(func(ctx context.Context, _ core.Operation) error {
			close(begun)
			return until(nil)(ctx)
		}))
		receive(t, begun, 1)
		q.dead.Store(n < 2) // two crashes make it a suspect
		stop()
	}
	if op, err := b.s.Operation(t.Context(), id); err != nil || op.Crashes != 2 || op.Blame != 0 {
		t.Errorf("%d crashes and blame %d, want 2 and 0 (%v)", op.Crashes, op.Blame, err)
	}
}
