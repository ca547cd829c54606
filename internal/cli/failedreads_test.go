package cli_test

import (
	"cmp"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

// readFailure is the message of each read that a test lets fail.
const readFailure = "the read has failed"

// failRead answers a request with an error.
func failRead(w http.ResponseWriter, code core.Code) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code.Status())
	fmt.Fprintf(w, `{"error": {"code": %q, "message": %q}}`, code, readFailure)
}

// startShop returns a session with an application, resources with and without a recipe, a pack, a stack and a credential.
func startShop(t *testing.T) (*session, *servertest.Plane) {
	t.Parallel()
	plane := servertest.Start(t)
	s := &session{t: t, dir: t.TempDir(), url: plane.URL}
	s.write("empty.bicep", "output unused int = 1\n")
	s.write("types.yaml", "namespace: Acme.Test\ntypes: {notes: {apiVersions: {2025-01-01: {schema: {type: object}}}}}\n")
	s.write("kubeconfig", fmt.Sprintf("{current-context: a, contexts: [{name: a, context: {cluster: a}}], "+
		"clusters: [{name: a, cluster: {server: %q}}]}", plane.URL))

	s.run("resource create Applications.Core/applications shop -e default")
	s.createExtender("manual", "-a shop")
	s.run("recipe register default --resource-type " + extenders + " --template-path example.test/recipe:1")
	s.run("resource create " + extenders + " made -e default")
	s.run("recipe-pack create pack --recipe Radius.Data/mySqlDatabases=example.test/recipe:1")
	s.run("env update default --recipe-pack pack")
	s.run("stack apply site -f empty.bicep -g default")
	s.run("credential register aws access-key --access-key-id id --secret-access-key key -e default")
	s.run("resource-type create -f types.yaml")
	plane.Put(core.GroupID("default").Resource("Acme.Test/notes", "note").String(), "2025-01-01",
		fmt.Sprintf(`{"properties": {"application": %q}}`, core.GroupID("default").Resource("Applications.Core/applications", "shop")))
	return s, plane
}

func TestEachFailedReadIsReported(t *testing.T) {
	s, plane := startShop(t)
	const register = "recipe register default --resource-type " + extenders + " --template-path example.test/recipe:2"
	for _, c := range []struct {
		command string
		// path is the end of the paths whose requests fail with the code, or else with an internal error.
		path string
		code core.Code
		// exit is 0 for a command that goes on. Any other must not write.
		exit int
	}{
		{command: "env export default", path: "/cloudIdentity", exit: 1},
		{command: "env create copy --from default", path: "/cloudIdentity", exit: 1},
		{command: "env update default --aws-region eu-west-1", path: "/cloudIdentity", code: core.CodeForbidden, exit: 1},
		{command: "env update default --recipe-parameter mySqlDatabases/a.b=1", path: "/effectiveRecipes", exit: 1},
		{command: "resource create " + extenders + " new -e default --set recipe.parameters.a=1", path: "/effectiveRecipes", exit: 1},
		{command: register, path: "/checkRecipes", code: core.CodeForbidden, exit: 1},
		{command: "recovery list", path: "/findings", code: core.CodeForbidden, exit: 1},
		{command: "stack apply site -f empty.bicep -g default", path: "/deploymentStacks/site", exit: 1},
		{command: "stack apply other -f empty.bicep", path: "/deploymentStacks", exit: 1},
		{command: "resource list -n shop", path: "/objects", exit: 1},
		{command: "resource delete manual -n shop --yes", path: "/objects", exit: 1},
		{command: "resource list notes -e default", path: "/applications/shop", exit: 1},
		{command: "show shop", path: "/permissions", exit: 1},
		{command: "doctor -e default --kubeconfig kubeconfig", path: "/permissions", exit: 1},

		{command: "env show default", path: "/cloudIdentity", code: core.CodeForbidden},
		{command: "app list", path: "/health"},
		{command: "resource list notes", path: "/applications/shop"},
		{command: "operation list", path: "/environments"},
		{command: "graph shop", path: "/addresses"},
		{command: "show manual", path: "/clients", code: core.CodeNotFound},
		{command: "show manual", path: "/database", code: core.CodeNotFound},
		{command: "show manual", path: "/addresses", code: core.CodeNotFound},
		{command: "why manual", path: "/findings"},
		{command: "show manual", path: "/findings"},
		{command: "why manual", path: "/plans", code: core.CodeForbidden},
		{command: "why manual", path: "/pause"},
		{command: "role assign user:ann Contributor -g default", path: "/teams"},
		{command: "env create copy --from default", path: "/effectiveRecipes"},
		{command: "env create near --from default --kubeconfig kubeconfig", path: "/clusters"},
		{command: register, path: "/extenders"},
		{command: "resource delete made --yes", path: "/messages"},
		{command: "credential revoke aws -e default", path: "/deletedResources"},
	} {
		t.Run(c.command+" without "+c.path[1:], func(t *testing.T) {
			var hasWritten atomic.Bool
			plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
				if r.Method == http.MethodPut || r.Method == http.MethodDelete {
					hasWritten.Store(true)
					return false
				}
				fails := strings.HasSuffix(r.URL.Path, c.path)
				if fails {
					failRead(w, cmp.Or(c.code, core.CodeInternal))
				}
				return fails
			})

			p := (&session{t: t, dir: s.dir, url: s.url}).start(c.command)
			p.exits(c.exit)
			if printed := p.out.String() + p.err.String(); !strings.Contains(printed, readFailure) {
				t.Errorf("the output does not name the failure:\n%s", printed)
			}
			if c.exit != 0 && hasWritten.Load() {
				t.Error("the command has written before it failed")
			}
		})
	}
}

func TestWaitFailsIfTheServerOfAnAdoptedDatabaseCannotBeRead(t *testing.T) {
	t.Parallel()
	plane, id := servertest.Start(t), core.GroupID("default").Resource(extenders, "db").String()
	plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case strings.HasSuffix(r.URL.Path, "/extenders/db"):
			fmt.Fprintf(w, `{"id": %q, "name": "db", "type": %q, "owner": {"kind": "Recipe", "namespace": "shop", "name": "db"},
				"properties": {"provisioningState": "Succeeded", "connections": {"server": {"source": "http://postgres"}}}}`, id, extenders)
		case strings.HasSuffix(r.URL.Path, "/containers/postgres"):
			failRead(w, core.CodeInternal)
		default:
			return false
		}
		return true
	})

	p := (&session{t: t, dir: t.TempDir(), url: plane.URL}).start("wait " + id)
	p.exits(1)
	if !strings.Contains(p.err.String(), readFailure) {
		t.Errorf("got %q, want the failure of the read", p.err)
	}
}

func TestWhyNamesTheDisksThatItCouldNotMeasure(t *testing.T) {
	t.Parallel()
	plane := servertest.Start(t)
	s := &session{t: t, dir: t.TempDir(), url: plane.URL}
	s.run("resource create Applications.Datastores/redisCaches db -e default --set resourceProvisioning=manual --set host=db --set port=1")
	plane.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		asks := strings.HasSuffix(r.URL.Path, "/database")
		if asks {
			fmt.Fprint(w, `{"product": "Redis", "disks": [{"namespace": "shop", "claim": "data", "pod": "db-0"}]}`)
		}
		return asks
	})

	if got := s.run("why db"); !strings.Contains(got, "Not checked:\n  - whether a database's disk is full") {
		t.Errorf("without a kubeconfig, got:\n%s", got)
	}
}
