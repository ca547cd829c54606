package server_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

const registered = "/planes/radius/local/providers/System.Resources/resourceProviders/Test.Things"

// evolvingManifest returns a manifest with one inert type whose version 2025-01-01-preview has the given
// schema.
func evolvingManifest(schema string) string {
	return `{"namespace":"Evolve.Things","types":{"one":{"capabilities":["ManualResourceProvisioning"],
		"apiVersions":{"2025-01-01-preview":{"schema":` + schema + `},"2026-01-01":{}}}}}`
}

const evolvingProvider = "/planes/radius/local/providers/System.Resources/resourceProviders/Evolve.Things"

func TestSchemaChangeMustMatchStoredResources(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	register := func(schema, query string) response {
		return a.send("PUT", version(evolvingProvider+"/manifest"+query, ucp), evolvingManifest(schema))
	}
	const first = `{"type":"object","properties":{"size":{"type":"string"},
		"password":{"type":"string","x-radius-sensitive":true},"open":{"type":"string"}}}`
	a.want(register(first, ""), 200)
	one := func(name string) string { return version(group+"/providers/Evolve.Things/one/"+name, testVersion) }
	for i := range 12 {
		a.succeed(a.want(a.send("PUT", one(fmt.Sprintf("r%02d", i)),
			props(map[string]any{"size": "huge", "password": "needle-stored", "open": "x"})), 201))
	}
	a.succeed(a.want(a.send("PUT", version(group+"/providers/Evolve.Things/one/other", "2026-01-01"), props(map[string]any{})), 201))

	for name, c := range map[string]struct {
		schema   string
		fits     bool
		wantText string
	}{
		"new optional property": {
			`{"type":"object","properties":{"size":{"type":"string"},"password":{"type":"string","x-radius-sensitive":true},
				"open":{"type":"string"},"more":{"type":"string"}}}`, true, ""},
		"new required property with a default": {
			`{"type":"object","required":["more"],"properties":{"size":{"type":"string"},
				"password":{"type":"string","x-radius-sensitive":true},"open":{"type":"string"},
				"more":{"type":"string","default":"m"}}}`, true, ""},
		"new required property without a default": {
			`{"type":"object","required":["more"],"properties":{"size":{"type":"string"},
				"password":{"type":"string","x-radius-sensitive":true},"open":{"type":"string"},
				"more":{"type":"string"}}}`, false, "more"},
		"a narrower enum": {
			`{"type":"object","properties":{"size":{"type":"string","enum":["S"]},
				"password":{"type":"string","x-radius-sensitive":true},"open":{"type":"string"}}}`, false, "size"},
		"removed property": {
			`{"type":"object","properties":{"size":{"type":"string"},
				"password":{"type":"string","x-radius-sensitive":true}}}`, false, "open"},
		"new constraint on a sealed value": {
			`{"type":"object","properties":{"size":{"type":"string"},
				"password":{"type":"string","x-radius-sensitive":true,"minLength":99},"open":{"type":"string"}}}`, false, "password"},
		"no longer sensitive": {
			`{"type":"object","properties":{"size":{"type":"string"},"password":{"type":"string"},
				"open":{"type":"string"}}}`, false, "password"},
		"now sensitive": {
			`{"type":"object","properties":{"size":{"type":"string"},"password":{"type":"string","x-radius-sensitive":true},
				"open":{"type":"string","x-radius-sensitive":true}}}`, false, "open"},
	} {
		got := register(c.schema, "")
		if c.fits {
			a.want(got, 200)
			a.want(register(first, ""), 200)
			continue
		}
		if got.status != 409 || got.code() != "Conflict" {
			t.Errorf("%s: got %d %s, want 409 Conflict", name, got.status, got.raw)
			continue
		}
		info := dig(got.body["error"].(map[string]any)["additionalInfo"].([]any)[0], "info")
		ids, _ := dig(info, "ids").([]any)
		if dig(info, "count") != 12.0 || len(ids) != 10 || ids[0] != group+"/providers/Evolve.Things/one/r00" {
			t.Errorf("%s: got dependents %v, want the first 10 of 12", name, info)
		}
		if !strings.Contains(got.raw, c.wantText) || !strings.Contains(got.raw, "force=true") || strings.Contains(got.raw, "needle") ||
			strings.Contains(got.raw, "huge") {
			t.Errorf("%s: got %s, want the property name and force=true but no values", name, got.raw)
		}
		now := a.want(a.send("GET", version(evolvingProvider+"/manifest", ucp), nil), 200)
		if !strings.Contains(now.raw, `"open"`) || strings.Contains(now.raw, "enum") {
			t.Errorf("%s: a rejected registration changed the manifest: %s", name, now.raw)
		}
	}
	// The route for a single API version runs the same check, and force=true skips it.
	narrow := `{"properties":{"schema":{"type":"object",
		"properties":{"size":{"type":"string","enum":["S"]},"password":{"type":"string","x-radius-sensitive":true},
		"open":{"type":"string"}}}}}`
	path := evolvingProvider + "/resourceTypes/one/apiVersions/" + testVersion
	a.want(a.send("PUT", version(path, ucp), narrow), 409)
	a.want(a.send("PUT", version(path+"?force=true", ucp), narrow), 200)
	if got := a.want(a.send("PATCH", one("r00"), props(map[string]any{"open": "y"})), 400); !strings.Contains(got.message(), "size") {
		t.Errorf("PATCH after a forced registration: got %s, want the stored size rejected", got.raw)
	}
	a.want(a.send("GET", one("r00"), nil), 200)
}

