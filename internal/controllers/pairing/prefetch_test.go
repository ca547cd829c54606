package pairing_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// fleet is a controller with one worker, which is the test. Each of its objects reads the environment of its name.
type fleet struct {
	*fixture
	waker *pairing.Waker
	queue chan pairing.Object
}

func startFleet(t *testing.T) *fleet {
	f := &fleet{fixture: setup(t), queue: make(chan pairing.Object, 1000)}
	f.waker = pairing.NewWaker(f.client, slog.New(slog.DiscardHandler))
	f.waker.Handle("Recipe", func(o pairing.Object) { f.queue <- o })
	stopped := make(chan error)
	go func() { stopped <- f.waker.Start(t.Context()) }()
	t.Cleanup(func() { <-stopped })
	wait.Receive(t, "the change stream", f.waker.FirstConnected())
	return f
}

func object(name string) pairing.Object {
	return pairing.Object{Kind: "Recipe", Namespace: "demo", Name: name}
}

func environmentOf(o pairing.Object) core.ID {
	return core.MustParseID(servertest.EnvironmentID(o.Name))
}

// reconcile reconciles an object, and reports whether run was called.
func (f *fleet) reconcile(o pairing.Object, run func(context.Context)) (result reconcile.Result, ran bool) {
	plan := func() []arm.BatchRead {
		f.waker.Track(o, false, environmentOf(o))
		return []arm.BatchRead{client.GetRead(core.Namespace{Name: o.Namespace}, environmentOf(o), servertest.APIVersion)}
	}
	result, _ = f.waker.Reconcile(f.t.Context(), o, plan, func(ctx context.Context) (reconcile.Result, error) {
		run(ctx)
		ran = true
		return reconcile.Result{}, nil
	})
	return result, ran
}

// exists reconciles an object, and reports whether it has found its environment.
func (f *fleet) exists(o pairing.Object) (exists, ran bool) {
	_, ran = f.reconcile(o, func(ctx context.Context) {
		_, _, err := f.client.Get(ctx, environmentOf(o), servertest.APIVersion)
		if exists = err == nil; !exists && !core.IsCode(err, core.CodeNotFound) {
			f.t.Errorf("%s: %v", o.Name, err)
		}
	})
	return exists, ran
}

// add queues n objects, of which the first is named default.
func (f *fleet) add(n int) {
	f.queue <- object("default")
	for i := range n - 1 {
		f.queue <- object(fmt.Sprint("missing-", i))
	}
}

// work reconciles the queue until n objects have read their environments.
func (f *fleet) work(n int) {
	f.t.Helper()
	for done := map[pairing.Object]bool{}; len(done) < n; {
		o := wait.Receive(f.t, "a queued object", f.queue)
		if exists, ran := f.exists(o); ran {
			if done[o] = true; exists != (o.Name == "default") {
				f.t.Errorf("environment %s exists: %t", o.Name, exists)
			}
		}
	}
}

// park reconciles an object for the first time, and waits until it is requeued with its responses.
func (f *fleet) park(o pairing.Object) {
	f.t.Helper()
	if _, ran := f.exists(o); ran {
		f.t.Fatalf("%s did not wait for a batch", o.Name)
	}
	wait.Receive(f.t, "the batch", f.queue)
}

func TestStartsAndResetsReadInBatches(t *testing.T) {
	f := startFleet(t)
	const objects = 250
	for _, cause := range []func(){func() { f.add(objects) }, func() { f.plane.Stop(); f.plane.Start() }} {
		batches, reads := f.plane.Requests("POST", arm.BatchPath), f.plane.Requests("GET", "/environments/")
		cause()
		f.work(objects)
		batches, reads = f.plane.Requests("POST", arm.BatchPath)-batches, f.plane.Requests("GET", "/environments/")-reads
		if batches > objects/20 || reads > 0 {
			t.Errorf("%d objects sent %d batches and %d single reads, want at most one request for 20", objects, batches, reads)
		}
		f.add(objects) // These reconciles end the confirmations, so the reset requeues every object.
		f.work(objects)
	}
}

