package worker_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
	"github.com/radial-project/radial/internal/store/sqlite"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// fixture contains the store and other dependencies of one test's workers.
type fixture struct {
	t    *testing.T
	s    store.Store
	feed *changefeed.Broker
	log  *syncBuffer
}

// syncBuffer is a log buffer that is safe for concurrent use.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *syncBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *syncBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

var testGroup = core.GroupID("g")

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{t: t, feed: changefeed.New(), log: &syncBuffer{}}
	var err error
	if f.s, err = sqlite.Open(t.Context(), filepath.Join(t.TempDir(), "s.db"), sqlite.Options{Listener: f.feed.Publish}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.s.Close() })
	for _, scope := range []core.ID{{Plane: testGroup.Plane}, testGroup} {
		_, err := f.s.Accept(t.Context(), store.Write{Resource: core.Resource{ID: scope, Properties: []byte("{}")}, Now: time.Now()})
		if err != nil {
			t.Fatal(err)
		}
	}
	return f
}

// put accepts the operation of a resource and returns its id.
func (f *fixture) put(resourceType, name string, deadline time.Duration) string {
	f.t.Helper()
	id := testGroup.Resource(resourceType, name)
	op := &core.Operation{
		ID: uuid.NewString(), ResourceID: id, Verb: core.VerbPut, State: core.StateAccepted, Group: testGroup.Key(),
		Created: time.Now(), Deadline: time.Now().Add(deadline),
	}
	_, err := f.s.Accept(f.t.Context(), store.Write{
		Resource: core.Resource{ID: id, Properties: []byte("{}"), State: core.StateAccepted}, Operation: op, Now: time.Now(),
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return op.ID
}

// await waits for an operation to finish and returns it.
func (f *fixture) await(id string) core.Operation {
	f.t.Helper()
	ctx := wait.Context(f.t)
	for { // A reset of the feed, as after a restart of the database, also ends the wait.
		ended, stop := f.feed.Operation(id)
		defer stop()
		op, err := f.s.Operation(ctx, id)
		if err == nil && op.State.Terminal() {
			return op
		}
		if err != nil && !core.IsCode(err, core.CodeUnavailable) {
			f.t.Fatal(err)
		}
		select {
		case <-ended:
		case <-ctx.Done():
			f.t.Fatalf("operation %s did not finish: %v", id, ctx.Err())
		}
	}
}

// startPool runs workers until the returned function is called or the test ends.
func (f *fixture) startPool(o worker.Options, fallback worker.Controller) (stop func()) {
	if o.Queue == nil {
		o.Queue = f.s
	}
	if o.Controllers == nil {
		o.Controllers = fallback
	}
	if o.Worker == "" {
		o.Worker = "w"
	}
	o.Work = f.feed.Work()
	o.Log = slog.New(slog.NewTextHandler(f.log, nil))
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { worker.New(o).Run(ctx); close(done) }()
	stop = func() { cancel(); <-done }
	f.t.Cleanup(stop)
	return stop
}

func TestRegistryFindsControllerByKindAndType(t *testing.T) {
	t.Parallel()
	named := func(name string) worker.Controller {
		return worker.ControllerFunc(func(context.Context, *worker.Job) (worker.Outcome, error) {
			return worker.Outcome{}, core.Errorf(core.CodeInternal, "%s", name)
		})
	}
	var r worker.Registry
	r.Register(worker.AnyType, named("default"), core.KindWrite, core.KindDelete)
	r.Register("Test.Things/special", named("special write"), core.KindWrite)
	r.Register(worker.AnyType, named("repair"), core.KindRepair)
	for _, c := range []struct {
		resourceType string
		kind         core.OperationKind
		want         string
	}{
		{"test.things/SPECIAL", core.KindWrite, "special write"},
		{"Test.Things/special", core.KindDelete, "default"},
		{"Test.Things/special", core.KindRepair, "repair"},
		{"Test.Things/other", core.KindWrite, "default"},
		{"Test.Things/other", "Later", `cannot run an operation of the kind "Later"`},
	} {
		job := &worker.Job{}
		job.Operation = core.Operation{ResourceID: core.GroupID("g").Resource(c.resourceType, "one"), Verb: core.VerbPut, Kind: c.kind}
		if _, err := r.Run(t.Context(), job); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("the controller of %s %s is %v, want %s", c.kind, c.resourceType, err, c.want)
		}
	}
}

func TestControllerResultDeterminesFinalState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		f.startPool(worker.Options{}, worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
			switch job.Operation.ResourceID.Name() {
			case "good":
				return worker.Outcome{}, nil
			case "error":
				return worker.Outcome{}, core.Errorf(core.CodeRecipeDeployment, "no quota").WithTarget("db")
			case "partial":
				r := job.Resource
				r.Status = []byte(`{"recipeStatus":"executionError"}`)
				return worker.Outcome{Resource: &r, Failure: core.Errorf(core.CodeRecipeDeployment, "half way")}, nil
			case "panic":
				panic("needle-in-a-panic")
			case "slow":
				<-ctx.Done()
				return worker.Outcome{}, ctx.Err()
			}
			return worker.Outcome{}, errors.New("unexpected")
		}))
		for _, c := range []struct {
			name     string
			deadline time.Duration
			state    core.State
			code     core.Code
			message  string
		}{
			{"good", time.Hour, core.StateSucceeded, "", ""},
			{"error", time.Hour, core.StateFailed, core.CodeRecipeDeployment, "no quota"},
			{"partial", time.Hour, core.StateFailed, core.CodeRecipeDeployment, "half way"},
			{"panic", time.Hour, core.StateFailed, core.CodeInternal, "a bug in Radial"},
			{"slow", time.Minute, core.StateCanceled, core.CodeCanceled, "deadline"},
			{"late", -time.Second, core.StateCanceled, core.CodeCanceled, "deadline"},
		} {
			op := f.await(f.put("Test.Things/t", c.name, c.deadline))
			r, live, err := f.s.Get(t.Context(), op.ResourceID)
			if err != nil || live != nil {
				t.Fatalf("%s: Get returned error %v and active operation %v, want neither", c.name, err, live)
			}
			if op.State != c.state || r.State != c.state {
				t.Errorf("%s: operation %s, resource %s, want %s", c.name, op.State, r.State, c.state)
			}
			if c.code == "" {
				continue
			}
			if op.Error == nil || op.Error.Code != c.code || !strings.Contains(op.Error.Message, c.message) ||
				strings.Contains(op.Error.Message, "needle") {
				t.Errorf("%s: error = %+v, want %s containing %q and no panic value", c.name, op.Error, c.code, c.message)
			}
			if c.name == "partial" && !strings.Contains(string(r.Status), "executionError") {
				t.Errorf("status after a failed run = %s, want executionError", r.Status)
			}
		}
		if log := f.log.String(); strings.Contains(log, "needle") || !strings.Contains(log, "pool_test.go") {
			t.Errorf("the log must contain the panic's stack and not its value:\n%s", log)
		}
	})
}

func TestPoolRespectsConcurrencyLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		var now, peak atomic.Int64
		const count = 60
		queued := make(chan struct{})
		f.startPool(worker.Options{Concurrency: 3}, worker.ControllerFunc(func(ctx context.Context, _ *worker.Job) (worker.Outcome, error) {
			n := now.Add(1)
			for {
				p := peak.Load()
				if n <= p || peak.CompareAndSwap(p, n) {
					break
				}
			}
			select {
			case <-queued:
			case <-ctx.Done():
			}
			now.Add(-1)
			return worker.Outcome{}, nil
		}))
		var ids []string
		for i := range count {
			ids = append(ids, f.put("Test.Things/t", fmt.Sprint(i), time.Hour))
		}
		synctest.Wait()
		if n := now.Load(); n < 2 || n > 3 {
			t.Errorf("%d operations run, want 2 or 3", n)
		}
		close(queued)
		for _, id := range ids {
			if op := f.await(id); op.State != core.StateSucceeded {
				t.Errorf("state = %s, want Succeeded", op.State)
			}
		}
		if p := peak.Load(); p > 3 {
			t.Errorf("peak concurrency = %d, want at most 3", p)
		}
	})
}

func TestShutdownRequeuesRunningOperations(t *testing.T) {
	t.Parallel()
	for name, fails := range map[string]bool{"that stop": false, "that it makes fail": true} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			running := make(chan struct{})
			stop := f.startPool(worker.Options{Worker: "first", Lease: time.Hour},
				worker.ControllerFunc(func(ctx context.Context, _ *worker.Job) (worker.Outcome, error) {
					close(running)
					if <-ctx.Done(); fails {
						return worker.Outcome{Failure: core.AsError(ctx.Err())}, nil
					}
					return worker.Outcome{}, ctx.Err()
				}))
			id := f.put("Test.Things/t", "a", time.Hour)
			<-running
			stop()
			if op, err := f.s.Operation(t.Context(), id); err != nil || op.State.Terminal() {
				t.Fatalf("after the shutdown the operation is %s (%v), want it unfinished", op.State, err)
			}
			// The operation was requeued, so the next worker does not wait for the one-hour lease.
			f.startPool(worker.Options{Worker: "second"}, worker.ControllerFunc(func(_ context.Context, job *worker.Job) (worker.Outcome, error) {
				if job.Operation.Worker != "second" || job.Operation.Fence != 2 {
					t.Errorf("leased by %s with fence %d, want second and 2", job.Operation.Worker, job.Operation.Fence)
				}
				return worker.Outcome{}, nil
			}))
			if op := f.await(id); op.State != core.StateSucceeded {
				t.Errorf("state = %s, want Succeeded", op.State)
			}
		})
	}
}

