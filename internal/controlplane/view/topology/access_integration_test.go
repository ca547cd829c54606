//go:build integration

package topology_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/controlplane/view/topology"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// authenticated returns the URL of a server on the fixture's store that accepts the cluster's tokens and enforces
// roles. Its route /inspect answers with the result of MayInspect, from a hub that serves no stream.
func (f *fixture) authenticated(c cluster) string {
	o := f.options
	authenticator, err := auth.NewAuthenticator(auth.AuthenticatorOptions{Cluster: c.kube})
	f.must(err)
	o.Auth = auth.NewAuthorizer(auth.Options{
		Authenticator: authenticator, Assignments: auth.NewAssignments(o.Store, o.Feed, nil), Root: auth.NamedRoots(nil), Store: o.Store,
		Audit: func(audit.Record) {}, Canonical: manifest.NewRegistry(manifest.Builtin()...).Canonical,
	})
	o.ExtraRoutes = map[string]auth.Methods{"inspect": {"GET": auth.Authenticated.To(func(w http.ResponseWriter, r *armhttp.Request) error {
		hub, _ := f.hub(topology.Options{Linger: 1})
		allowed, err := hub.MayInspect(r.Context(), core.MustParseID(r.Query("id")))
		if err == nil {
			_, err = fmt.Fprint(w, allowed)
		}
		return err
	})}}
	s, err := newServer(f.t, o)
	f.must(err)
	return f.serve(s)
}

const assignment = plane + "/providers/System.Authorization/roleAssignments/viewer"

// grant gives the default ServiceAccount of the cluster's namespace the role Reader at a scope, and at no other.
func (f *fixture) grant(c cluster, scope string) {
	f.Put(assignment, servertest.APIVersion,
		fmt.Sprintf(`{"properties":{"principal":{"kind":"serviceAccount","name":"%s/default"},"role":"Reader","scope":%q}}`, c.namespace, scope))
}

func TestViewerSeesOnlyWhatItsCurrentRolesAllow(t *testing.T) {
	f, c := startWithCluster(t)
	const web, api, vault = shop + containers + "web", shop + containers + "api", bank + extenders + "vault"
	f.put(web, manual("api", "http://api"))
	f.put(api, manual())
	f.provision(vault, created("/planes/kubernetes/far/namespaces/bank/providers/core/Service/vault"))
	f.grant(c, web)
	v := watch(t, f.authenticated(c), "", c.token())
	if len(v.nodes) != 1 || !v.has(web) || strings.Contains(v.received.String(), api) {
		t.Errorf("the Reader of one resource got %s", &v.received)
	}

	f.grant(c, shop)
	v.awaitEdges(web, connection("api", api))
	f.put(bank+extenders+"other", manual())
	f.remove(bank + extenders + "other")
	f.remove(api)
	v.await("the deletion", func() bool { return !v.has(api) })
	if got := v.received.String(); strings.Contains(got, "bank") || strings.Contains(got, "cluster far") {
		t.Errorf("the Reader of shop learned about another group: %s", got)
	}

	f.grant(c, plane)
	v.awaitHealth(vault, arm.HealthReady, "")
	v.awaitWarning("cluster far")
	f.grant(c, shop)
	v.await("the other group to disappear", func() bool { return !v.has(vault) && len(v.warnings) == 0 })

	f.Delete(assignment, servertest.APIVersion)
	var err error
	for err == nil {
		err = v.read()
	}
	if !errors.Is(err, io.EOF) {
		t.Errorf("after the last role was removed: got %v, want the end of the stream", err)
	}
}

func TestListingAnObjectDoesNotRevealItsState(t *testing.T) {
	f, c := startWithCluster(t)
	id := func(name string) string { return c.id("local", "apps", "Deployment", name) }
	const web, cache, pending = shop + containers + "web", shop + extenders + "cache", shop + extenders + "pending"
	f.put(web, manual(), c.deploy("owner", "crash", nil))
	c.deploy("managed", "crash", nil)
	c.deploy("starting", "crash", map[string]string{radapp.AnnotationOwner: pending})
	c.deploy("foreign", "crash", nil)
	c.deploy("unregistered", "crash", map[string]string{
		radapp.AnnotationEnabled: "true", radapp.AnnotationStatus: `{"application":"` + shopApp + `","scope":"` + shop + `"}`,
	})
	f.provision(bank+extenders+"vault", created(id("foreign")))
	// The group shop names the other group's Deployment in each way that it can.
	result := created(id("managed"))
	result.Resources = []string{id("foreign")}
	f.provision(cache, result)
	references := manual("foreign", id("foreign"))
	references["resources"] = []object{{"id": id("foreign")}}
	f.put(shop+extenders+"references", references)
	f.Recipes.OnExecute(func(ctx context.Context, r recipe.Request) (recipe.Result, error) {
		plan := created(id("starting"), id("foreign")).Outputs
		plan[0].State, plan[1].State = core.OutputPlanned, core.OutputPlanned
		return recipe.Result{}, errors.Join(r.Record(ctx, plan, nil), errors.New("not ready in time"))
	})
	f.put(pending, nil)

	url, token := f.authenticated(c), c.token()
	mayInspect := func(want bool, ids ...string) {
		t.Helper()
		for _, id := range ids {
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/inspect?id="+id, nil)
			request.Header.Set("Authorization", "Bearer "+token)
			response, err := http.DefaultClient.Do(request)
			f.must(err)
			got, _ := io.ReadAll(response.Body)
			if response.Body.Close(); string(got) != fmt.Sprint(want) {
				t.Errorf("MayInspect(%s) = %s, want %t", id, got, want)
			}
		}
	}
	mayInspect(false, web, id("owner"))
	f.grant(c, plane)
	mayInspect(true, id("foreign"), id("unregistered"))
	all := watch(t, url, "", token)
	all.awaitHealth(id("foreign"), arm.HealthFailed, "CrashLoopBackOff")
	all.awaitHealth(id("unregistered"), arm.HealthFailed, "CrashLoopBackOff")

	f.grant(c, shop)
	mayInspect(true, web, cache+"/recipes/current", id("owner"), id("managed"), id("starting"))
	mayInspect(false, bank+extenders+"vault", id("foreign"), id("unregistered"))
	v := watch(t, url, "", token)
	for _, id := range []string{web, id("managed"), id("starting")} {
		v.awaitHealth(id, arm.HealthFailed, "CrashLoopBackOff")
	}
	if n := v.node(id("foreign")); n.Health != arm.HealthUnknown || n.Detail != "" || n.Group != "shop" || v.has(id("unregistered")) {
		t.Errorf("the Reader of shop got %+v, want no state and no unregistered workload", n)
	}
}
