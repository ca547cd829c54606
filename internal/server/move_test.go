package server_test

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const (
	askToMove  = "&move=true"
	otherEnvID = envID + "2"
	appsPath   = group + "/providers/Applications.Core/applications/"
)

// startWithTwoEnvironments starts a control plane whose recipes have one output each.
func startWithTwoEnvironments(t *testing.T) *api {
	t.Parallel()
	a, _ := startWithOutputPerRecipe(t)
	a.putPolicies(otherEnvID, "Delete", "Delete")
	return a
}

func (a *api) putApplication(name, environment, query string) response {
	a.t.Helper()
	return a.send("PUT", version(appsPath+name, ucp)+query, props(map[string]any{"environment": environment}))
}

// wantMoveRefused checks that a request was refused with a message that contains all parts.
func (a *api) wantMoveRefused(got response, parts ...string) {
	a.t.Helper()
	if got.status != 409 || got.code() != "MoveRefused" {
		a.t.Fatalf("got %d %s, want 409 MoveRefused", got.status, got.raw)
	}
	for _, part := range parts {
		if !strings.Contains(got.message(), part) {
			a.t.Errorf("the message %q lacks %q", got.message(), part)
		}
	}
}

func TestWriteMovesAResourceOnlyOnRequest(t *testing.T) {
	a := startWithTwoEnvironments(t)
	a.want(a.putApplication("shop", envID, ""), 200)
	a.want(a.putApplication("blog", envID, ""), 200)
	db, member := inert("db"), props(map[string]any{"application": appsPath + "shop"})
	a.succeed(a.send("PUT", db, member))

	a.wantMoveRefused(a.send("PUT", db, withEnv(map[string]any{"application": appsPath + "blog"})), `application "shop"`, "-g", "--move")
	a.wantMoveRefused(a.send("PUT", db, withEnv(map[string]any{})), "no application")
	a.wantMoveRefused(a.send("PATCH", db, props(map[string]any{"environment": otherEnvID})), `environment "default"`)
	otherCase := map[string]any{"application": strings.ToUpper(appsPath + "shop"), "environment": strings.ToLower(envID)}
	a.succeed(a.send("PUT", db, props(otherCase)))
	a.succeed(a.send("PUT", db, member))

	a.wantMoveRefused(a.putApplication("shop", otherEnvID, ""))
	a.want(a.putApplication("shop", otherEnvID, askToMove), 200)
	a.wantMoveRefused(a.send("PUT", db, member), `environment "default2"`)
	a.wantMoveRefused(a.send("PATCH", db, `{}`))
	a.succeed(a.send("PATCH", db+askToMove, `{}`))
	a.succeed(a.send("PUT", db, member))

	a.want(a.send("DELETE", db+"&retain=true", nil), 200)
	a.wantMoveRefused(a.send("PUT", db, withEnv(map[string]any{})))
}

func TestResourceWithoutObjectsJoinsAnApplicationWithoutAMove(t *testing.T) {
	a := startWithTwoEnvironments(t)
	a.want(a.putApplication("shop", envID, ""), 200)
	a.want(a.putApplication("blog", otherEnvID, ""), 200)
	member := map[string]any{"application": appsPath + "shop"}
	a.succeed(a.send("PUT", inert("db"), withEnv(map[string]any{})))
	a.wantMoveRefused(a.send("PUT", inert("db"), props(map[string]any{"application": appsPath + "blog"})), `environment "default2"`)
	a.succeed(a.send("PUT", inert("db"), withEnv(member)))

	a.succeed(a.send("PUT", provisioned("db"), withEnv(map[string]any{})))
	a.wantMoveRefused(a.send("PUT", provisioned("db"), withEnv(member)), "no application")
}

