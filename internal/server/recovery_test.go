package server_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// crashingStore simulates a process crash at the nth write, either before the commit or between the commit and
// the return. All later calls fail.
type crashingStore struct {
	store.Store
	at     int64 // The first write is 1, and 0 disables the crash.
	after  bool
	writes atomic.Int64
	dead   atomic.Bool
}

var errDead = core.Errorf(core.CodeUnavailable, "the process is dead")

func (d *crashingStore) wrap(s store.Store) store.Store { d.Store = s; return d }

// write runs one write. Writes are counted only once at is set.
func (d *crashingStore) write(commit func() error) error {
	if d.dead.Load() {
		return errDead
	}
	at := atomic.LoadInt64(&d.at)
	if at == 0 || d.writes.Add(1) != at {
		return commit()
	}
	if d.after {
		if err := commit(); err != nil {
			return err
		}
	}
	d.dead.Store(true)
	return errDead
}

func (d *crashingStore) read(err error) error {
	if d.dead.Load() {
		return errDead
	}
	return err
}

func (d *crashingStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	r, o, err := d.Store.Get(ctx, id)
	return r, o, d.read(err)
}

func (d *crashingStore) Accept(ctx context.Context, w store.Write) (r core.Resource, err error) {
	err = d.write(func() error { r, err = d.Store.Accept(ctx, w); return err })
	return r, err
}

func (d *crashingStore) AcceptDelete(ctx context.Context, w store.Delete) (r core.Resource, err error) {
	err = d.write(func() error { r, err = d.Store.AcceptDelete(ctx, w); return err })
	return r, err
}

func (d *crashingStore) Lease(ctx context.Context, l store.Lease) (out []store.Leased, err error) {
	if d.dead.Load() {
		return nil, errDead
	}
	// An empty lease does not count as a write.
	if n, _, err := d.Store.Pending(ctx); err != nil || n == 0 {
		return nil, err
	}
	err = d.write(func() error { out, err = d.Store.Lease(ctx, l); return err })
	if err != nil {
		return nil, err
	}
	return out, nil
}

func (d *crashingStore) Renew(ctx context.Context, op string, fence int64, until time.Time) error {
	if d.dead.Load() {
		return errDead
	}
	return d.Store.Renew(ctx, op, fence, until)
}

func (d *crashingStore) Progress(ctx context.Context, op string, fence int64, s core.State) error {
	return d.write(func() error { return d.Store.Progress(ctx, op, fence, s) })
}

func (d *crashingStore) SaveOutputs(ctx context.Context, op string, fence int64, put []core.Output, drop []core.ID) error {
	return d.write(func() error { return d.Store.SaveOutputs(ctx, op, fence, put, drop) })
}

func (d *crashingStore) End(ctx context.Context, e store.Ending) error {
	return d.write(func() error { return d.Store.End(ctx, e) })
}

// A rejected update leaves the resource and its ETag unchanged and queues no operation.
func TestInvalidPutChangesNothing(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	a.succeed(a.want(a.send("PUT", provisioned("a"), withEnv(map[string]any{"size": "S", "password": "correct horse"})), 201))
	operations := func() string { return a.want(a.send("GET", version(statuses, ucp), nil), 200).raw }
	before, queued := a.want(a.send("GET", provisioned("a"), nil), 200), operations()
	id := core.MustParseID(group + "/providers/" + provisionedType + "/a")
	row, _, err := a.Store.Get(t.Context(), id)
	if err != nil {
		t.Fatal(err)
	}
	for _, bad := range []string{
		`{"properties":{"environment":"` + envID + `","size":7}}`, `{"properties":{"size":"S"}}`,
		`{"properties":{"environment":"` + envID + `","nothing":1}}`,
	} {
		a.want(a.send("PUT", provisioned("a"), bad), 400)
	}
	after := a.want(a.send("GET", provisioned("a"), nil), 200)
	if after.raw != before.raw || after.header.Get("ETag") != before.header.Get("ETag") {
		t.Errorf("the resource changed from %s to %s", before.raw, after.raw)
	}
	now, live, err := a.Store.Get(t.Context(), id)
	if err != nil || live != nil || cmp.Diff(row, now) != "" {
		t.Errorf("the row changed: %v, %v\n%s", err, live, cmp.Diff(row, now))
	}
	if n, _, err := a.Store.Pending(t.Context()); err != nil || n != 0 || operations() != queued {
		t.Errorf("got %d pending operations (error %v), want no new operation", n, err)
	}
}