// faultyQueue fails renewals unless allowRenew is set, and fails the first endFailures calls of End.
type faultyQueue struct {
	store.Queue
	allowRenew  atomic.Bool
	endFailures atomic.Int64
}

func (c *faultyQueue) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	if c.allowRenew.Load() {
		return c.Queue.Renew(ctx, op, fence, until)
	}
	return core.Errorf(core.CodeUnavailable, "the store cannot be reached")
}

func (c *faultyQueue) End(ctx context.Context, e store.Ending) error {
	if c.endFailures.Add(-1) >= 0 {
		return core.Errorf(core.CodeUnavailable, "the store cannot be reached")
	}
	return c.Queue.End(ctx, e)
}

func TestExpiredLeaseIsTakenOverAndFenced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		const lease = worker.DefaultLease
		started, canceled, late := make(chan time.Time, 1), make(chan time.Time, 1), make(chan error, 1)
		release := make(chan struct{})
		f.startPool(worker.Options{Queue: &faultyQueue{Queue: f.s}, Worker: "disconnected", Lease: lease, Concurrency: 1},
			worker.ControllerFunc(func(ctx context.Context, job *worker.Job) (worker.Outcome, error) {
				started <- time.Now()
				<-ctx.Done()
				canceled <- time.Now()
				<-release // Ignore the cancellation, as an external call may.
				late <- job.SaveOutputs(context.WithoutCancel(ctx), []core.Output{{ID: core.KubernetesID("local", "n", "", "Secret", "late")}}, nil)
				return worker.Outcome{}, nil
			}))
		id := f.put("Test.Things/t", "a", time.Hour)
		start := <-started
		if held := (<-canceled).Sub(start); held != lease*4/5 {
			t.Errorf("with a lease of %s the context was canceled after %s, want four fifths of it", lease, held)
		}
		taken := make(chan int64, 1)
		f.startPool(worker.Options{Worker: "healthy", Lease: lease},
			worker.ControllerFunc(func(_ context.Context, job *worker.Job) (worker.Outcome, error) {
				taken <- job.Operation.Fence
				close(release)
				if err := <-late; !core.IsCode(err, core.CodeFenced) {
					t.Errorf("SaveOutputs with a lost lease = %v, want OperationFenced", err)
				}
				return worker.Outcome{}, nil
			}))
		if fence := wait.Receive(t, "the takeover", taken); fence != 2 {
			t.Errorf("fence after the takeover = %d, want 2", fence)
		}
		op := f.await(id)
		if op.State != core.StateSucceeded || op.Worker != "healthy" || op.Attempts != 2 {
			t.Errorf("finished as %s by %s after %d attempts, want Succeeded by healthy after 2", op.State, op.Worker, op.Attempts)
		}
	})
}

func TestLongOperationRenewsLeaseAndRetriesCommit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		const lease = worker.DefaultLease
		q := &faultyQueue{Queue: f.s}
		q.allowRenew.Store(true)
		q.endFailures.Store(3)
		f.startPool(worker.Options{Queue: q, Lease: lease},
			worker.ControllerFunc(func(ctx context.Context, _ *worker.Job) (worker.Outcome, error) {
				select {
				case <-ctx.Done():
					return worker.Outcome{}, ctx.Err()
				case <-time.After(3 * lease):
					return worker.Outcome{}, nil
				}
			}))
		op := f.await(f.put("Test.Things/t", "long", time.Hour))
		if op.State != core.StateSucceeded || op.Attempts != 1 {
			t.Errorf("finished as %s after %d attempts (%+v), want Succeeded after 1", op.State, op.Attempts, op.Error)
		}
	})
}

// An operation that kills its process on every attempt eventually fails.
func TestOperationFailsAfterTooManyAttempts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id := f.put("Test.Things/t", "poison", time.Hour)
	for i := range 2 { // Two workers die with the lease.
		past := time.Now().Add(-time.Minute)
		leased, err := f.s.Lease(t.Context(), store.Lease{Worker: fmt.Sprint("dead ", i), Max: 1, Now: time.Now(), Until: past})
		if err != nil || len(leased) != 1 {
			t.Fatalf("Lease returned error %v and %d operations, want one operation", err, len(leased))
		}
	}
	ran := false
	f.startPool(worker.Options{Attempts: 2}, worker.ControllerFunc(func(context.Context, *worker.Job) (worker.Outcome, error) {
		ran = true
		return worker.Outcome{}, nil
	}))
	op := f.await(id)
	if ran || op.State != core.StateFailed || !strings.Contains(op.Error.Message, "2 times") {
		t.Errorf("ran = %v, state = %s (%+v); want Failed without running", ran, op.State, op.Error)
	}
}
