package server_test

import (
	"context"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestSecretsAreRedactedExceptInListSecrets(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	shapes := map[string]any{
		"password": "needle-password",
		"deep":     map[string]any{"pin": "needle-pin", "label": "open"},
		"keys":     map[string]any{"one": "needle-one", "two": "needle-two"},
		"list":     []any{[]any{map[string]any{"token": "needle-token", "open": "o"}}},
		"whole":    map[string]any{"a": "needle-whole"},
	}
	a.succeed(a.want(a.send("PUT", inert("s"), props(shapes)), 201))
	redacted := map[string]any{
		"password": nil, "size": "M", "provisioningState": "Succeeded", "status": inertStatus,
		"deep":  map[string]any{"pin": nil, "label": "open"},
		"keys":  map[string]any{"one": nil, "two": nil},
		"list":  []any{[]any{map[string]any{"token": nil, "open": "o"}}},
		"whole": nil,
	}
	t.Run("GET redacts to null at every depth and shape", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("GET", inert("s"), nil), 200)
		if diff := cmp.Diff(redacted, got.body["properties"]); diff != "" {
			t.Errorf("GET (-want +got):\n%s", diff)
		}
	})
	t.Run("list and write responses are redacted", func(t *testing.T) {
		a := &api{a.Instance, t}
		list := a.want(a.send("GET", version(group+"/providers/"+inertType, testVersion), nil), 200)
		put := a.want(a.send("PUT", inert("s"), props(shapes)), 201)
		a.succeed(put)
		patch := a.want(a.send("PATCH", inert("s"), props(map[string]any{"password": "needle-password"})), 202)
		a.succeed(patch)
		status := a.want(a.send("GET", put.header.Get("Azure-AsyncOperation"), nil), 200)
		for name, got := range map[string]response{"list": list, "PUT": put, "PATCH": patch, "operation": status} {
			if strings.Contains(got.raw, "needle") || strings.Contains(got.raw, "$sealed") {
				t.Errorf("%s shows a secret: %s", name, got.raw)
			}
		}
	})
	t.Run("listSecrets returns the values for any type", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("POST", version(group+"/providers/"+inertType+"/s/LISTSECRETS", testVersion), `{}`), 200)
		want := map[string]any{
			"password": "needle-password", "deep": map[string]any{"pin": "needle-pin"},
			"keys": map[string]any{"one": "needle-one", "two": "needle-two"},
			"list": []any{[]any{map[string]any{"token": "needle-token"}}}, "whole": map[string]any{"a": "needle-whole"},
		}
		if diff := cmp.Diff(want, got.body); diff != "" {
			t.Errorf("listSecrets (-want +got):\n%s", diff)
		}
		if got.header.Get("Cache-Control") != "no-store" {
			t.Error("the response lacks Cache-Control: no-store")
		}
		empty := a.want(a.send("POST", version(envID+"/listSecrets", ucp), `{}`), 200)
		if len(empty.body) != 0 {
			t.Errorf("type without secrets: got %s, want an empty object", empty.raw)
		}
		a.want(a.send("POST", version(group+"/providers/"+inertType+"/missing/listSecrets", testVersion), `{}`), 404)
	})
}

func TestResultOfARecipeSetsNoCommonProperty(t *testing.T) {
	t.Parallel()
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{
			Definition: run.Definition,
			Values:     map[string]any{"application": "billing", "connections": 100, "resourceProvisioning": "manual", "host": "db"},
			Secrets:    map[string]any{"environment": "needle"},
		}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("db"), props(map[string]any{"environment": envID})), 201))

	got := a.want(a.send("GET", provisioned("db"), nil), 200)
	for _, name := range []string{"application", "connections", "resourceProvisioning"} {
		if got.prop(name) != nil || got.prop("status", "computedValues", name) == nil {
			t.Errorf("got %s, want %s only among the computed values", got.raw, name)
		}
	}
	if got.prop("environment") != envID || got.prop("host") != "db" {
		t.Errorf("got %s, want the environment of the request and the recipe's host", got.raw)
	}
	a.succeed(a.want(a.send("PUT", provisioned("db"), got.raw), 201))
}

