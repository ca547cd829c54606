//go:build integration

package deployment_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
)

const radiusHead = `"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
	"contentVersion":"1.0.0.0","languageVersion":"2.1-experimental","imports":{"radius":{"provider":"Radius","version":"latest"}}`

// Templates compiled for Radius read properties at the top level, secrets through listSecrets() and existing
// resources by name. One worker is enough, because waiting for a child operation does not occupy it.
func TestRadiusImportReadsPropertiesAndSecrets(t *testing.T) {
	t.Parallel()
	p := newPlane(t, func(p *plane) { p.workers = 1 })
	env := group + "/providers/Applications.Core/environments/default"
	got := p.deploy("reads", body(`{`+radiusHead+`,"resources":{
	 "db":{"import":"radius","type":"Applications.Datastores/redisCaches@2023-10-01-preview",
	 	"properties":{"name":"db","properties":{"environment":"`+env+`"}}},
	 "env":{"existing":true,"import":"radius","type":"Applications.Core/environments@2023-10-01-preview","properties":{"name":"default"}},
	 "app":{"import":"radius","type":"Applications.Core/applications@2023-10-01-preview","dependsOn":["env"],
	 	"properties":{"name":"reads","properties":{"environment":"[reference('env').id]"}}}},
	 "outputs":{"beside":{"type":"string","value":"[reference('db').host]"},
	 	"within":{"type":"string","value":"[reference('db').properties.host]"},
	  "id":{"type":"string","value":"[reference('env').id]"},"namespace":{"type":"string","value":"[reference('env').compute.namespace]"},
	  "method":{"type":"bool","value":"[equals(invokeResourceMethod('db','listSecrets',createArray()).password,'made-for-db')]"},
	  "secret":{"type":"bool","value":"[equals(listSecrets('db','2023-10-01-preview').password,'made-for-db')]"}}}`), core.StateSucceeded)
	for name, want := range map[string]any{
		"beside": "db.example", "within": "db.example", "id": env, "namespace": p.namespace, "secret": nil, "method": nil,
	} {
		if v := at(got.body, "properties", "outputs", name, "value"); v != want {
			t.Errorf("the output %s is %v, want %v", name, v, want)
		}
	}
	// An output that is computed from a secret is secure, whatever its type.
	secure := p.must(200, "POST", deployments+"/reads/listOutputsWithSecureValues"+version, `{}`)
	if at(secure.body, "properties", "outputs", "secret", "value") != true ||
		at(secure.body, "properties", "outputs", "method", "value") != true {
		t.Errorf("the secure outputs are %s, want secret and method to be true", secure.raw)
	}
	p.recipes.mu.Lock()
	defer p.recipes.mu.Unlock()
	if len(p.recipes.ran) != 1 {
		t.Errorf("the recipe ran %d times, want 1", len(p.recipes.ran))
	}
	// The types of one namespace can be imported under a provider name derived from it.
	missing := p.deploy("missing",
		body(`{`+strings.Replace(radiusHead, `"provider":"Radius"`, `"provider":"radiusapplicationscore"`, 1)+`,"resources":{
	 "gone":{"existing":true,"import":"radius","type":"Applications.Core/applications@2023-10-01-preview","properties":{"name":"gone"}},
	 "app":{"import":"radius","type":"Applications.Core/applications@2023-10-01-preview",
	 	"properties":{"name":"x","properties":{"environment":"[reference('gone').environment]"}}}}}`), core.StateFailed)
	if !strings.Contains(missing.raw, group+"/providers/Applications.Core/applications/gone") {
		t.Errorf("the error does not name the missing resource: %s", missing.raw)
	}
}

