package server_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// startWithOutputPerRecipe starts a control plane whose recipes create one output that is named after the recipe.
func startWithOutputPerRecipe(t *testing.T) (a *api, deleted func() int) {
	d := &driver{execute: func(ctx context.Context, run recipe.Run) (recipe.Result, error) {
		outputs := []core.Output{output(run.Definition.Name)}
		return recipe.Result{Definition: run.Definition, Outputs: outputs}, run.Record(ctx, outputs, nil)
	}}
	recipes := recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers: map[string]recipe.Driver{"bicep": d},
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := a.Store.Get(ctx, id)
			return r, err
		},
	})
	return start(t, Options{Recipes: recipes}), func() int {
		d.mu.Lock()
		defer d.mu.Unlock()
		return len(d.deleted)
	}
}

func (a *api) putPolicies(id, environment, defaultRecipe string) {
	a.want(a.send("PUT", version(id, ucp), fmt.Sprintf(`{"properties":{"deletionPolicy":%q,
		"compute":{"kind":"kubernetes","namespace":"default"},"recipes":{%q:{
		"default":{"templateKind":"bicep","templatePath":"test/made:1","deletionPolicy":%q},
		"other":{"templateKind":"bicep","templatePath":"test/other:1"}}}}}`, environment, provisionedType, defaultRecipe)), 200)
}

func TestRetainAtAnyLevelSurvivesEditsDeletionsAndCascades(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ environment, recipe, resource string }{
		"environment": {"Retain", "Delete", "Delete"}, "recipe": {"Delete", "Retain", "Delete"}, "resource": {"Delete", "Delete", "Retain"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a, deleted := startWithOutputPerRecipe(t)
			a.putPolicies(envID, c.environment, c.recipe)
			a.succeed(a.send("PUT", inert("neighbor"), withEnv(map[string]any{})))
			other := map[string]any{"name": "other"}
			for _, edit := range []map[string]any{{}, {"recipe": other}, {"recipe": other, "size": "L"}, {"resourceProvisioning": "manual"}} {
				body := withEnv(edit)
				body["tags"] = map[string]string{radapp.TagDeletionPolicy: c.resource}
				a.succeed(a.send("PUT", provisioned("db"), body))
				if got := a.want(a.send("DELETE", provisioned("db"), nil), 409); !strings.Contains(got.message(), "--force") {
					t.Errorf("the refusal does not name the next step: %s", got.raw)
				}
			}
			for _, target := range []string{envID, group, registered} {
				if got := a.await(a.send("DELETE", version(target+"?cascade=true", ucp), nil)); got.code() != "DeletionRefused" {
					t.Errorf("the cascade of %s ended with %s, want DeletionRefused", target, got.raw)
				}
			}
			if listed, _ := a.send("GET", provisioned("db"), nil).prop("status", "retainedOutputs").([]any); len(listed) != 2 || deleted() != 0 {
				t.Errorf("retained %v and deleted %d outputs, want both retained", listed, deleted())
			}
			a.succeed(a.want(a.send("DELETE", inert("neighbor"), nil), 202))
			a.succeed(a.want(a.send("DELETE", provisioned("db")+"&force=true", nil), 202))
			if deleted() != 2 {
				t.Errorf("the forced deletion deleted %d outputs, want 2", deleted())
			}
		})
	}
}

func TestRetainSurvivesUnregisteringAndMoving(t *testing.T) {
	t.Parallel()
	a, _ := startWithOutputPerRecipe(t)
	a.putPolicies(envID, "Delete", "Retain")
	a.putPolicies(envID+"2", "Delete", "Delete")
	a.succeed(a.send("PUT", provisioned("db"), withEnv(map[string]any{})))
	moved := a.send("PUT", provisioned("db"), props(map[string]any{"environment": envID + "2"}))
	a.want(a.send("PATCH", version(envID, ucp), `{"properties":{"recipes":null}}`), 200)
	if deleted := a.send("DELETE", provisioned("db"), nil); moved.code() != "DeletionRefused" || deleted.code() != "DeletionRefused" {
		t.Errorf("got %s and %s, want DeletionRefused for the move and the deletion", moved.raw, deleted.raw)
	}
}