func TestRecipeSecretsAreSealedAndSurviveRestart(t *testing.T) {
	t.Parallel()
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{
			Definition: run.Definition,
			Values:     map[string]any{"host": "db.example", "port": 5432, "token": "needle-token"},
			Secrets:    map[string]any{"password": "needle-generated", "uri": "needle-uri"},
		}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("db"), props(map[string]any{"environment": envID, "password": "needle-given"})), 201))
	check := func(a *api) {
		a.t.Helper()
		got := a.want(a.send("GET", provisioned("db"), nil), 200)
		if strings.Contains(got.raw, "needle") {
			a.t.Errorf("GET shows a secret: %s", got.raw)
		}
		if got.prop("host") != "db.example" || got.prop("password") != nil || got.prop("status", "computedValues", "token") != nil {
			a.t.Errorf("resource = %s, want the host and redacted secrets", got.raw)
		}
		secrets := a.want(a.send("POST", version(group+"/providers/"+provisionedType+"/db/listSecrets", testVersion), `{}`), 200)
		want := map[string]any{"password": "needle-generated", "uri": "needle-uri", "token": "needle-token"}
		if diff := cmp.Diff(want, secrets.body); diff != "" {
			a.t.Errorf("listSecrets (-want +got):\n%s", diff)
		}
	}
	check(a)
	if run := d.last(t); run.Context.Resource.Properties["password"] != "needle-given" {
		t.Errorf("the recipe got password %v, want needle-given", run.Context.Resource.Properties["password"])
	}
	a.Stop()
	for _, file := range []string{"radial.db", "radial.db-wal"} {
		if raw, err := os.ReadFile(filepath.Join(a.Dir, file)); err == nil && strings.Contains(string(raw), "needle") {
			t.Errorf("%s contains a secret in plaintext", file)
		}
	}
	check(&api{startInstance(t, Options{Dir: a.Dir, Recipes: engine(d)}), t})
}

// A property that a schema change marks as sensitive is redacted, even if a recipe returned it earlier.
func TestNewlySensitivePropertyIsRedacted(t *testing.T) {
	t.Parallel()
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{Definition: run.Definition, Values: map[string]any{"host": "needle-host", "port": 5432}}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("db"), props(map[string]any{"environment": envID})), 201))
	if got := a.want(a.send("GET", provisioned("db"), nil), 200); got.prop("host") != "needle-host" {
		t.Fatalf("resource = %s, want the host visible", got.raw)
	}
	const host = "host: {type: string, readOnly: true"
	if strings.Count(testManifest, host) != 1 {
		t.Fatal("testManifest does not contain the expected host property")
	}
	a.want(a.send("PUT", version("/planes/radius/local/providers/System.Resources/resourceproviders/Test.Things/manifest", ucp),
		strings.Replace(testManifest, host, host+", x-radius-sensitive: true", 1), "Content-Type", "application/yaml"), 200)
	got := a.want(a.send("GET", provisioned("db"), nil), 200)
	if strings.Contains(got.raw, "needle") || got.prop("port") != 5432.0 {
		t.Errorf("resource = %s, want only the host redacted", got.raw)
	}
	secrets := a.want(a.send("POST", version(group+"/providers/"+provisionedType+"/db/listSecrets", testVersion), `{}`), 200)
	if diff := cmp.Diff(map[string]any{"host": "needle-host"}, secrets.body); diff != "" {
		t.Errorf("listSecrets (-want +got):\n%s", diff)
	}
}

func TestRecipeRunsUnlessProvisioningIsManual(t *testing.T) {
	t.Parallel()
	d := &driver{}
	a := start(t, Options{Recipes: engine(d)})
	t.Run("a type with ManualResourceProvisioning is inert", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", inert("i"), props(map[string]any{"environment": envID})), 201))
		if n := d.count(); n != 0 {
			t.Errorf("%d recipes ran, want 0", n)
		}
	})
	t.Run("a manually provisioned resource is inert", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", provisioned("m"), props(map[string]any{"environment": envID, "resourceProvisioning": "manual"})), 201))
		if n := d.count(); n != 0 {
			t.Errorf("%d recipes ran, want 0", n)
		}
	})
	t.Run("any other resource runs its recipe", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("PUT", provisioned("r"), props(map[string]any{"environment": envID})), 201))
		if n := d.count(); n != 1 {
			t.Errorf("%d recipes ran, want 1", n)
		}
	})
	t.Run("a resource without an environment is rejected", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.want(a.send("PUT", provisioned("none"), props(map[string]any{})), 400)
	})
	t.Run("the operation fails without a registered recipe", func(t *testing.T) {
		a := &api{a.Instance, t}
		path := version(group+"/providers/Applications.Datastores/mongoDatabases/m", ucp)
		got := a.await(a.want(a.send("PUT", path, props(map[string]any{"environment": envID})), 201))
		if got.body["status"] != "Failed" || dig(got.body, "error", "code") != "RecipeNotFoundFailure" {
			t.Fatalf("operation = %s, want Failed with RecipeNotFoundFailure", got.raw)
		}
		if m, _ := dig(got.body, "error", "message").(string); !strings.Contains(m, "default") ||
			!strings.Contains(m, "Applications.Datastores/mongoDatabases") {
			t.Errorf("message = %q, want the recipe name and the type", m)
		}
		res := a.want(a.send("GET", path, nil), 200)
		if res.prop("provisioningState") != "Failed" || res.prop("recipe", "recipeStatus") != "setupError" {
			t.Errorf("resource = %s, want Failed with setupError", res.raw)
		}
		a.succeed(a.want(a.send("DELETE", path, nil), 202))
		a.want(a.send("GET", path, nil), 404)
	})
}