// listedDependents returns the dependents that an error response lists.
func listedDependents(t *testing.T, got response) (ids []string, count int) {
	t.Helper()
	infos, _ := dig(got.body, "error", "additionalInfo").([]any)
	if len(infos) == 0 {
		t.Fatalf("the error lists no dependents: %s", got.raw)
	}
	for _, id := range dig(infos[0], "info", "ids").([]any) {
		ids = append(ids, id.(string))
	}
	return ids, int(dig(infos[0], "info", "count").(float64))
}

// Nothing can be deleted while it is in use, and deleting an unused type does not affect other types.
func TestDeleteInUseFailsAndListsDependents(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	const (
		app     = group + "/providers/Applications.Core/applications/shop"
		pack    = group + "/providers/Radius.Core/recipePacks/pack"
		nextEnv = group + "/providers/Radius.Core/environments/next"
		radius  = "2025-08-01-preview"
	)
	a.want(a.send("PUT", version(app, ucp), withEnv(map[string]any{})), 200)
	for i := range 12 {
		a.succeed(a.want(a.send("PUT", inert(fmt.Sprintf("m%02d", i)), withEnv(map[string]any{"application": app})), 201))
	}
	a.want(a.send("PUT", version(pack, radius), props(map[string]any{"recipes": map[string]any{}})), 200)
	a.want(a.send("PUT", version(nextEnv, radius),
		props(map[string]any{
			"recipePacks": []string{pack}, "providers": map[string]any{"kubernetes": map[string]any{"namespace": "default"}},
		})), 200)

	before := a.want(a.send("GET", version(group+"/providers/"+inertType, testVersion), nil), 200).raw
	for name, c := range map[string]struct {
		path  string
		users int
		first string
	}{
		"a type":              {version(registered+"/resourceTypes/inert", ucp), 12, "inert/m00"},
		"an API version":      {version(registered+"/resourceTypes/inert/apiVersions/"+testVersion, ucp), 12, "inert/m00"},
		"a resource provider": {version(registered, ucp), 12, "inert/m00"},
		"a group":             {version(group, ucp), 16, "Applications.Core"},
		"an environment":      {version(envID, ucp), 13, "Applications.Core/applications/shop"},
		"an application":      {version(app, ucp), 12, "inert/m00"},
		"a recipe pack":       {version(pack, radius), 1, "environments/next"},
	} {
		got := a.send("DELETE", c.path, nil)
		if got.status != 409 || got.code() != "Conflict" {
			t.Errorf("%s: got %d %s, want 409 Conflict", name, got.status, got.raw)
			continue
		}
		ids, count := listedDependents(t, got)
		if count != c.users || len(ids) != min(count, 10) || !strings.Contains(ids[0], c.first) || !strings.Contains(got.message(), ids[0]) {
			t.Errorf("%s: unexpected dependents (%d of %d listed): %s", name, len(ids), count, got.raw)
		}
	}
	if after := a.want(a.send("GET", version(group+"/providers/"+inertType, testVersion), nil), 200).raw; after != before {
		t.Errorf("rejected deletions changed %s to %s", before, after)
	}

	// An unused type can be deleted.
	a.want(a.send("DELETE", version(registered+"/resourceTypes/made", ucp), nil), 200)
	if after := a.want(a.send("GET", version(group+"/providers/"+inertType, testVersion), nil), 200).raw; after != before {
		t.Errorf("the list of another type changed from %s to %s", before, after)
	}
	a.want(a.send("GET", version(group+"/resources", ucp), nil), 200)
	// The pack can be deleted once nothing references it.
	a.want(a.send("PUT", version(nextEnv, radius),
		props(map[string]any{"providers": map[string]any{"kubernetes": map[string]any{"namespace": "default"}}})), 200)
	a.want(a.send("DELETE", version(pack, radius), nil), 200)
}