// Outputs that a successful run no longer returns are deleted. After a failed run, both old and new outputs
// stay recorded and are deleted with the resource.
func TestRedeployPrunesOutputsOnlyAfterSuccess(t *testing.T) {
	t.Parallel()
	one, two, three := output("one"), output("two"), output("three")
	var revision atomic.Int64
	d := &driver{}
	d.execute = func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		var outputs []core.Output
		switch revision.Load() {
		case 1:
			outputs = []core.Output{one, two}
		case 2:
			outputs = []core.Output{one}
		case 3: // Create a third output and then fail.
			if err := run.Record(ctx, []core.Output{three}, nil); err != nil {
				return recipe.Result{}, err
			}
			return recipe.Result{}, core.Errorf(core.CodeRecipeDeployment, "no quota")
		}
		return recipe.Result{Definition: run.Definition, Outputs: outputs}, run.Record(ctx, outputs, nil)
	}
	a := start(t, Options{Recipes: engine(d)})
	deployed := func(v int64, end string) string {
		t.Helper()
		revision.Store(v)
		got := a.await(a.want(a.send("PUT", provisioned("a"), withEnv(map[string]any{"size": fmt.Sprint(v)})), 201))
		if got.body["status"] != end {
			t.Fatalf("version %d: unexpected final status: %s", v, got.raw)
		}
		var names []string
		list, _ := a.want(a.send("GET", provisioned("a"), nil), 200).prop("status", "outputResources").([]any)
		for _, o := range list {
			names = append(names, dig(o, "localID").(string))
		}
		return strings.Join(names, ",")
	}
	if got := deployed(1, "Succeeded"); got != "one,two" {
		t.Errorf("version 1: outputs = %s, want one,two", got)
	}
	if got := deployed(2, "Succeeded"); got != "one" || len(d.deleted) != 1 || !d.deleted[0].Equal(two.ID) {
		t.Errorf("version 2: outputs = %s, deleted = %v; want one retained and two deleted", got, d.deleted)
	}
	if got := deployed(1, "Succeeded"); got != "one,two" {
		t.Errorf("version 1 again: outputs = %s, want one,two", got)
	}
	if got := deployed(3, "Failed"); got != "one,two,three" || len(d.deleted) != 1 {
		t.Errorf("failed version 3: outputs = %s, deleted = %v; want all three retained", got, d.deleted)
	}
	a.succeed(a.want(a.send("DELETE", provisioned("a"), nil), 202))
	if gone := uniqueIDs(d.deleted); len(gone) != 3 || !gone[one.ID.Key()] || !gone[three.ID.Key()] {
		t.Errorf("deleted %v, want all three outputs", d.deleted)
	}
}

// A worker crashes during a recipe, and the worker that reruns the recipe still gets the secret.
func TestSecretSurvivesWorkerCrash(t *testing.T) {
	t.Parallel()
	running := make(chan struct{})
	first := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		if run.Context.Resource.Properties["password"] != "correct horse" {
			return recipe.Result{}, errors.New("the first run has no secret")
		}
		if err := run.Record(ctx, []core.Output{output("web")}, nil); err != nil {
			return recipe.Result{}, err
		}
		close(running)
		<-ctx.Done()
		return recipe.Result{}, ctx.Err()
	}}
	again := &driver{}
	crashing := &crashingStore{}
	a := start(t, Options{Wrap: crashing.wrap, Recipes: engine(first), Lease: time.Second})
	started := a.want(a.send("PUT", provisioned("a"), withEnv(map[string]any{"password": "correct horse"})), 201)
	<-running
	crashing.dead.Store(true) // The first worker can no longer renew or finish the operation.

	b := &api{startInstance(t, Options{ReplicaOf: a.Instance, Recipes: engine(again), Lease: time.Second}), t}
	link := started.header.Get("Azure-AsyncOperation")
	end := b.want(b.send("GET", link[strings.Index(link, "/planes"):], nil, "Prefer", "wait=30"), 200)
	if end.body["status"] != "Succeeded" || end.body["attempts"] != 2.0 {
		t.Fatalf("after the crash: got %s, want Succeeded after 2 attempts", end.raw)
	}
	if got := again.last(t).Context.Resource.Properties["password"]; got != "correct horse" {
		t.Error("the rerun does not have the secret")
	}
	secrets := b.want(b.send("POST", version(group+"/providers/"+provisionedType+"/a/listSecrets", testVersion), `{}`), 200)
	if secrets.body["password"] != "correct horse" {
		t.Errorf("secrets = %s, want the original password", secrets.raw)
	}
}

// A resource's parameters override the environment's, which override the recipe definition's.
func TestMostSpecificRecipeParameterWins(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{})
	a.Stop()
	types := a.Server.Types()
	b := &api{startInstance(t, Options{Dir: a.Dir, Recipes: recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers: map[string]recipe.Driver{"bicep": d}, Canonical: types.Canonical,
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) { return loadPack(ctx, id) },
	})}), t}
	loadPack = func(ctx context.Context, id core.ID) (core.Resource, error) {
		r, _, err := b.Store.Get(ctx, id)
		return r, err
	}
	const radius = "2025-08-01-preview"
	env := group + "/providers/Radius.Core/environments/next"
	b.want(b.send("PUT", version(group+"/providers/Radius.Core/recipePacks/pack", radius), props(map[string]any{"recipes": map[string]any{
		provisionedType: map[string]any{
			"kind": "bicep", "source": "test/made:1", "parameters": map[string]any{"a": "definition", "b": "definition", "c": "definition"},
		},
	}})), 200)
	b.want(b.send("PUT", version(env, radius), props(map[string]any{
		"recipePacks": []string{"pack"}, "providers": map[string]any{"kubernetes": map[string]any{"namespace": "default"}},
		"recipeParameters": map[string]any{provisionedType: map[string]any{"b": "environment", "c": "environment"}},
	})), 200)
	b.succeed(b.want(b.send("PUT", provisioned("a"),
		props(map[string]any{"environment": env, "recipe": map[string]any{"parameters": map[string]any{"c": "developer"}}})), 201))
	if diff := cmp.Diff(map[string]any{"a": "definition", "b": "environment", "c": "developer"}, d.last(t).Parameters); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// loadPack reads recipe packs for TestMostSpecificRecipeParameterWins.
var loadPack func(context.Context, core.ID) (core.Resource, error)