func TestRecipeReceivesContextAndPopulatesResource(t *testing.T) {
	t.Parallel()
	db, web := output("db"), output("web", output("db").ID)
	outputs := []core.Output{db, web}
	var fail error
	d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		planned := make([]core.Output, len(outputs))
		for i, o := range outputs {
			o.State = core.OutputPlanned
			planned[i] = o
		}
		if err := run.Record(ctx, planned, nil); err != nil {
			return recipe.Result{}, err
		}
		if fail != nil {
			return recipe.Result{}, fail
		}
		return recipe.Result{
			Definition: run.Definition, Outputs: outputs,
			Values:    map[string]any{"host": "made.example", "port": 8443, "region": "north"},
			Resources: []string{"/planes/kubernetes/local/namespaces/default/providers/core/Secret/kept"},
		}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	app := group + "/providers/Applications.Core/applications/shop"
	a.want(a.send("PUT", version(app, ucp), props(map[string]any{"environment": envID})), 200)
	a.succeed(a.want(a.send("PUT", inert("other"), props(map[string]any{"application": app, "color": "blue", "password": "correct horse"})),
		201))
	body := props(map[string]any{
		"application": app, "environment": envID, "size": "L",
		"recipe":      map[string]any{"parameters": map[string]any{"replicas": 2}},
		"connections": map[string]any{"things": map[string]any{"source": strings.ToUpper(group) + "/providers/test.things/INERT/other"}},
		"host":        "a user may not set this",
	})
	a.succeed(a.want(a.send("PUT", provisioned("db"), body), 201))

	t.Run("the recipe gets the context object", func(t *testing.T) {
		run := d.last(t)
		c := run.Context
		if c.Resource.Name != "db" || c.Resource.Type != provisionedType || c.Resource.ID != group+"/providers/Test.Things/made/db" ||
			c.Environment.ID != envID || c.Environment.Name != "default" || c.Application.ID != app || c.Application.Name != "shop" ||
			c.Runtime.Kubernetes == nil || c.Runtime.Kubernetes.Namespace != "default" || c.Resource.Properties["size"] != "L" {
			t.Errorf("unexpected recipe context: %+v", c)
		}
		other := c.Resource.Connections["things"]
		if other.Name != "other" || other.Type != inertType || other.Properties["color"] != "blue" ||
			other.Properties["password"] != nil {
			t.Errorf("connection = %+v, want the other resource without its secret", other)
		}
		if run.Parameters["replicas"] != int64(2) {
			t.Errorf("parameters = %#v, want 2 replicas", run.Parameters)
		}
	})
	t.Run("results populate read-only properties, computedValues and outputResources", func(t *testing.T) {
		a := &api{a.Instance, t}
		got := a.want(a.send("GET", provisioned("db"), nil), 200)
		want := map[string]any{
			"computedValues": map[string]any{"host": "made.example", "port": 8443.0, "region": "north"},
			"outputResources": []any{
				map[string]any{"id": db.ID.String(), "localID": "db", "radiusManaged": true},
				map[string]any{"id": web.ID.String(), "localID": "web", "radiusManaged": true},
				map[string]any{"id": "/planes/kubernetes/local/namespaces/default/providers/core/Secret/kept", "localID": "", "radiusManaged": false},
			},
			"recipe": map[string]any{"templateKind": "bicep", "templatePath": "test/made:1"},
		}
		if diff := cmp.Diff(want, got.prop("status")); diff != "" {
			t.Errorf("status (-want +got):\n%s", diff)
		}
		if got.prop("host") != "made.example" || got.prop("port") != 8443.0 || got.prop("region") != nil {
			t.Errorf("resource = %s, want host and port but not the undeclared region", got.raw)
		}
		diff := cmp.Diff(map[string]any{"name": "default", "recipeStatus": "success", "parameters": map[string]any{"replicas": 2.0}},
			got.prop("recipe"))
		if diff != "" {
			t.Errorf("recipe (-want +got):\n%s", diff)
		}
	})
	t.Run("a failed run retains the previous values and all outputs", func(t *testing.T) {
		a := &api{a.Instance, t}
		fail = core.Errorf(core.CodeRecipeDeployment, "the template test/made:1 failed at resource web: quota exceeded").WithTarget("web")
		got := a.await(a.want(a.send("PUT", provisioned("db"), body), 201))
		fail = nil
		if got.body["status"] != "Failed" || dig(got.body, "error", "code") != "RecipeDeploymentFailed" ||
			dig(got.body, "error", "target") != "web" {
			t.Fatalf("operation = %s, want RecipeDeploymentFailed at web", got.raw)
		}
		res := a.want(a.send("GET", provisioned("db"), nil), 200)
		list, _ := res.prop("status", "outputResources").([]any)
		if res.prop("provisioningState") != "Failed" || res.prop("recipe", "recipeStatus") != "executionError" ||
			res.prop("status", "computedValues", "host") != "made.example" || len(list) != 3 {
			t.Errorf("resource = %s, want Failed with the previous values and 3 outputs", res.raw)
		}
	})
	t.Run("DELETE removes the managed outputs and then the resource", func(t *testing.T) {
		a := &api{a.Instance, t}
		a.succeed(a.want(a.send("DELETE", provisioned("db"), nil), 202))
		a.want(a.send("GET", provisioned("db"), nil), 404)
		gone := map[string]bool{}
		for _, id := range d.deleted {
			gone[id.String()] = true
		}
		if len(gone) != 2 || !gone[db.ID.String()] || !gone[web.ID.String()] {
			t.Errorf("deleted %v, want db and web", d.deleted)
		}
	})
}