// Each dependent is deleted by its own operation, and a single worker is enough.
func TestCascadeDeletesDependentsFirst(t *testing.T) {
	t.Parallel()
	const (
		app   = group + "/providers/Applications.Core/applications/shop"
		other = "/planes/radius/local/resourceGroups/other"
	)
	for name, c := range map[string]struct {
		path     string
		deleted  []string
		retained []string
	}{
		"a type": {version(registered+"/resourceTypes/made?cascade=true", ucp),
			[]string{provisioned("a"), provisioned("b"), version(registered+"/resourceTypes/made", ucp)}, []string{inert("i"), version(app, ucp)}},
		"an API version": {version(registered+"/resourceTypes/made/apiVersions/"+testVersion+"?cascade=true", ucp),
			[]string{provisioned("a"), provisioned("b"), version(registered+"/resourceTypes/made/apiVersions/"+testVersion, ucp)},
			[]string{inert("i"), version(registered+"/resourceTypes/made", ucp)}},
		"a resource provider": {version(registered+"?cascade=true", ucp),
			[]string{provisioned("a"), inert("i"), version(registered, ucp)},
			[]string{version(app, ucp), version(other+"/providers/Applications.Core/applications/far", ucp)}},
		"a group": {version(group+"?cascade=true", ucp),
			[]string{provisioned("a"), provisioned("b"), inert("i"), version(app, ucp), version(envID, ucp), version(group, ucp)},
			[]string{version(other, ucp)}},
		"an environment": {version(envID+"?cascade=true", ucp),
			[]string{
				provisioned("a"), version(app, ucp), version(envID, ucp), version(other+"/providers/Applications.Core/applications/far", ucp),
			}, []string{version(group, ucp)}},
		"an application": {version(app+"?cascade=true", ucp), []string{provisioned("a"), version(app, ucp)},
			[]string{provisioned("b"), version(envID, ucp)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
				o := output(run.Owner.Name())
				return recipe.Result{Definition: run.Definition, Outputs: []core.Output{o}}, run.Record(ctx, []core.Output{o}, nil)
			}}
			a := start(t, Options{Recipes: engine(d), Workers: 1})
			a.want(a.send("PUT", version(other, ucp), `{}`), 200)
			a.want(a.send("PUT", version(app, ucp), withEnv(map[string]any{})), 200)
			if name != "a group" { // A dependent in another group would block the group's deletion.
				a.want(a.send("PUT", version(other+"/providers/Applications.Core/applications/far", ucp), withEnv(map[string]any{})), 200)
			}
			a.succeed(a.want(a.send("PUT", provisioned("a"), withEnv(map[string]any{"application": app})), 201))
			a.succeed(a.want(a.send("PUT", provisioned("b"), withEnv(map[string]any{})), 201))
			a.succeed(a.want(a.send("PUT", inert("i"), props(map[string]any{})), 201))

			a.succeed(a.want(a.send("DELETE", c.path, nil), 202))
			for _, path := range c.deleted {
				if name == "a group" && path != version(group, ucp) {
					continue // It is enough to check that the group is deleted.
				}
				if got := a.send("GET", path, nil); got.status != 404 && got.status != 400 {
					t.Errorf("%s still exists: %d %s", path, got.status, got.raw)
				}
			}
			for _, path := range c.retained {
				if got := a.send("GET", path, nil); got.status != 200 {
					t.Errorf("%s was deleted too: %d %s", path, got.status, got.raw)
				}
			}
			d.mu.Lock()
			defer d.mu.Unlock()
			if len(d.deleted) == 0 || len(d.deleted) != len(uniqueIDs(d.deleted)) {
				t.Errorf("deleted outputs = %v, want at least one and no duplicates", d.deleted)
			}
			if left, err := a.Store.Dependents(t.Context(), cascadeRows); err != nil || left.Count != 0 {
				t.Errorf("cascade rows = %v (error %v), want none", left, err)
			}
		})
	}
}