func TestResetRequeuesOnlyTheObjectsWhoseResponsesHaveChanged(t *testing.T) {
	f := startFleet(t)
	const objects = 50
	f.add(objects)
	f.work(objects)

	// The objects are compared in the order of their names.
	last := object("the-last")
	f.park(last)
	f.exists(last)
	f.plane.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { return r.URL.Path == "/watch/changes" })
	f.plane.Stop()
	f.plane.Start()
	f.plane.Environment(last.Name)
	f.plane.Intercept(nil)

	if o := wait.Receive(t, "the changed object", f.queue); o != last {
		t.Fatalf("%s was requeued although nothing has changed for it", o.Name)
	}
	if exists, _ := f.exists(last); !exists {
		t.Error("the reconcile did not see the change")
	}

	f.plane.Environment("missing-1")
	if o := wait.Receive(t, "a later change", f.queue); o.Name != "missing-1" {
		t.Errorf("%s was requeued, want the object whose environment has changed", o.Name)
	}
}

func TestObjectsReadByThemselvesIfTheServerHasNoBatches(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusServiceUnavailable, http.StatusOK} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			f := startFleet(t)
			f.plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				if r.URL.Path == arm.BatchPath {
					w.WriteHeader(status)
				}
				return r.URL.Path == arm.BatchPath
			})
			f.add(120)
			f.work(120)
		})
	}
}

func TestResponsesAreDiscardedWhenTheyMayBeStale(t *testing.T) {
	for name, create := range map[string]func(*fleet){
		"a change": func(f *fleet) { f.plane.Environment("late") },
		"a change while the stream is down": func(f *fleet) {
			f.plane.Intercept(func(_ http.ResponseWriter, r *http.Request) bool { return r.URL.Path == "/watch/changes" })
			f.plane.Stop()
			f.plane.Start()
			f.plane.Environment("late")
			f.plane.Intercept(nil)
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := startFleet(t)
			f.park(object("late"))
			create(f)
			for exists, ran := false, false; !ran; {
				if exists, ran = f.exists(wait.Receive(t, "the change", f.queue)); ran && !exists {
					t.Error("the reconcile got the response from before the change")
				}
			}
		})
	}
}

func TestAReconcileWithResponsesWritesNothingAndIsRepeated(t *testing.T) {
	f := startFleet(t)
	cluster, secret := pairing.Guard(nil), &corev1.Secret{} // A write that passed the guard would panic.
	unavailable := func(err error) bool { return core.IsCode(err, core.CodeUnavailable) }
	for name, refused := range map[string]func(context.Context) bool{
		"put": func(ctx context.Context) bool {
			_, err := f.client.Put(ctx, f.desired.ID, f.desired.APIVersion, f.desired.Body)
			return unavailable(err)
		},
		"delete": func(ctx context.Context) bool {
			_, err := f.client.Delete(ctx, environmentOf(object("delete")), servertest.APIVersion, "")
			return unavailable(err)
		},
		"another-read": func(ctx context.Context) bool {
			_, _, err := f.client.Get(ctx, f.desired.ID, f.desired.APIVersion)
			return unavailable(err)
		},
		"cluster": func(ctx context.Context) bool {
			return !slices.ContainsFunc([]error{
				cluster.Create(ctx, secret), cluster.Update(ctx, secret), cluster.Patch(ctx, secret, nil), cluster.Apply(ctx, nil),
				cluster.Delete(ctx, secret), cluster.DeleteAllOf(ctx, secret),
			}, func(err error) bool { return !apierrors.IsConflict(err) })
		},
	} {
		o, writes := object(name), f.plane.Writes()
		f.park(o)
		result, ran := f.reconcile(o, func(ctx context.Context) {
			if !refused(ctx) {
				t.Errorf("%s was not refused", name)
			}
		})
		if !ran || result.RequeueAfter == 0 || f.plane.Writes() != writes {
			t.Errorf("%s: ran %t, with result %+v and %d writes, want a requeue and no write", name, ran, result, f.plane.Writes()-writes)
		}
		var responses *client.Prefetched
		if _, ran := f.reconcile(o, func(ctx context.Context) { responses = client.PrefetchedFrom(ctx) }); !ran || responses != nil {
			t.Errorf("%s: the next reconcile does not send its own requests", name)
		}
	}
}
