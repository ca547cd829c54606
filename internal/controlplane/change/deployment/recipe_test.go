//go:build integration

package deployment_test

import (
	"context"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
	"github.com/radial-project/radial/internal/store"
)

// A recipe creates control-plane resources in child operations and parks until they finish. The resources get
// its owner tag, appear in its outputs and are deleted with its resource.
func TestRecipeCreatesControlPlaneResources(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withTemplateRecipes)
	inner := p.file("inner.json",
		`{`+head+`,"parameters":{"context":{"type":"object"}},"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0"}},
	 "resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1",
	 	"properties":{"metadata":{"name":"[parameters('context').resource.name]"},"data":{"a":"b"}}}},
	 "outputs":{"result":{"type":"object","value":{"values":{"host":"inner-host"}}}}}`)
	outer := p.file("outer.json",
		`{`+head+`,"parameters":{"context":{"type":"object"},"made":{"type":"string","defaultValue":"[newGuid()]"},
			"db":{"type":"string","defaultValue":"made-db"}},"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0"}},
	 "resources":{
	  "first":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"outer-first"},
	  	"data":{"made":"[parameters('made')]"}}},
	  "db":{"type":"Applications.Datastores/mongoDatabases","apiVersion":"2023-10-01-preview","name":"[parameters('db')]",
	  	"dependsOn":["first"],"properties":{"environment":"[parameters('context').environment.id]"}},
	  "last":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"outer-last"},
	  	"data":{"host":"[reference('db').host]","made":"[parameters('made')]"}}}},
	 "outputs":{"result":{"type":"object","value":{"values":{"host":"[reference('db').host]"}}}}}`)
	env := group + "/providers/Applications.Core/environments/default"
	p.must(200, "PUT", env+ucp, `{"properties":{"compute":{"kind":"kubernetes","namespace":"`+p.namespace+`"},"recipes":{
	 "Applications.Datastores/mongoDatabases":{"default":{"templateKind":"template","templatePath":"file://`+inner+`"}},
	 "Applications.Datastores/redisCaches":{"default":{"templateKind":"template","templatePath":"file://`+outer+`"},
	   "taken":{"templateKind":"template","templatePath":"file://`+outer+`","parameters":{"db":"foreign"}}}}}}`)
	cache := group + "/providers/Applications.Datastores/redisCaches/outer"
	db := group + "/providers/Applications.Datastores/mongoDatabases/made-db"
	put := p.must(201, "PUT", cache+ucp, `{"properties":{"environment":"`+env+`"}}`)
	if end := p.await(put.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
		t.Fatalf("operation = %s, want Succeeded", end.raw)
	}
	got := p.must(200, "GET", cache+ucp, "")
	if host := at(got.body, "properties", "host"); host != "inner-host" {
		t.Errorf("host = %v, want inner-host: %s", host, got.raw)
	}
	if !strings.Contains(got.raw, db) || !strings.Contains(got.raw, "ConfigMap/outer-last") {
		t.Errorf("resource = %s, want the database and outer-last as output resources", got.raw)
	}
	child := p.must(200, "GET", db+ucp, "")
	if tag := at(child.body, "tags", "radapp.io/resource-id"); tag != cache {
		t.Errorf("the child's owner tag = %v, want the id of the cache", tag)
	}
	all, err := p.db.Operations(t.Context(), store.OperationQuery{Resource: core.MustParseID(db)})
	if err != nil || len(all.Operations) != 1 || all.Operations[0].Parent == "" {
		t.Errorf("operations = %+v, %v, want one with a parent", all.Operations, err)
	}
	secrets := p.must(200, "POST", cache+"/listSecrets"+ucp, `{}`)
	r, _, err := p.db.Get(t.Context(), core.MustParseID(cache))
	if _, kept := r.Secrets["$operation"]; err != nil || kept || strings.Contains(secrets.raw, "$operation") {
		t.Errorf("the run's seed is still stored: %v, %s", err, secrets.raw)
	}
	first, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "outer-first", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	last, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "outer-last", metav1.GetOptions{})
	if err != nil || last.Data["made"] != first.Data["made"] {
		t.Errorf("got %v and %v, want the same GUID before and after parking", first.Data, last.Data)
	}

	t.Run("an existing resource is not adopted", func(t *testing.T) {
		foreign := group + "/providers/Applications.Datastores/mongoDatabases/foreign"
		p.await(p.must(201, "PUT", foreign+ucp, `{"properties":{"environment":"`+env+`"}}`).header.Get("Azure-AsyncOperation"))
		put := p.must(201, "PUT", strings.Replace(cache, "outer", "taker", 1)+ucp,
			`{"properties":{"environment":"`+env+`","recipe":{"name":"taken"}}}`)
		end := p.await(put.header.Get("Azure-AsyncOperation"))
		if end.body["status"] != "Failed" || !strings.Contains(end.raw, "not taken over") && !strings.Contains(end.raw, "belongs to") {
			t.Errorf("operation = %s, want Failed with an ownership error", end.raw)
		}
		p.await(p.must(202, "DELETE", strings.Replace(cache, "outer", "taker", 1)+ucp, "").header.Get("Azure-AsyncOperation"))
		p.must(200, "GET", foreign+ucp, "")
	})
	end := p.await(p.must(202, "DELETE", cache+ucp, "").header.Get("Azure-AsyncOperation"))
	if end.body["status"] != "Succeeded" {
		t.Fatalf("deletion = %s, want Succeeded", end.raw)
	}
	p.must(404, "GET", cache+ucp, "")
	p.must(404, "GET", db+ucp, "")
	if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "made-db", metav1.GetOptions{}); err == nil {
		t.Error("the ConfigMap of the child's recipe was not deleted")
	}
}