func TestFailedCascadeRetainsTargetAndReportsCause(t *testing.T) {
	t.Parallel()
	var fixed atomic.Bool
	d := &driver{
		execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
			o := output(run.Owner.Name())
			return recipe.Result{Definition: run.Definition, Outputs: []core.Output{o}}, run.Record(ctx, []core.Output{o}, nil)
		},
		remove: func(_ context.Context, outputs []core.Output) error {
			if outputs[0].ID.Name() == "stuck" && !fixed.Load() {
				return core.Errorf(core.CodeRecipeDeletion, "blocked by a finalizer")
			}
			return nil
		},
	}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("stuck"), withEnv(map[string]any{})), 201))
	a.succeed(a.want(a.send("PUT", provisioned("free"), withEnv(map[string]any{})), 201))
	end := a.await(a.want(a.send("DELETE", version(envID+"?cascade=true", ucp), nil), 202))
	if end.body["status"] != "Failed" || !strings.Contains(end.raw, "made/stuck") || !strings.Contains(end.raw, "blocked by a finalizer") ||
		strings.Contains(end.raw, "made/free") {
		t.Errorf("cascade = %s, want Failed naming only the stuck resource", end.raw)
	}
	a.want(a.send("GET", version(envID, ucp), nil), 200)
	a.want(a.send("GET", provisioned("stuck"), nil), 200)
	a.want(a.send("GET", provisioned("free"), nil), 404)
	// The same request succeeds once the cause is fixed.
	fixed.Store(true)
	a.succeed(a.want(a.send("DELETE", version(envID+"?cascade=true", ucp), nil), 202))
	a.want(a.send("GET", version(envID, ucp), nil), 404)
}

func TestCascadeRefusesBeforeItDeletesWhatCouldNotFinish(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: engine(&driver{})})
	a.succeed(a.want(a.send("PUT", provisioned("free"), withEnv(map[string]any{})), 201))
	wantRefusal := func(target, text string) {
		t.Helper()
		if end := a.await(a.want(a.send("DELETE", version(target+"?cascade=true", ucp), nil), 202)); !strings.Contains(end.raw, text) {
			t.Errorf("the cascade of %s ended with %s, want %q", target, end.raw, text)
		}
		a.want(a.send("GET", provisioned("free"), nil), 200)
	}
	const other = "/planes/radius/local/resourceGroups/other"
	a.want(a.send("PUT", version(other, ucp), `{}`), 200)
	a.want(a.send("PUT", version(other+"/providers/Applications.Core/applications/a", ucp), withEnv(map[string]any{})), 200)
	wantRefusal(group, "resources outside it use")

	a.succeed(a.want(a.send("PUT", provisioned("db"), `{"properties":{"environment":"`+envID+`"},
		"owner":{"cluster":"local","namespace":"shop","kind":"Recipe","name":"db","uid":"1"}}`), 201))
	wantRefusal(envID, "managed by Recipe shop/db")
}

func TestCascadeFailsWhenDependentsKeepReappearing(t *testing.T) {
	t.Parallel()
	var a *api
	var count atomic.Int32
	d := &driver{
		execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
			o := output(run.Owner.Name())
			return recipe.Result{Definition: run.Definition, Outputs: []core.Output{o}}, run.Record(ctx, []core.Output{o}, nil)
		},
		remove: func(context.Context, []core.Output) error {
			a.await(a.send("PUT", provisioned(fmt.Sprint("again", count.Add(1))), withEnv(map[string]any{})))
			return nil
		},
	}
	a = start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("first"), withEnv(map[string]any{})), 201))
	end := a.await(a.want(a.send("DELETE", version(envID+"?cascade=true", ucp), nil), 202))
	if n := count.Load(); end.body["status"] != "Failed" || !strings.Contains(end.raw, "recreated as fast as they are deleted") || n > 30 {
		t.Errorf("after %d deletions the cascade is %s, want Failed within 30", n, end.raw)
	}
	a.want(a.send("GET", version(envID, ucp), nil), 200)
}

var cascadeRows = store.DependentsQuery{Type: "System.Resources/deletions"}

func uniqueIDs(ids []core.ID) map[string]bool {
	out := map[string]bool{}
	for _, id := range ids {
		out[id.Key()] = true
	}
	return out
}
