//go:build integration && slow

package operate

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/oidctest"
	"github.com/radial-project/radial/internal/testenv/podtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

const (
	lostPage = "operate/lost-cluster"
	// bucketAddress takes the place of s3.example.com. It is on the node, like the issuer.
	bucketAddress = "10.244.7.1:7171"
)

// A machine has one real node, so production, its drill and its successor run one after another. Only the office outlasts them.
func TestALostClusterReturnsFromItsBucketsOnARealNode(t *testing.T) {
	if !proctest.Isolate(t, 30*time.Minute) {
		return
	}
	office := newOffice(t)
	podtest.PushImage(t, office.hub, "rclone:1.73", "rclone/rclone:1.73")
	office.prepareProduction()

	var rows string
	if !t.Run("production", func(t *testing.T) { rows = runProduction(office.withProductionCluster(t)) }) || rows == "" {
		return
	}
	office.run("find buckets -type f -exec sha256sum {} + >production.sums")

	t.Run("a drill", func(t *testing.T) {
		c := office.withProductionCluster(t)
		steps := c.steps(lostPage, "1. Bring Radial back")
		c.perform(steps[0], c.steps(lostPage, "A drill")[0])
		c.awaitProxy()
		c.perform(steps[2])
		c.follow(lostPage, "2. Request the databases, without their clients")
		c.run("radial wait recipe/db -n billing && radial wait recipe/ledger -n billing")
		c.runSchedules("backup") // Neither this restore nor the next may take the backups of the empty databases.
		c.killRestore()
		c.expect("radial backup restore --all -e production", "It was restored at", "It has the data of backup")
		c.startClients(rows)
		c.run("sha256sum --check --quiet production.sums")
	})

	t.Run("the successor", func(t *testing.T) {
		c := office.withProductionCluster(t)
		steps := c.steps(lostPage, "1. Bring Radial back")
		c.perform(steps[:2]...)
		c.awaitProxy()
		c.perform(steps[2])
		c.follow(lostPage, "2. Request the databases, without their clients")
		c.follow(lostPage, "3. Restore all databases")
		c.startClients(rows)
		if reports := c.run("radial recovery abandoned -o json"); strings.Contains(reports, "postgreSqlDatabases") {
			t.Errorf("the data of a restored database is still reported as lost: %s", reports)
		}

		newer := c.queryBoth(addRows + "; " + allRows)
		c.expect("radial backup restore --all -e production", "HasData")
		if got := c.queryBoth(allRows); got != newer {
			t.Errorf("after the repeated command, the application reads %s, want %s", got, newer)
		}

		c.runSchedules("backup")
		c.run("sha256sum --check --quiet production.sums")
		c.expect("! radial backup restore db --in-place --yes 2>&1", "choose one with --backup")
		c.expect("radial backup list db", "other data")
		oldest := strings.Fields(c.run("radial backup list db -o name"))[0]
		c.run("radial backup delete db --yes --backup " + oldest + " && test ! -e buckets/databases/production/" + oldest + "/MANIFEST")
	})
}

// prepareProduction starts the buckets, and saves the files that the installation's page asks for. No Prometheus Operator runs.
func (c *company) prepareProduction() {
	c.run(`mkdir -p buckets/{radial-store,databases} && cp -r examples/production testdata/billing .
		sed -i -e 's|https://s3.example.com|http://` + bucketAddress + `|; s|sso.example.com|` + issuerAddress + `|' \
			-e 's|s3.example.com|10.244.7.1|; s|^image:|&\n  pullSecrets: [registry]|; /^monitoring:/,$d' production/*.yaml
		{ echo 'privateCA: |' && sed 's/^/  /' company.crt; } >>production/values.yaml
		cd production/secrets && mkdir billing-keys
		echo company >billing-keys/accountName && echo bucket-key >billing-keys/accountKey && echo us-east-1 >billing-keys/region
		cp billing-keys/* . && cp ../../company.crt tls.crt && cp ../../company.key tls.key
		echo dashboard-secret >clientSecret
		echo 'postgres://radial:store-password@store.default.svc/postgres?sslmode=disable' >database-url`)

	_, port, _ := strings.Cut(bucketAddress, ":")
	gateway, err := proctest.Start(exec.Command(proctest.Program(c, "versitygw"),
		"--access", "company", "--secret", "bucket-key", "--port", ":"+port, "--quiet", "posix", c.path("buckets")), c.path("buckets.log"))
	c.must(err)
	c.Cleanup(gateway.Terminate)
}