func TestConcurrentWritesCannotTakeAResourceFromEachOther(t *testing.T) {
	a := startWithTwoEnvironments(t)
	const next = "2025-08-01-preview"
	environments := []string{group + "/providers/Radius.Core/environments/a", group + "/providers/Radius.Core/environments/b"}
	for _, id := range environments {
		a.want(a.send("PUT", version(id, next), props(map[string]any{})), 200)
	}
	for round := range 10 {
		path := version(fmt.Sprint(group, "/providers/Radius.Core/applications/shop", round), next)
		var writers sync.WaitGroup
		var results [2]response
		for i, id := range environments {
			writers.Go(func() { results[i], _ = a.try("PUT", path, props(map[string]any{"environment": id})) })
		}
		writers.Wait()
		if results[0].code()+results[1].code() != "MoveRefused" {
			t.Fatalf("got %s and %s, want one write to be refused", results[0].raw, results[1].raw)
		}
	}
}

func TestOwnerMovesItsResourceButNotARetainedOne(t *testing.T) {
	a := startWithTwoEnvironments(t)
	a.want(a.send("PATCH", version(otherEnvID, ucp), `{"properties":{"allowedNamespaces":["*"]}}`), 200)
	put := func(environment, uid, replaces string) response {
		return a.send("PUT", provisioned("db"), map[string]any{
			"properties": map[string]any{"environment": environment}, "replaces": replaces,
			"owner": core.Owner{Cluster: "local", Namespace: "shop", Kind: "Recipe", Name: "db", UID: uid},
		})
	}
	a.succeed(put(envID, "1", ""))
	a.succeed(put(otherEnvID, "1", ""))
	a.want(a.send("DELETE", provisioned("db")+"&retain=true", nil, "Radial-Owner-Uid", "1"), 200)
	a.wantMoveRefused(put(envID, "2", "1"), "is retained")
	a.succeed(put(otherEnvID, "2", "1"))
}

func TestOutputsFollowAChangedNamespaceOnlyOnRequest(t *testing.T) {
	a := startWithTwoEnvironments(t)
	db, body := provisioned("db"), withEnv(map[string]any{})
	a.succeed(a.send("PUT", db, body))
	// A run that cannot even read its settings must not forget where the outputs are.
	typo := withEnv(map[string]any{"recipe": map[string]any{"name": "typo"}})
	if got := a.await(a.send("PUT", db, typo)); got.code() != string(core.CodeRecipeNotFound) {
		t.Fatalf("got %s, want that the recipe is not found", got.raw)
	}
	a.want(a.send("PATCH", version(envID, ucp), `{"properties":{"compute":{"namespace":"second"}}}`), 200)
	a.wantMoveRefused(a.send("PUT", db, body), "from namespace local/default to namespace local/second")
	a.succeed(a.send("PUT", db+askToMove, body))
	a.want(a.send("PATCH", version(envID, ucp), `{"properties":{"compute":{"namespace":"third"}}}`), 200)
	a.succeed(a.send("PATCH", db, `{}`))
	a.succeed(a.send("PUT", db, body))
}

func TestResourceInsideARecipeFollowsOnlyItsOwner(t *testing.T) {
	t.Parallel()
	d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		environment, _ := run.Parameters["replicas"].(string)
		body := props(map[string]any{"environment": cmp.Or(environment, run.Context.Environment.ID)})
		_, _, err := run.Resources.Put(ctx, core.MustParseID(appsPath+"inner"), ucp, body, false)
		return recipe.Result{Definition: run.Definition}, err
	}}
	a := start(t, Options{Recipes: recipe.NewEngine(authority.Unconfined, recipe.Options{Drivers: map[string]recipe.Driver{"bicep": d}})})
	a.putPolicies(otherEnvID, "Delete", "Delete")
	wantInner := func(environment string) {
		t.Helper()
		if got := a.send("GET", version(appsPath+"inner", ucp), nil).prop("environment"); got != environment {
			t.Fatalf("the inner resource is in %v, want %s", got, environment)
		}
	}
	a.succeed(a.send("PUT", provisioned("db"), withEnv(map[string]any{})))
	away := withEnv(map[string]any{"recipe": map[string]any{"parameters": map[string]any{"replicas": otherEnvID}}})
	if got := a.await(a.send("PUT", provisioned("db"), away)); got.code() != "MoveRefused" {
		t.Fatalf("got %s, want MoveRefused", got.raw)
	}
	wantInner(envID)
	a.succeed(a.send("PUT", provisioned("db")+askToMove, away))
	wantInner(otherEnvID)
	a.succeed(a.send("PUT", provisioned("db"), withEnv(map[string]any{})))
	wantInner(envID)
}

