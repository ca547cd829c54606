//go:build integration

package topology_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// addTeam makes the inspector the only member of a team that has the name of its namespace in a cluster.
func (i *inspector) addTeam(cluster string) (id string) {
	group := core.GroupID(core.ImplicitGroup(cluster, "default", i.c.namespace))
	id = group.Resource(arm.TeamType, "shop").String()
	i.f.Put(group.String(), servertest.APIVersion, `{}`)
	i.f.Put(id, servertest.APIVersion, fmt.Sprintf(
		`{"properties":{"environmentId":%q,"namespace":%q,"members":["serviceAccount:%s/default"]}}`,
		servertest.EnvironmentID("default"), cluster+"/"+i.c.namespace, i.c.namespace))
	return id
}

// explain waits until the root cause of an id has a text, and returns the explanation.
func (i *inspector) explain(id, text string) (e arm.Explanation) {
	i.f.t.Helper()
	wait.For(i.f.t, "the root cause", func() error {
		e = arm.Explanation{}
		if err := i.CallJSON(i.f.t.Context(), http.MethodGet, arm.ExplanationPath, url.Values{"id": {id}}, nil, &e); err != nil {
			return err
		}
		return wait.Unless(strings.Contains(e.Chain[len(e.Chain)-1].Message, text), "got %+v, want %q", e, text)
	})
	return e
}

// refuseRecipe creates a Recipe of the application shop with the status of one that the server has refused. Its resource would be in a
// group that the team has no role at.
func (c cluster) refuseRecipe(name, message string) (id string) {
	c.kubectl(fmt.Sprintf(`{"apiVersion":"radapp.io/v1alpha3","kind":"Recipe","metadata":{"name":%q},
		"spec":{"type":"Applications.Core/extenders"}}`, name), "apply", "-f", "-")
	c.kubectl("", "patch", "recipe", name, "--subresource=status", "--type=merge", "-p", fmt.Sprintf(
		`{"status":{"observedGeneration":1,"application":%q,"resource":%q,
		"conditions":[{"type":"Ready","status":"False","reason":%q,"message":%q,"lastTransitionTime":"2026-01-01T00:00:00Z"}]}}`,
		shopApp, bank+extenders+name, radapp.ReasonProvisioningFailed, message))
	return c.id("local", "radapp.io", "Recipe", name)
}

func TestTeamSeesTheRefusedRecipesOfItsOwnClusterAndNamespace(t *testing.T) {
	f, c := startWithCluster(t)
	const refusal, foreignRefusal = "size: must be one of S, M, L", "the secret of another team"
	recipe := c.refuseRecipe("cache", refusal)
	foreign := startCluster(t).refuseRecipe("cache", foreignRefusal)
	i := newInspector(f, c)
	mayNotExplain := func(id string) {
		t.Helper()
		err := i.CallJSON(t.Context(), http.MethodGet, arm.ExplanationPath, url.Values{"id": {id}}, nil, &arm.Explanation{})
		if !core.IsCode(err, core.CodeForbidden) {
			t.Errorf("got %v for the explanation of %s, want it to be forbidden", err, id)
		}
	}
	all := f.watch("")
	all.awaitHealth(recipe, arm.HealthFailed, refusal)
	all.awaitHealth(foreign, arm.HealthFailed, foreignRefusal)

	i.assign("Reader", shop)
	i.addTeam("east")
	own := i.addTeam("local")
	e := i.explain(shopApp, refusal)
	if len(e.Skipped) > 0 {
		t.Errorf("got %q, want nothing to be skipped", e.Skipped)
	}
	list, err := i.Health(t.Context(), client.HealthQuery{ID: core.MustParseID(shopApp)}, "")
	f.must(err)
	if got := list.Value[0]; got.Health != arm.HealthFailed || len(got.Members) != 1 || got.Members[0].Owner != "Recipe/cache" {
		t.Errorf("got %+v, want the application to have failed because of its Recipe", got)
	}
	v := watch(t, i.url, "", c.token())
	v.awaitHealth(recipe, arm.HealthFailed, refusal)
	mayNotExplain(foreign)
	if got := v.received.String(); strings.Contains(got, foreignRefusal) {
		t.Errorf("the member got the Recipe of another namespace: %s", got)
	}

	f.Delete(own, servertest.APIVersion)
	v.await("the Recipe of a namesake namespace to disappear", func() bool { return !v.has(recipe) })
	mayNotExplain(recipe)
}