// withTemplateRecipes runs recipes from template files.
func withTemplateRecipes(p *plane) {
	driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: p.resolver, Now: time.Now})
	p.engine = recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers:   map[string]recipe.Driver{"template": driver},
		Canonical: func(t string) (string, bool) { return t, true },
		Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
			r, _, err := p.db.Get(ctx, id)
			return r, err
		},
	})
}

func TestRecipeConnectsOnlyToWhatItWasGiven(t *testing.T) {
	t.Parallel()
	p := newPlane(t, withTemplateRecipes)
	const bank, extenders = "/planes/radius/local/resourceGroups/bank", "/providers/Applications.Core/extenders/"
	env, foreign := group+"/providers/Applications.Core/environments/default", bank+extenders+"db"
	file := p.file("connects.json", `{`+head+`,"parameters":{"context":{"type":"object"}},"resources":{
	 "child":{"type":"Applications.Core/extenders","apiVersion":"2023-10-01-preview",
	 	"name":"[concat(parameters('context').resource.name,'-child')]",
	  "properties":{"environment":"`+env+`","resourceProvisioning":"manual","connections":{"db":{"source":"`+foreign+`"}}}}}}`)
	p.must(200, "PUT", env+ucp, `{"properties":{"compute":{"kind":"kubernetes","namespace":"`+p.namespace+`"},"recipes":{
	 "Applications.Core/extenders":{"default":{"templateKind":"template","templatePath":"file://`+file+`"}}}}}`)
	p.must(200, "PUT", bank+ucp, `{}`)
	put := func(id, properties string) string {
		a := p.must(201, "PUT", id+ucp, `{"properties":{"environment":"`+env+`"`+properties+`}}`)
		return p.await(a.header.Get("Azure-AsyncOperation")).raw
	}
	put(foreign, `,"resourceProvisioning":"manual"`)
	if end := put(group+extenders+"unasked", ""); !strings.Contains(end, "passes to the recipe") {
		t.Errorf("recipe with a hard-coded connection to another group: operation = %s, want a refusal", end)
	}
	if end := put(group+extenders+"given", `,"connections":{"db":{"source":"`+foreign+`"}}`); !strings.Contains(end, `"Succeeded"`) {
		t.Errorf("recipe that passes on its resource's connection: operation = %s, want Succeeded", end)
	}
}
