//go:build integration

package deployment_test

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// The losing stack gets an error that names the winner. It does not delete the resource, and gets it when
// the winner is deleted.
func TestOnlyOneConcurrentStackClaimsResource(t *testing.T) {
	t.Parallel()
	const env = group + "/providers/Applications.Core/environments/default"
	const shared = group + "/providers/Applications.Core/extenders/shared"
	forms := map[string]string{
		"ARM resource": `"shared":{"type":"Applications.Core/extenders","apiVersion":"2023-10-01-preview","name":"shared","dependsOn":["cache"],
			"properties":{"environment":"` + env + `","resourceProvisioning":"manual"}}`,
		"Radius import": `"shared":{"import":"radius","type":"Applications.Core/extenders@2023-10-01-preview","dependsOn":["cache"],
			"properties":{"name":"shared","properties":{"environment":"` + env + `","resourceProvisioning":"manual"}}}`,
	}
	for name, form := range forms {
		t.Run(name, func(t *testing.T) {
			p := newPlane(t)
			p.T = t
			release, began := make(chan struct{}), make(chan struct{}, 2)
			p.recipes.execute = blockingRecipe(began, release)
			template := func(cache string) string {
				return stackBody(`{`+head+`,"imports":{"radius":{"provider":"Radius","version":"latest"}},"resources":{
				 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"`+cache+
					`","properties":{"environment":"`+env+`"}},`+form+`}}`, "")
			}
			state := func(s string) string {
				return asString(at(p.must(200, "GET", stacks+"/"+s+version, "").body, "properties", "provisioningState"))
			}
			links := map[string]string{}
			for _, s := range []string{"one", "two"} {
				links[s] = p.must(201, "PUT", stacks+"/"+s+version, template(s)).header.Get("Azure-AsyncOperation")
				wait.Until(p, "the stack waits for its recipe or fails", func() bool {
					return len(began) == len(links) || state(s) == "failed"
				})
			}
			close(release) // Neither stack has created the shared resource yet.
			winner, loser := "one", "two"
			for _, s := range []string{"one", "two"} {
				p.await(links[s])
			}
			if state(winner) != "succeeded" {
				winner, loser = loser, winner
			}
			if state(winner) != "succeeded" || state(loser) != "failed" {
				t.Fatalf("stack states = %s and %s, want one succeeded and one failed", state("one"), state("two"))
			}
			if raw := p.must(200, "GET", stacks+"/"+loser+version, "").raw; !strings.Contains(strings.ToLower(raw),
				"belongs to "+strings.ToLower(stacks+"/"+winner)) {
				t.Errorf("the error does not name the owner: %s", raw)
			}
			p.remove(loser, "", "")
			p.must(200, "GET", shared+ucp, "") // The resource still belongs to the winner.
			p.apply(loser, template(loser), "failed")
			if end := p.remove(winner, "", ""); end.body["status"] != "Succeeded" {
				t.Errorf("deletion of %s = %s, want Succeeded", winner, end.raw)
			}
			p.must(200, "GET", shared+ucp, "") // It was handed over.
			p.apply(loser, template(loser), "succeeded")
			p.must(200, "GET", shared+ucp, "")
			p.remove(loser, "", "")
			p.must(404, "GET", shared+ucp, "")
		})
	}
}