// shopTemplate has an application, a bystander, and a module with a member that inherits the environment.
const shopTemplate = `{"languageVersion":"2.0","contentVersion":"1.0.0.0","$schema":"https://example.com/deploymentTemplate.json#",
"imports":{"radius":{"provider":"Radius","version":"latest"}},
"parameters":{"environment":{"type":"string"},"name":{"type":"string"}},
"resources":{
 "app":{"import":"radius","type":"Applications.Core/applications@2023-10-01-preview",
  "properties":{"name":"[parameters('name')]","properties":{"environment":"[parameters('environment')]"}}},
 "data":{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01","name":"data","dependsOn":["app"],"properties":{
  "mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"parameters":{"application":{"value":"[reference('app').id]"}},
  "template":{"languageVersion":"2.0","contentVersion":"1.0.0.0","$schema":"https://example.com/deploymentTemplate.json#",
   "imports":{"radius":{"provider":"Radius","version":"latest"}},"parameters":{"application":{"type":"string"}},
   "resources":{"db":{"import":"radius","type":"Test.Things/inert@2025-01-01-preview",
    "properties":{"name":"db","properties":{"application":"[parameters('application')]"}}}}}}}}}`

func shopRequest(environment, name string) string {
	return fmt.Sprintf(`{"properties":{"template":%s,"parameters":{"environment":{"value":%q},"name":{"value":%q}}}}`,
		shopTemplate, environment, name)
}

func templatePath(kind, name string) string {
	return version(group+"/providers/Microsoft.Resources/"+kind+"/"+name, "2025-04-01")
}

func TestTemplateIsRefusedBeforeItMovesAnything(t *testing.T) {
	for kind, whole := range map[string]string{"deployments": "2 resources would move", "deploymentStacks": "stack shop has the environment"} {
		t.Run(kind, func(t *testing.T) {
			a := startWithTwoEnvironments(t)
			a.succeed(a.send("PUT", templatePath(kind, "shop"), shopRequest(envID, "shop")))
			for path, method := range map[string]string{"shop": "PUT", "shop/validate": "POST", "shop/whatIf": "POST"} {
				a.wantMoveRefused(a.send(method, templatePath(kind, path), shopRequest(otherEnvID, "shop")), whole, "--move")
				a.wantMoveRefused(a.send(method, templatePath(kind, path), shopRequest(envID, "blog")), `from application "shop"`)
			}
			a.want(a.send("GET", version(appsPath+"blog", ucp), nil), 404)
			if got := a.send("GET", templatePath(kind, "shop"), nil).prop("parameters", "environment", "value"); got != envID {
				t.Errorf("after a refusal the stored environment is %v, want %s", got, envID)
			}
			preview := a.want(a.send("POST", templatePath(kind, "shop/whatIf")+askToMove, shopRequest(otherEnvID, "shop")), 200)
			if strings.Count(preview.raw, "it moves from") != 2 || strings.Contains(strings.ToLower(preview.raw), "nochange") {
				t.Errorf("the preview is %s, want two moves", preview.raw)
			}
			a.succeed(a.send("PUT", templatePath(kind, "shop")+askToMove, shopRequest(otherEnvID, "shop")))
			a.succeed(a.send("PUT", templatePath(kind, "shop"), shopRequest(otherEnvID, "shop")))
		})
	}
}

func TestRequestToMoveSurvivesARestart(t *testing.T) {
	f := startRefresh(t)
	f.putPolicies(otherEnvID, "Delete", "Delete")
	path := templatePath("deployments", "shop")
	f.succeed(f.send("PUT", path, shopRequest(envID, "shop")))
	f.restart(false)
	accepted := f.want(f.send("PUT", path+askToMove, shopRequest(otherEnvID, "shop")), 200)
	f.restart(true)
	link, err := url.Parse(accepted.header.Get("Azure-AsyncOperation"))
	if err != nil {
		t.Fatal(err)
	}
	accepted.header.Set("Azure-AsyncOperation", link.RequestURI()) // The server has another port now.
	f.succeed(accepted)
}