func TestProtectionRefusesForcedDeletion(t *testing.T) {
	t.Parallel()
	a := start(t, Options{})
	env := version(envID, ucp)
	a.want(a.send("PATCH", env, `{"tags":{"radapp.io/protect":"ture"}}`), 400)
	a.want(a.send("PATCH", env, `{"tags":{"radapp.io/protect":"true"}}`), 200)
	a.want(a.send("DELETE", env+"&force=true", nil), 409)
	a.await(a.want(a.send("DELETE", env+"&cascade=true", nil), 202))
	a.want(a.send("PATCH", env, `{"tags":null}`), 200)
	a.want(a.send("DELETE", env, nil), 200)
}

func TestExistingValuesAreValidatedAndDeleteNothing(t *testing.T) {
	t.Parallel()
	a, deleted := startWithOutputPerRecipe(t)
	put := func(provisioning, existing string) response {
		return a.send("PUT", provisioned("db"),
			fmt.Sprintf(`{"properties":{"environment":%q,"resourceProvisioning":%q},"existing":%s}`, envID, provisioning, existing))
	}
	a.want(put("recipe", `{}`), 400)
	a.want(put("manual", `{"secrets":{"$hash-key":"x"}}`), 400)
	a.want(put("manual", `{"values":{"Connections":{}}}`), 400)
	a.succeed(put("recipe", "null"))
	a.succeed(put("manual", `{"values":{"host":"legacy","token":"sensitive"}}`))
	a.succeed(a.send("PATCH", provisioned("db"), `{}`))
	if got := a.send("GET", provisioned("db"), nil); got.prop("host") != "legacy" || got.prop("token") != nil || deleted() != 0 {
		t.Errorf("got %s and %d deletions, want the host, no token and no deletion", got.raw, deleted())
	}
	a.want(a.send("DELETE", provisioned("db"), nil), 409)
}

func TestRetainInARecipePackAppliesEvenIfPacksConflict(t *testing.T) {
	t.Parallel()
	a, deleted := startWithOutputPerRecipe(t)
	const prefix = group + "/providers/Radius.Core/"
	put := func(name, properties string) {
		a.want(a.send("PUT", version(prefix+name, "2025-08-01-preview"), `{"properties":{`+properties+`}}`), 200)
	}
	putPack := func(name, policy string) {
		put("recipePacks/"+name, fmt.Sprintf(`"recipes":{%q:{"kind":"bicep","source":"test/made:1","deletionPolicy":%q}}`,
			provisionedType, policy))
	}
	putEnvironment := func(policy, packs string) {
		put("environments/packed", fmt.Sprintf(`"deletionPolicy":%q,"recipePacks":[%s],"providers":{"kubernetes":{"namespace":"packed"}}`,
			policy, packs))
	}
	putPack("data", "Delete")
	putPack("other", "Delete")
	putEnvironment("Delete", `"data"`)
	a.succeed(a.send("PUT", provisioned("db"), props(map[string]any{"environment": prefix + "environments/packed"})))
	putPack("data", "Retain")
	for _, c := range [][2]string{{"Delete", `"data"`}, {"Delete", `"data","other"`}, {"Delete", `"other","data"`}, {"Retain", `"other"`}} {
		putEnvironment(c[0], c[1])
		if got := a.send("DELETE", provisioned("db"), nil); got.code() != "DeletionRefused" {
			t.Fatalf("with the policy %s and the packs %s: got %s, want DeletionRefused", c[0], c[1], got.raw)
		}
	}
	putEnvironment("Delete", `"other"`)
	if a.succeed(a.send("DELETE", provisioned("db"), nil)); deleted() != 1 {
		t.Errorf("deleted %d outputs under the policy Delete, want 1", deleted())
	}
}
