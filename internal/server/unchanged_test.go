package server_test

import (
	"context"
	"crypto/rand"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/authority"
	"github.com/radial-project/radial/internal/engine/oci"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/arm"
)

// randomRecipe serves a template whose results differ in every run.
type randomRecipe struct {
	revision atomic.Int32
	missing  atomic.Bool
}

func (r *randomRecipe) Fetch(context.Context, oci.Reference) (oci.Content, error) {
	if r.missing.Load() {
		return oci.Content{}, core.Errorf(core.CodeRecipeDownload, "the template is missing")
	}
	return oci.Content{Digest: fmt.Sprint("sha256:", r.revision.Load()), Data: []byte(`{
		"$schema": "https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
		"contentVersion": "1.0.0.0", "languageVersion": "2.0", "resources": {},
		"parameters": {"g": {"type": "string", "defaultValue": "[newGuid()]"}},
		"outputs": {"result": {"type": "object", "value": {
			"values": {"host": "[parameters('g')]", "size": "S", "hint": "a-long-token"}, "secrets": {"token": "a-long-token"}}}}}`)}, nil
}

func TestRecipeRunsAgainOnlyAfterAChange(t *testing.T) {
	t.Parallel()
	source := &randomRecipe{}
	a := start(t, Options{Recipes: recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers:   map[string]recipe.Driver{"bicep": arm.New(arm.Options{Fetcher: source, Now: time.Now, NewGUID: rand.Text})},
		Canonical: manifest.NewRegistry(manifest.Builtin()...).Canonical,
	})})
	write := func(method, path string, body any) { a.succeed(a.send(method, path, body)) }
	body := withEnv(map[string]any{"connections": map[string]any{"c": map[string]any{"source": group + "/providers/" + inertType + "/c"}}})
	put := func() { write("PUT", provisioned("x"), body) }
	patch := func(body string) func() { return func() { write("PATCH", provisioned("x"), body) } }
	write("PUT", inert("c"), `{}`)
	put()
	for _, step := range []struct {
		name string
		runs bool
		do   func()
	}{
		{"the same body", false, put},
		{"the response of GET", false, func() { write("PUT", provisioned("x"), a.send("GET", provisioned("x"), nil).raw) }},
		{"allowed namespaces", false, patch(`{"tags":{"` + core.TagAllowedNamespaces + `":"shop"}}`)},
		{"the same environment", false, func() { a.want(a.send("PATCH", version(envID, ucp), `{}`), 200); put() }},
		{"a changed environment", true, func() {
			a.want(a.send("PATCH", version(envID, ucp), `{"properties":{"compute":{"namespace":"other"}}}`), 200)
			put()
		}},
		{"a changed template", true, func() { source.revision.Add(1); put() }},
		{"a connected secret", true, func() { write("PATCH", inert("c"), `{"properties":{"password":"rotated-one"}}`); put() }},
		{"a failure", true, func() {
			source.missing.Store(true)
			a.await(a.send("PUT", provisioned("x"), body))
			source.missing.Store(false)
			put()
		}},
		{"an unreadable secret", true, func() { a.corruptSecrets("x", "token"); put() }},
		{"an unreadable hash key", true, func() { a.corruptSecrets("x", "$hash-key"); put() }},
		{"an empty patch", true, patch(`{}`)},
		{"another tag", true, patch(`{"tags":{"run":"2"}}`)},
		{"a sensitive property", true, patch(`{"properties":{"password":"first-one","size":"S"}}`)},
		{"the same sensitive property", false, patch(`{"properties":{"password":"first-one"}}`)},
		{"a removed property that equals a result", true, patch(`{"properties":{"size":null}}`)},
	} {
		before := a.send("GET", provisioned("x"), nil).prop("host")
		step.do()
		if ran := a.send("GET", provisioned("x"), nil).prop("host") != before; ran != step.runs {
			t.Errorf("after %s: ran = %t, want %t", step.name, ran, step.runs)
		}
	}
}

func TestStatusNamesTheValuesThatWereSealed(t *testing.T) {
	t.Parallel()
	a := start(t, Options{Recipes: recipe.NewEngine(authority.Unconfined, recipe.Options{
		Drivers:   map[string]recipe.Driver{"bicep": arm.New(arm.Options{Fetcher: &randomRecipe{}, Now: time.Now, NewGUID: rand.Text})},
		Canonical: manifest.NewRegistry(manifest.Builtin()...).Canonical,
	})})
	a.succeed(a.send("PUT", provisioned("x"), withEnv(map[string]any{"password": "first-one"})))
	if got := a.send("GET", provisioned("x"), nil).prop("status", "sealedValues"); fmt.Sprint(got) != "[hint]" {
		t.Errorf("the sealed values are %v, want hint", got)
	}
}
