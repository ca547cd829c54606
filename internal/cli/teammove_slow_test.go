//go:build integration && slow

package cli_test

import (
	"os"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// catalogued is what radial adopt leaves in a namespace: a database with values, and a workload that only uses it.
const catalogued = `---
{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: cache}, spec: {type: Radius.Data/redisCaches, values: {host: redis, port: 6379}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, annotations: {radapp.io/enabled: "true", radapp.io/uses-cache: cache}},
 spec: {selector: {matchLabels: {app: api}}, template: {metadata: {labels: {app: api}}, spec: {containers: [{name: api, image: api}]}}}}
`

func (c company) catalogue(namespace string) {
	c.t.Helper()
	c.mustKubectl("root", "", "create namespace "+namespace)
	c.mustKubectl("root", catalogued, "apply -f - -n "+namespace)
	c.run("wait recipe/cache deployment/api --kubeconfig root -n " + namespace)
}

// awaitResources waits until a group has exactly the resources with these names, which are sorted by type.
func (c company) awaitResources(group, names string) {
	c.t.Helper()
	wait.Until(c.t, "group "+group+" has "+names, func() bool {
		var got []string
		for id := range strings.FieldsSeq(c.run("resource list -o name")) {
			if strings.Contains(id, "/"+group+"/") && !strings.Contains(id, "/applications/") && !strings.Contains(id, "/teams/") {
				got = append(got, id[strings.LastIndex(id, "/")+1:])
			}
		}
		return strings.Join(got, " ") == names
	})
}

func (c company) pinOf(namespace string) string {
	return c.mustKubectl("root", "", `get namespace -o jsonpath={.metadata.annotations.radapp\.io/fixed-environment} `+namespace)
}

func TestTeamThatComesLaterGetsWhatNeedsNoRestart(t *testing.T) {
	c := newCompany(t, "ann", "bob")
	c.run("env update default --allow-namespace *")
	declared := func(namespace string) string {
		return c.mustKubectl("root", "", "get recipes,deployments,replicasets -o jsonpath={.items[*].spec} -n "+namespace)
	}

	c.catalogue("shop")
	before, create := declared("shop"), createTeam("shop", "ann")+" --use-existing"
	c.prints(create+" --dry-run", `Recipe cache +would be moved\nDeployment api +would be moved\npin of namespace shop`)
	c.prints(create, `(?s)Deployment api +moved.*No pod restarts\.\n  Recipe cache, from environment "default"`)
	c.mustKubectl("root", catalogued, "apply -f - -n shop")
	c.awaitResources("default-shop", "")
	c.awaitResources("production-shop", "api cache")
	c.run("show api --context ann")
	if got := declared("shop"); got != before || c.pinOf("shop") != "production" {
		t.Errorf("the namespace is not pinned, or the specs have changed from %s to %s", before, got)
	}
	if got := c.run(create); strings.Contains(got, "moved") {
		t.Errorf("a second run moves something:\n%s", got)
	}
	c.mustKubectl("root", strings.Replace(teamRecipe, "production", "default", 1), "apply -f - -n shop")
	c.refuses(1, "wait recipe/db -n shop --kubeconfig root", "EnvironmentRefused")

	c.catalogue("mixed")
	c.install("mixed")
	c.prints(createTeam("mixed", "ann")+" --use-existing", `(?s)Recipe db stays in .*Deployment web stays in .*not pinned`)
	c.mustKubectl("root", "", "annotate recipe db -n mixed radapp.io/move-to=production")
	c.start("doctor -n mixed --kubeconfig root").out.await("would start empty")
	c.awaitResources("production-mixed", "api cache")
	c.awaitResources("default-mixed", "web db")
	if got := c.pinOf("mixed"); got != "" {
		t.Errorf("the namespace is pinned to %s, although a Recipe stays in default", got)
	}

	c.catalogue("late")
	c.mustKubectl("root", "", "annotate namespace late radapp.io/fixed-environment=production")
	c.run("env update production --allow-namespace late")
	c.run("role assign serviceAccount:bob/default Approver")
	c.run("env update production --approval All")
	create = createTeam("late", "ann") + " --use-existing"
	first := c.start(create)
	first.err.await(`(?s)requires the approval of one plan for each.*Recipe cache: .*approval`)
	first.signal(os.Interrupt)
	first.exits(130)
	c.awaitResources("default-late", "api cache")

	second := c.start(create)
	for _, object := range []string{"Recipe cache", "Deployment api"} {
		second.err.await("Waiting: " + object + ": .*approval")
		_, waiting, _ := strings.Cut(second.err.String(), "Waiting: "+object)
		_, plan, _ := strings.Cut(waiting, "approval of plan ")
		c.run("plan approve " + plan[:12] + " --context bob")
	}
	second.exits(0)
	c.awaitResources("default-late", "")
	c.awaitResources("production-late", "api cache")
}