func TestSwitchToManualDeletesRecipeOutputs(t *testing.T) {
	t.Parallel()
	created := output("one")
	d := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{Definition: run.Definition, Outputs: []core.Output{created}, Secrets: map[string]any{"uri": "x"}}, nil
	}}
	a := start(t, Options{Recipes: engine(d)})
	a.succeed(a.want(a.send("PUT", provisioned("a"), props(map[string]any{"environment": envID})), 201))
	a.succeed(a.want(a.send("PUT", provisioned("a"), props(map[string]any{"environment": envID, "resourceProvisioning": "manual"})), 201))
	if len(d.deleted) != 1 || !d.deleted[0].Equal(created.ID) {
		t.Errorf("deleted %v, want the recipe's output", d.deleted)
	}
	got := a.want(a.send("GET", provisioned("a"), nil), 200)
	if got.prop("status") != nil || got.prop("recipe") != nil {
		t.Errorf("resource = %s, want no status and no recipe", got.raw)
	}
	secrets := a.want(a.send("POST", version(group+"/providers/"+provisionedType+"/a/listSecrets", testVersion), `{}`), 200)
	if len(secrets.body) != 0 {
		t.Errorf("secrets = %s, want none", secrets.raw)
	}
}

func TestRestartResumesOperationWithItsSecrets(t *testing.T) {
	t.Parallel()
	running := make(chan struct{})
	first := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		close(running)
		<-ctx.Done()
		return recipe.Result{}, ctx.Err()
	}}
	a := start(t, Options{Recipes: engine(first)})
	started := a.want(a.send("PUT", provisioned("a"), props(map[string]any{"environment": envID, "password": "correct horse"})), 201)
	wait.Receive(t, "the recipe", running)
	a.Stop()

	second := &driver{execute: func(_ context.Context, run recipe.Run) (recipe.Result, error) {
		return recipe.Result{Definition: run.Definition, Values: map[string]any{"host": "second"}}, nil
	}}
	again := &api{startInstance(t, Options{Dir: a.Dir, Recipes: engine(second)}), t}
	link := strings.Replace(started.header.Get("Azure-AsyncOperation"), a.URL, again.URL, 1)
	got := again.want(again.send("GET", link, nil, "Prefer", "wait=20"), 200)
	if got.body["status"] != "Succeeded" {
		t.Fatalf("operation = %s, want Succeeded", got.raw)
	}
	if p := second.last(t).Context.Resource.Properties["password"]; p != "correct horse" {
		t.Errorf("the second run got password %v, want the original", p)
	}
}

// Package resource must stay generic, so its string literals must not name built-in types.
func TestResourcePackageNamesNoBuiltinType(t *testing.T) {
	t.Parallel()
	names := map[string]bool{}
	for _, m := range manifest.Builtin() {
		names[strings.ToLower(m.Namespace)] = true
		for name := range m.Types {
			names[strings.ToLower(name)] = true
			names[strings.ToLower(m.Namespace+"/"+name)] = true
		}
	}
	// Skip ordinary words that are also type names.
	for _, word := range []string{"routes"} {
		delete(names, word)
	}
	files, err := filepath.Glob("../controlplane/model/resource/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("found no source files: %v", err)
	}
	for _, file := range files {
		if strings.HasSuffix(file, "_test.go") {
			continue
		}
		set := token.NewFileSet()
		f, err := parser.ParseFile(set, file, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			lit, ok := n.(*ast.BasicLit)
			if !ok || lit.Kind != token.STRING {
				return true
			}
			s, _ := strconv.Unquote(lit.Value)
			for name := range names {
				if strings.EqualFold(s, name) || strings.Contains(name, "/") && strings.Contains(strings.ToLower(s), name) {
					t.Errorf("%s names the type %q", set.Position(lit.Pos()), s)
				}
			}
			return true
		})
	}
}
