//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipe"
)

func TestStackDetachesButNeverDeletesARetainedResource(t *testing.T) {
	t.Parallel()
	for name, tag := range map[string]string{"retained": `"radapp.io/deletion-policy":"Retain"`, "protected": `"radapp.io/protect":"true"`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPlane(t, func(p *plane) {
				p.recipes.onDelete = func(recipe.Request) error { t.Error("the recipe's objects were deleted"); return nil }
			})
			p.apply("shop", stackBody(templateWith(`"db":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview",
				"name":"db","tags":{`+tag+`},"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}`), ""),
				"succeeded")
			for action, got := range map[string]response{
				"update":   p.apply("shop", stackBody(templateWith(""), ""), "failed"),
				"deletion": p.remove("shop", "", ""),
				"cascade":  p.await(p.must(202, "DELETE", group+ucp+"&cascade=true", "").header.Get("Azure-AsyncOperation")),
			} {
				if !strings.Contains(got.raw, "DeletionRefused") {
					t.Errorf("the %s ended with %s, want DeletionRefused", action, got.raw)
				}
			}
			got := p.apply("shop", stackBody(templateWith(""), `"actionOnUnmanage":{"resources":"detach"}`), "succeeded")
			if resourceNames(got, "detachedResources") != "db" {
				t.Errorf("stack = %s, want db detached", got.raw)
			}
			p.must(200, "GET", group+"/providers/Applications.Datastores/redisCaches/db"+ucp, "")
		})
	}
}
