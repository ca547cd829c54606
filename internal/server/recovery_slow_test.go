//go:build integration && slow

package server_test

import (
	"context"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/pgtest"
)

// The control plane crashes at every store write of a PUT and a DELETE, before and after the commit. After a
// restart the operation must either finish or not exist, and the resource must be writable.
func TestServerRecoversFromCrashAtEveryWrite(t *testing.T) {
	t.Parallel()
	kinds := []string{"PUT", "DELETE"}
	for _, kind := range kinds {
		for _, after := range []bool{false, true} {
			if pgtest.Selected() && !after && os.Getenv("RADIAL_FAULT") != "all" {
				continue // Nothing is committed, so both stores behave the same.
			}
			t.Run(fmt.Sprintf("%s with crash after commit=%v", kind, after), func(t *testing.T) {
				t.Parallel()
				for at := int64(1); ; at++ {
					var died bool
					if run := func(t *testing.T) { died = crashAndRecover(t, kind, at, after) }; pgtest.Selected() {
						run(t)
					} else {
						synctest.Test(t, run)
					}
					if !died {
						if at < 4 {
							t.Errorf("%s made %d writes, want at least 3", kind, at-1)
						}
						return
					}
				}
			})
		}
	}
}

// crashAndRecover runs one crash scenario and reports whether the request reached the crashing write.
func crashAndRecover(t *testing.T, kind string, at int64, after bool) bool {
	external := map[string]bool{} // These are the objects that the recipe has created.
	d := &driver{
		execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
			o := output("web")
			o.State = core.OutputPlanned
			if err := run.Record(ctx, []core.Output{o}, nil); err != nil {
				return recipe.Result{}, err
			}
			external["web"] = true
			o.State = core.OutputCreated
			return recipe.Result{Definition: run.Definition, Outputs: []core.Output{o}, Values: map[string]any{"host": "h"}}, nil
		},
		remove: func(_ context.Context, outputs []core.Output) error {
			delete(external, outputs[0].ID.Name())
			return nil
		},
	}
	crashing := &crashingStore{after: after}
	a := start(t, Options{Wrap: crashing.wrap, Recipes: engine(d), Lease: 500 * time.Millisecond, FakeClock: !pgtest.Selected(), Workers: 1})
	body := withEnv(map[string]any{"password": "correct horse"})
	if kind == "DELETE" {
		a.succeed(a.want(a.send("PUT", provisioned("a"), body), 201))
	}
	atomic.StoreInt64(&crashing.at, at)
	got, err := a.try(kind, provisioned("a"), body)
	if err != nil {
		t.Fatal(err)
	}
	if link := got.header.Get("Azure-AsyncOperation"); link != "" {
		// Wait until the operation finishes or the store crashes.
		for !crashing.dead.Load() {
			got, err := a.try("GET", link, nil, "Prefer", "wait=1")
			if err == nil && got.status == 200 && core.State(got.body["status"].(string)).Terminal() {
				break
			}
		}
	}
	a.Stop() // A client sees the last write before the crash that follows it.
	died := crashing.dead.Load()
	b := &api{startInstance(t, Options{Dir: a.Dir, Recipes: engine(d), Lease: 500 * time.Millisecond, FakeClock: !pgtest.Selected()}), t}
	where := fmt.Sprintf("%s killed at write %d (after %v)", kind, at, after)
	// Every accepted operation must finish.
	for _, op := range b.want(b.send("GET", version(statuses+"?live=true", ucp), nil), 200).body["value"].([]any) {
		id, _ := dig(op, "name").(string)
		end := b.want(b.send("GET", version(statuses+"/"+id, ucp), nil, "Prefer", "wait=20"), 200)
		if end.body["status"] != "Succeeded" {
			t.Errorf("%s: operation = %s, want Succeeded", where, end.raw)
		}
	}
	switch now := b.send("GET", provisioned("a"), nil); {
	case now.status == 200 && now.prop("provisioningState") != "Succeeded":
		t.Errorf("%s: resource = %s, want Succeeded", where, now.raw)
	case now.status == 404 && len(external) > 0:
		t.Errorf("%s: %v leaked", where, external)
	case now.status != 200 && now.status != 404:
		t.Errorf("%s: got status %d, want 200 or 404", where, now.status)
	}
	b.succeed(b.want(b.send("PUT", provisioned("a"), body), 201))
	b.succeed(b.want(b.send("DELETE", provisioned("a"), nil), 202))
	b.want(b.send("GET", provisioned("a"), nil), 404)
	if len(external) > 0 {
		t.Errorf("%s: %v leaked after the final deletion", where, external)
	}
	b.Stop()
	return died
}
