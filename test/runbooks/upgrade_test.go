//go:build integration && slow

package runbooks

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestAnUpgradeFromTheLastReleaseHasAWayBackOnARealNode(t *testing.T) {
	live(t, installLastRelease, addTeam, startSlowRun, upgradeFromLastRelease, addDatabase, returnByTheBackup)
}

// installLastRelease installs the programs of make last-release on PostgreSQL, with two servers and two workers.
func installLastRelease(c *company) {
	release := proctest.Program(c, "last-release")
	c.env = append(c.env, "RELEASE="+release, "OLD_CHART="+release+"/chart")
	c.run(`mkdir -p old && ln -s "$RELEASE" old/linux-$(go env GOARCH)
		ln -s "$RELEASE/radial" bin/radial
		for name in radial radial-server radial-controller; do
			mkimage -program $name -from old -push registry.example.com/radial/$name:old
		done`)

	c.startStore()
	c.run(`radial keyset new-key >radial.key
		kubectl -n radial-system create secret generic radial-key --from-file=key=radial.key
		kubectl -n radial-system create secret generic radial-database --from-literal=url="$DATABASE_URL"
		helm install radial "$OLD_CHART" -n radial-system --wait --set keepData=true,keys.existingSecret=radial-key \
			--set store.kind=postgres,store.postgres.existingSecret=radial-database \
			--set server.replicas=2,workers.separate=true,workers.replicas=2 \
			--set-string image.registry=registry.example.com/radial,image.tag=old` + pullSecret)
	c.follow(installPage, "Sign in")
}

// startSlowRun requests a database whose recipe runs until a node has the label pool.
func startSlowRun(c *company) {
	c.run(`echo '{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": {"name": "slow"}, "spec": {
		"type": "Radius.Data/postgreSqlDatabases", "recipe": "placed"}}' >slow.json
		radial recipe register placed -e production --resource-type Radius.Data/postgreSqlDatabases --template-path builtin:postgresql \
			-p 'pod={"nodeSelector": {"pool": "data"}}'
		kubectl -n billing apply -f slow.json`)
	wait.Until(c, "the run waits for its pod", func() bool {
		return strings.Contains(c.run("kubectl -n billing get pods --field-selector status.phase=Pending -o name"), "postgresql")
	})
}

func upgradeFromLastRelease(c *company) {
	const (
		teamPods   = "kubectl -n billing get pods -o jsonpath='{.items[*].metadata.uid}'"
		operations = `kubectl exec store -- env PGPASSWORD=store-password psql -U radial postgres -Atc \
			"SELECT id FROM operations WHERE resource_key LIKE '%/slow' AND ended = 0"`
	)
	pods, running := c.run(teamPods), c.run(operations)

	c.run("rm bin/radial")
	c.env = append(c.env, "TAG=dev")
	c.follow(upgradePage, "Prepare")
	c.follow(upgradePage, "Back up and upgrade")
	c.run("kubectl -n radial-system rollout status deployment/radial-workers --timeout=5m")
	c.checkServer("dev")

	wait.Until(c, "the team's database has this version's recipe", func() bool {
		return strings.Contains(c.run("kubectl -n billing get configmaps -o name"), "-scripts")
	})
	c.expect("radial recipe rollout status default -e production --resource-type Radius.Data/postgreSqlDatabases", "Succeeded")
	if after := c.run(teamPods); after != pods {
		c.Errorf("the upgrade has changed the team's pods from %s to %s", pods, after)
	}
	if after := c.run(operations); running == "" || after != running {
		c.Errorf("the running operation is %q after the upgrade, want %q", after, running)
	}
	c.run("kubectl label nodes --all pool=data && radial wait recipe/slow -n billing")
	c.run("radial doctor -A")
}

// addDatabase requests one that is newer than the backup.
func addDatabase(c *company) {
	c.run("sed 's/name: db/name: newer/' db.yaml | kubectl -n billing apply -f -")
	c.startClient("newer")
}

func returnByTheBackup(c *company) {
	c.run(`ln -s "$RELEASE/radial" bin/radial
		kubectl exec store -- env PGPASSWORD=store-password createdb -U radial restored`)
	c.env = append(c.env, "DATABASE_URL="+fmt.Sprintf(storeURL, "restored"))
	c.follow(upgradePage, "Return by the backup")

	c.expect("radial store diff -o json", `"paused": true`, "newer")
	c.checkClients()
	const serverPods = "kubectl -n billing get pods -l app.kubernetes.io/name=postgresql -o jsonpath='{.items[*].metadata.uid}'"
	pods := c.run(serverPods)
	c.run("radial store resume --force")
	c.checkServer("old")
	c.run("radial wait recipe/newer -n billing && radial wait recipe/slow -n billing")
	c.expect("radial resource list -e production", "newer")
	if after := c.run(serverPods); after != pods {
		c.Errorf("the earlier recipes have changed the databases' pods from %s to %s", pods, after)
	}
}