// The children are created in the group of the recipe's resource and are deleted with it.
func TestRadiusImportInRecipeCreatesChildResources(t *testing.T) {
	t.Parallel()
	var refusals atomic.Int32
	p := newPlane(t, func(p *plane) {
		p.workers = 1
		driver := arm.New(arm.Options{Fetcher: oci.New(oci.Options{AllowFiles: true}), Resolver: p.resolver, Now: time.Now})
		engine := recipe.NewEngine(authority.Unconfined, recipe.Options{
			Drivers:   map[string]recipe.Driver{"bicep": driver},
			Canonical: func(t string) (string, bool) { return t, true },
			Load: func(ctx context.Context, id core.ID) (core.Resource, error) {
				r, _, err := p.db.Get(ctx, id)
				return r, err
			},
		})
		p.engine = refusingDeletions{engine, &refusals}
	})
	inner := p.file("inner.json", `{`+radiusHead+`,"resources":{},"outputs":{"host":{"type":"string","value":"inner-host"}}}`)
	outer := p.file("outer.json", `{`+radiusHead+`,"parameters":{"context":{"type":"object"}},"resources":{
	  "db":{"import":"radius","type":"Applications.Datastores/mongoDatabases@2023-10-01-preview",
	  	"properties":{"name":"[format('{0}-db',parameters('context').resource.name)]",
	  	"properties":{"environment":"[parameters('context').environment.id]"}}}},
	 "outputs":{"result":{"type":"object","value":{"values":{"host":"[reference('db').host]"}}}}}`)
	env := group + "/providers/Applications.Core/environments/default"
	p.must(200, "PUT", env+ucp, `{"properties":{"compute":{"kind":"kubernetes","namespace":"`+p.namespace+`"},"recipes":{
	 "Applications.Datastores/mongoDatabases":{"default":{"templateKind":"bicep","templatePath":"file://`+inner+`"}},
	 "Applications.Core/extenders":{"default":{"templateKind":"bicep","templatePath":"file://`+outer+`"}}}}}`)
	extender, db := group+"/providers/Applications.Core/extenders/outer", group+"/providers/Applications.Datastores/mongoDatabases/outer-db"
	put := p.must(201, "PUT", extender+ucp, `{"properties":{"environment":"`+env+`"}}`)
	if end := p.await(put.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
		t.Fatalf("operation = %s, want Succeeded", end.raw)
	}
	got := p.must(200, "GET", extender+ucp, "")
	if at(got.body, "properties", "host") != "inner-host" { // An extender accepts undeclared properties.
		t.Errorf("resource = %s, want host inner-host", got.raw)
	}
	if at(got.body, "properties", "status", "outputResources", 0, "id") != db {
		t.Errorf("resource = %s, want the database as an output resource", got.raw)
	}
	if child := p.must(200, "GET", db+ucp, ""); at(child.body, "tags", "radapp.io/resource-id") != extender {
		t.Errorf("the child lacks the owner tag: %s", child.raw)
	}
	t.Run("an existing resource is not adopted", func(t *testing.T) {
		foreign := strings.Replace(db, "outer", "taker", 1)
		p.await(p.must(201, "PUT", foreign+ucp, `{"properties":{"environment":"`+env+`"}}`).header.Get("Azure-AsyncOperation"))
		taker := strings.Replace(extender, "outer", "taker", 1)
		end := p.await(p.must(201, "PUT", taker+ucp, `{"properties":{"environment":"`+env+`"}}`).header.Get("Azure-AsyncOperation"))
		if end.body["status"] != "Failed" || !strings.Contains(end.raw, "not taken over") && !strings.Contains(end.raw, "belongs to") {
			t.Errorf("operation = %s, want Failed with an ownership error", end.raw)
		}
		p.await(p.must(202, "DELETE", taker+ucp, "").header.Get("Azure-AsyncOperation"))
		p.must(200, "GET", foreign+ucp, "")
	})
	t.Run("a child that cannot be deleted fails the deletion once", func(t *testing.T) {
		refusals.Store(3)
		end := p.await(p.must(202, "DELETE", extender+ucp, "").header.Get("Azure-AsyncOperation"))
		if end.body["status"] != "Failed" || !strings.Contains(end.raw, "in use elsewhere") || refusals.Swap(0) != 2 {
			t.Fatalf("operation = %s, want Failed with the error of one attempt", end.raw)
		}
	})
	p.await(p.must(202, "DELETE", extender+ucp, "").header.Get("Azure-AsyncOperation"))
	p.must(404, "GET", db+ucp, "")
}

// refusingDeletions fails the next deletions of databases.
type refusingDeletions struct {
	*recipe.Engine
	refusals *atomic.Int32
}

func (e refusingDeletions) Delete(ctx context.Context, r recipe.Request) error {
	if strings.HasSuffix(r.Resource.ID.Name(), "-db") && e.refusals.Add(-1) >= 0 {
		return core.Errorf(core.CodeRecipeDeletion, "the database is in use elsewhere")
	}
	return e.Engine.Delete(ctx, r)
}

func TestPreviewIdentifiesANewResourceOfTheRadiusImport(t *testing.T) {
	t.Parallel()
	changes, answer := newPlane(t).preview("new", body(`{`+radiusHead+`,"resources":{
	 "app":{"import":"radius","type":"Applications.Core/applications@2023-10-01-preview",
	 	"properties":{"name":"shop","properties":{"environment":"`+group+`/providers/Applications.Core/environments/default"}}}}}`))
	want := strings.ToLower(group + "/providers/Applications.Core/applications/shop")
	if c := changes["properties.name/shop"]; c["changeType"] != "Create" || at(c, "identity", "uid") != want {
		t.Errorf("got %s, want a creation with the UID %s", answer.raw, want)
	}
}
