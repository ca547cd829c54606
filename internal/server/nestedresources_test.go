package server_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
)

// staticFetcher serves templates by path.
type staticFetcher map[string]string

func (t staticFetcher) Fetch(_ context.Context, r oci.Reference) (oci.Content, error) {
	return oci.Content{Data: []byte(t[r.Path]), Digest: "sha256:" + r.Path}, nil
}

// noClusterResolver is the resolver for recipes that create nothing in a cluster.
type noClusterResolver struct{}

func (noClusterResolver) Resolve(context.Context, *extension.RunCache, extension.Scope, extension.Secrets) (extension.Target, error) {
	return nil, core.Errorf(core.CodeTarget, "there is no cluster here")
}

// A recipe creates control plane resources directly and in a nested deployment, and one of them has its own
// recipe. A single worker is enough, because the outer recipe frees it while waiting. The resources are deleted
// with their owner.
func TestRecipeCreatesAndDeletesControlPlaneResources(t *testing.T) {
	t.Parallel()
	driver := arm.New(arm.Options{Resolver: noClusterResolver{}, Now: time.Now, NewGUID: uuid.NewString, Fetcher: staticFetcher{
		"test/made:1": `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
			"parameters":{"context":{"type":"object"},"pw":{"type":"securestring","defaultValue":"[newGuid()]"}},"resources":{
			"cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview",
				"name":"[concat(parameters('context').resource.name,'-cache')]",
			 "properties":{"environment":"[parameters('context').environment.id]"}},
			"inner":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"inner",
				"properties":{"expressionEvaluationOptions":{"scope":"inner"},
			 "parameters":{"host":{"value":"[reference('cache').host]"},"pw":{"value":"[parameters('pw')]"}},
				"template":{"contentVersion":"1.0.0.0","languageVersion":"2.0",
				"parameters":{"host":{"type":"string"},"pw":{"type":"securestring"}},
			  "resources":{"note":{"type":"Test.Things/inert","apiVersion":"2025-01-01-preview","name":"note",
				"properties":{"color":"[parameters('host')]","password":"[parameters('pw')]"}}},
			  "outputs":{"color":{"type":"string","value":"[reference('note').color]"}}}}}},
			"outputs":{"result":{"type":"secureObject",
				"value":{"values":{"host":"[reference('inner').outputs.color.value]"},"secrets":{"password":"[parameters('pw')]"}}}}}`,
		"test/redis:1": `{"contentVersion":"1.0.0.0","resources":[],
			"outputs":{"host":{"type":"string","value":"cache.example"},"port":{"type":"int","value":6379}}}`,
	}})
	types := manifest.NewRegistry(manifest.Builtin()...)
	a := start(t, Options{
		Workers: 1, Recipes: recipe.NewEngine(authority.Unconfined,
			recipe.Options{Drivers: map[string]recipe.Driver{"bicep": driver}, Canonical: types.Canonical}),
	})

	a.succeed(a.want(a.send("PUT", provisioned("db"), props(map[string]any{"environment": envID})), 201))
	got := a.want(a.send("GET", provisioned("db"), nil), 200)
	if got.prop("host") != "cache.example" {
		t.Errorf("resource = %s, want host cache.example", got.raw)
	}
	cache := version(group+"/providers/Applications.Datastores/redisCaches/db-cache", ucp)
	if r := a.want(a.send("GET", cache, nil), 200); r.prop("host") != "cache.example" || r.prop("provisioningState") != "Succeeded" {
		t.Errorf("cache = %s, want Succeeded with host cache.example", r.raw)
	}
	a.want(a.send("GET", inert("note"), nil), 200)
	// A value generated before the recipe waited must be unchanged when it resumes.
	outer := a.want(a.send("POST", version(group+"/providers/"+provisionedType+"/db/listSecrets", testVersion), `{}`), 200)
	note := a.want(a.send("POST", version(group+"/providers/"+inertType+"/note/listSecrets", testVersion), `{}`), 200)
	if pw, _ := outer.body["password"].(string); len(pw) != 36 || note.body["password"] != pw {
		t.Errorf("the recipe returned a different password than it passed to the nested resource")
	}
	outputs := got.raw[max(0, strings.Index(got.raw, `"outputResources"`)):]
	for _, name := range []string{"redisCaches/db-cache", "inert/note"} {
		if !strings.Contains(outputs, name) {
			t.Errorf("%s is missing from the outputs: %s", name, got.raw)
		}
	}

	a.succeed(a.want(a.send("DELETE", provisioned("db"), nil), 202))
	a.want(a.send("GET", cache, nil), 404)
	a.want(a.send("GET", inert("note"), nil), 404)
}