// withProductionCluster returns the company with a new cluster that has an issuer, an empty PostgreSQL and the registry's login.
func (c *company) withProductionCluster(t *testing.T) *company {
	const administrator = "admin@example.com"
	c = c.withCluster(t)
	c.examples = strings.NewReplacer("sso.example.com", issuerAddress, "https://s3.example.com", "http://"+bucketAddress)
	issuer := oidctest.Start(c, oidctest.Options{
		Listen: issuerAddress, CertFile: c.path("company.crt"), KeyFile: c.path("company.key"),
		Users:   []oidctest.User{{Email: administrator, Groups: []string{"platform"}}},
		Clients: []oidctest.Client{{ID: "radial-cli", RedirectURIs: []string{"http://localhost:8000"}}},
	})
	c.env = append(c.env, "BROWSER="+issuer.Browser(c, administrator))
	c.run("kubectl apply -f testdata/store.yaml && kubectl wait pod/store --for=condition=Ready --timeout=3m")
	c.follow(installPage, registryLogin)
	return c
}

// runProduction installs Radial and a team's chart, takes and proves the backups, and returns what the application reads.
func runProduction(c *company) (rows string) {
	c.follow(installPage, "Push the images")
	for _, step := range c.steps("operate/production", "Install for production") {
		switch {
		case strings.HasPrefix(step.Command, "radial login"):
			c.awaitProxy()
		case strings.HasPrefix(step.Command, "radial backup create"):
			c.run("helm install billing ./billing -n billing --wait")
			rows = c.queryBoth("CREATE TABLE orders (id serial PRIMARY KEY, note text); " + addRows + "; " + allRows)
		case strings.HasPrefix(step.Command, "radial doctor"):
			c.expect(step.Command+" || :", "monitoring")
			continue
		}
		c.perform(step)
	}

	c.runSchedules("backup")
	c.runSchedules("verify")
	c.expect("radial backup verify ledger", "restores 1000 rows in 1 table")
	c.expect("! radial backup verify ledger --disk 1Ki 2>&1", "not verified", "too little room")
	c.expect("radial show ledger", "Last verified")
	c.run(`kubectl -n radial-system create job tonight --from=cronjob/radial-backup
		kubectl -n radial-system wait job/tonight --for=condition=Complete --timeout=3m`)
	return rows
}

// runSchedules runs the team's CronJobs whose names have a suffix.
func (c *company) runSchedules(suffix string) {
	c.run(`for cron in $(kubectl -n billing get cronjobs -o name | grep -e -` + suffix + `$); do
			kubectl -n billing create job "${cron#*/}-now" --from="$cron"
		done
		kubectl -n billing wait jobs --all --for=condition=Complete --timeout=3m`)
}

// killRestore kills the command while it restores the first database, and lets that Job finish.
func (c *company) killRestore() {
	c.run(`radial backup restore --all -e production &
		until job=$(kubectl -n billing get jobs -o name | grep -e '-restore$'); do kill -0 $! || exit; done
		kill -KILL $!
		kubectl -n billing wait "$job" --for=condition=Complete --timeout=3m`)
}

func (c *company) startClients(wantRows string) {
	c.follow(lostPage, "4. Start the clients")
	if got := c.queryBoth(allRows); got != wantRows {
		c.Errorf("the application reads %s, want %s", got, wantRows)
	}
}

// queryBoth runs SQL in both databases of the team's application.
func (c *company) queryBoth(sql string) string {
	return c.run(`kubectl -n billing exec deployment/web -- sh -ec '
		for url in "$CONNECTION_DB_URL" "$CONNECTION_LEDGER_URL"; do psql "$url" -qAtc "` + sql + `"; done'`)
}
