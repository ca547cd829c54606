//go:build integration && slow

package runbooks

import (
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// makeTest runs the target with the administrator's login, although make has the home of the clone's user.
const makeTest = `RADIAL_CONTEXTS=$HOME/.radial/contexts.yaml make test-recipes CONTEXT="$(kubectl config current-context)" `

// inventory lists all that the test of the recipes could leave or remove.
const inventory = `kubectl get namespaces,pv -o name; radial env list -o name; radial group list -o name; radial recovery list -o name`

func TestTheRecipesAreTestedOnARealNode(t *testing.T) {
	if !proctest.Isolate(t, 60*time.Minute) {
		return
	}
	c := newCompany(t)
	c.installBuiltPrograms()

	// This volume is another team's, and is kept after the deletion of its Recipe.
	c.run(`kubectl create namespace shop
		echo '{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": {"name": "cache"}, "spec": {"type": "Radius.Data/redisCaches"}}' |
			kubectl -n shop create -f -
		radial wait recipe/cache -n shop
		kubectl -n shop delete recipe/cache
		kubectl delete namespace shop
		radial env switch default`)
	before := c.run(inventory)

	for _, chapter := range []func(*company){refuseWhatExists, refuseAnotherServer, findABrokenRestore, passEveryProduct} {
		chapter(c)
		if after := c.run(inventory); after != before {
			t.Fatalf("the cluster had\n%s\nand now has\n%s", before, after)
		}
	}
}

// installBuiltPrograms installs the chart with the programs in bin, and signs in. The server may read recipes from the mirror.
func (c *company) installBuiltPrograms() {
	c.run(`mkdir programs && ln -s "$(dirname "$(type -P radial)")" programs/linux-$(HOME=$BUILD_HOME go env GOARCH)
		for name in radial radial-server radial-controller; do
			mkimage -program $name -from programs -push registry.example.com/radial/$name:dev
		done`)
	c.follow(installPage, registryLogin)
	c.run(c.steps(installPage, "Install")[0].Command + pullSecret +
		` --set-file privateCA=company.crt --set 'server.allowPrivateAddresses={10.244.7.1}'`)
	c.follow(installPage, "Sign in")
}

// expectFailure runs a script that must fail with an output that matches a pattern.
func (c *company) expectFailure(script, pattern string) {
	c.Helper()
	out, err := c.try("exec 2>&1; " + script)
	if err == nil {
		c.Errorf("%s has succeeded, want it to fail", script)
	}
	if !regexp.MustCompile(pattern).MatchString(out) {
		c.Errorf("the output of %s lacks %q", script, pattern)
	}
}

func refuseWhatExists(c *company) {
	c.expectFailure("make test-recipes", "name the cluster")
	c.expectFailure(makeTest+"CONTEXT=unknown", "nothing was created.*unknown")
	c.expectFailure(makeTest+"NAMESPACE=default", "taken by the namespace default, the environment default, the resource group default")
	c.expectFailure(makeTest+"NAMESPACE=shop", "taken by the entry .* the claim of the volume")
}

func refuseAnotherServer(c *company) {
	dir, err := os.MkdirTemp("", "dev") // The test's own folder is too long for sockets.
	c.must(err)
	defer os.RemoveAll(dir)

	inOther := "export RADIAL_DIR=" + dir + "; "
	c.run(inOther + "radial dev start --detach")
	defer c.run(inOther + "radial dev stop")
	c.expectFailure(inOther+makeTest, "nothing was created: .* the server of another cluster")
}

// findABrokenRestore tests a copy whose restore succeeds without doing anything. Its StorageClass retains the volumes.
func findABrokenRestore(c *company) {
	c.run(`radial resource-type init --from redis --folder broken && echo true >broken/restore.sh
		radial recipe publish --file broken/main.bicep --target 10.244.7.1/recipes/broken:1
		echo 'redis: {template: "10.244.7.1/recipes/broken:1", parameters: {storageClass: retained}}' >broken.yaml
		echo '{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "retained"}, "reclaimPolicy": "Retain",
			"provisioner": "devcluster.radapp.io/local", "volumeBindingMode": "WaitForFirstConsumer"}' | kubectl create -f -`)
	c.expectFailure(makeTest+"PRODUCTS=redis SETTINGS=$PWD/broken.yaml",
		`(?s)redis-restored lacks the data.*\nredis +ok +ok +ok +n/a +FAILED +- +- +- `)
}

// passEveryProduct leaves out Neo4j, of which no image can be built.
func passEveryProduct(c *company) {
	podtest.PushImage(c, c.hub, "mysql:8.4")
	podtest.PushImage(c, c.hub, "mongo:7.0", "library/mongo:7.0-jammy")
	podtest.PushImage(c, c.hub, "valkey:9.1", "valkey/valkey:9.1")
	podtest.PushImage(c, c.hub, "rabbitmq:4.4")
	podtest.PushImage(c, c.hub, "versitygw:v1.8.0", "versity/versitygw:v1.8.0")
	podtest.PushImage(c, c.hub, "rclone:1.73", "rclone/rclone:1.73")

	const products = "postgresql,mysql,mongodb,redis,valkey,rabbitmq,objectstorage"
	table := c.run(makeTest + "PRODUCTS=" + products)
	for name := range strings.SplitSeq(products, ",") {
		if !regexp.MustCompile(`\n` + name + `( +(ok|n/a)){8} +docker\.io/\S+@sha256:[0-9a-f]{64}\n`).MatchString(table) {
			c.Errorf("the table lacks a row in which %s has passed", name)
		}
	}
}
