//go:build integration && slow

package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/testenv/crdtest"
	"github.com/radial-project/radial/internal/testenv/doctest"
	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// guides is a company in which ann is a member of the team shop, and bob one of the team billing.
type guides struct {
	company
	prelude string
}

// guidePrelude defines the commands of a person's terminal. api sends a request of the dashboard.
const guidePrelude = `set -eo pipefail
kubectl() { %q "$@"; }
helm() { %q "$@"; }
api() {
	token=$(kubectl --kubeconfig root create token default -n "$RADIAL_CONTEXT" --audience radial)
	curl -sS --fail-with-body --noproxy '*' --cacert tls/ca.crt -H "Authorization: Bearer $token" "%s$1&api-version=2023-10-01-preview"
}
`

// refusal matches the errors of Kubernetes and of Radial, which hides what a caller may not read.
var refusal = regexp.MustCompile(`(?i)forbidden|has no role|may not|does not exist|there is no|no .* named|no permission`)

func (g guides) shell(person, script string) *exec.Cmd {
	cmd := exec.Command("bash", "-c", g.prelude+script)
	cmd.Dir, cmd.Env = g.dir, g.command("", "RADIAL_CONTEXT="+person, "KUBECONFIG="+filepath.Join(g.dir, person)).Env
	return cmd
}

// as runs a script that must succeed, and returns all that it prints.
func (g guides) as(person, script string) string {
	g.t.Helper()
	out, err := g.shell(person, script).CombinedOutput()
	if err != nil {
		g.t.Errorf("%s cannot run %s: %v\n%s", person, script, err, out)
	}
	return string(out)
}

// refused checks that the second team cannot take a step. A wait for something invisible ends only with its timeout.
func (g guides) refused(step string) {
	g.t.Helper()
	if strings.HasPrefix(step, "radial wait") {
		step += " --timeout 2s"
	}
	if out, err := g.shell("bob", step).CombinedOutput(); err == nil || !refusal.Match(out) {
		g.t.Errorf("the second team is not refused %s: %v\n%s", step, err, out)
	}
}

// take checks that only the member can take each step, and returns the output of the last.
func (g guides) take(steps ...string) (out string) {
	g.t.Helper()
	for _, step := range steps {
		g.refused(step)
		if strings.HasPrefix(step, "radial wait") {
			step += " --timeout 1m"
		}
		out = g.as("ann", step)
	}
	return out
}

// shows checks that a step which everybody may take shows a text only to the member.
func (g guides) shows(step, text string) {
	g.t.Helper()
	if out := g.as("bob", step); strings.Contains(out, text) {
		g.t.Errorf("%s shows %q to the second team:\n%s", step, text, out)
	}
	if out := g.as("ann", step); !strings.Contains(out, text) {
		g.t.Errorf("%s does not show %q to the member:\n%s", step, text, out)
	}
}

// startsJob checks that only the member gets a step's Job to run. The simulated node runs no program, so the Job has no result.
func (g guides) startsJob(step string) {
	g.t.Helper()
	g.refused(step)
	p := g.start(strings.TrimPrefix(step, "radial ") + " --context ann --kubeconfig ann")
	wait.Until(g.t, "the Job of "+step+" runs", func() bool {
		return strings.Contains(p.err.String(), "Error") ||
			g.mustKubectl("root", "", "get pods -n shop -o name -l job-name --field-selector status.phase=Running") != ""
	})
	// A copy executes a command in its pod. The API server allows that, and the simulated node then answers with 404.
	if said := p.err.String(); strings.Contains(said, "Error") && !strings.Contains(said, "unable to upgrade connection: 404") {
		g.t.Errorf("the member cannot run %s:\n%s", step, p.err)
	}

	_ = p.cmd.Process.Signal(os.Interrupt) // The command may have ended.
	_ = p.cmd.Wait()
	g.as("ann", "kubectl delete jobs,pods -l job-name && kubectl delete jobs --all")
}

// follow takes the steps of a section as they are printed.
func (g guides) follow(page, title string) {
	g.t.Helper()
	for _, step := range doctest.Steps(doctest.Section(g.t, "docs/guides/"+page+".md", title)) {
		command, _, _ := strings.Cut(step.Command, " #")
		g.take(command)
	}
}

// save writes a page's YAML block with an index to a file.
func (g guides) save(page string, index int, name string) {
	g.t.Helper()
	text, err := os.ReadFile("../../docs/guides/" + page + ".md")
	if err != nil {
		g.t.Fatal(err)
	}
	block, _, _ := strings.Cut(strings.Split(string(text), "```yaml\n")[index+1], "```")
	g.write(name, block)
}

// teamGuides has the steps of the guides for application teams. Each builds on those before it.
var teamGuides = []struct {
	pages  string
	follow func(guides)
}{
	{"gitops", func(g guides) {
		g.as("ann", `mkdir -p chart/templates && echo '{apiVersion: v2, name: shop, version: 1.0.0}' > chart/Chart.yaml`)
		g.write("chart/templates/all.yaml", strings.Replace(unplacedChart, "image: web", `image: "web:{{ .Release.Revision }}"`, 1))
		g.take("helm upgrade --install shop ./chart -n shop", "radial wait recipe/db")
		g.follow("bundled-recipes", "Add a connection")
	}},
	{"dashboard troubleshooting", func(g guides) {
		g.shows("radial app list", "shop")
		g.shows("radial graph -e production -o mermaid", "web")
		g.shows("radial operation list", "web")
		g.take("radial show shop -e production", "radial why shop -e production", "radial wait app/shop -e production", "radial graph app/shop",
			"radial logs shop -e production --tail 20", "radial run web -e production -- printenv CONNECTION_DB_HOST",
			"radial run db -e production -- printenv CONNECTION_DB_HOST")
		g.refused("radial port-forward db -e production")
		forward := g.start("port-forward db :5432 -e production --context ann --kubeconfig ann")
		wait.Until(g.t, "the port is forwarded", func() bool {
			return strings.Contains(forward.out.String()+forward.err.String(), "Forwarding")
		})
		g.as("ann", "radial catalog postgreSqlDatabases -e production && radial doctor -n shop")
	}},
	{"validate", func(g guides) {
		// Every team may read the offer, so nobody is refused these steps.
		g.as("ann", `helm template shop ./chart | radial validate - -e production
			radial catalog -e production -o schema > schema.json
			helm template shop ./chart | radial validate - --schema schema.json`)
		const compare = " | radial validate - -n shop --release shop --fail-on-loss"
		g.take("helm template shop ./chart -n shop" + compare)
		renamed := g.as("ann", "! (helm template shop ./chart -n shop | sed 's/\\bdb\\b/orders/g'"+compare+") 2>&1")
		if !strings.Contains(renamed, "continues: db") {
			g.t.Errorf("a renamed Recipe is not named:\n%s", renamed)
		}
		if !strings.Contains(renamed, "In environment production, the deletion of db") || strings.Contains(renamed, "look for a database") {
			g.t.Errorf("a member gets no answer about approval, or may not look for a sub-chart's database:\n%s", renamed)
		}
	}},
	{"dashboard embed-the-graph", func(g guides) { g.inspect("production-shop", "shop") }},
	{"watch-and-isolate", func(g guides) {
		g.save("watch-and-isolate", 1, "exporter.yaml")
		g.take("kubectl apply -f exporter.yaml", "radial wait deployment/db-exporter",
			"echo '{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: db}, spec: {podSelector: {}}}' | kubectl create -f -",
			"kubectl delete deployment/db-exporter networkpolicy/db --cascade=foreground")
	}},
	{"outages", func(g guides) {
		g.take("helm upgrade shop ./chart", "helm rollback shop -n shop", "radial wait deployment/web -n shop",
			"kubectl label deployment/web radapp.io/bypass-hold=true", "kubectl label deployment/web radapp.io/bypass-hold-")
	}},
	{"migrations", func(g guides) {
		g.save("migrations", 0, "chart/templates/job.yaml")
		g.take("helm template shop ./chart -s templates/job.yaml --set image=web | kubectl apply -f -",
			"kubectl wait job/shop-migrate --for jsonpath={.status.ready}=1", "kubectl delete job shop-migrate --cascade=foreground")
	}},
	{"drift", func(g guides) {
		g.take(`kubectl get services -o yaml |
			kubectl patch -f - --type json -p '[{op: replace, path: /spec/ports/0/targetPort, value: 7777}]'`)
		g.shows("radial drift check -e production", "7777")
		g.shows("radial drift -e production", "db")
		g.take("radial drift repair db -e production", "radial drift check db -e production --exit-code")
	}},
	{"bundled-recipes", func(g guides) {
		g.save("bundled-recipes", 0, "orders.yaml")
		g.follow("bundled-recipes", "Request it")
		g.follow("bundled-recipes", "Grow a volume")
	}},
	{"existing-database", func(g guides) {
		g.save("existing-database", 0, "postgres.yaml")
		g.take("kubectl create secret generic postgres-login --from-literal=password=first",
			"sed s/db.example.com/127.0.0.1/ postgres.yaml | kubectl apply -f -", "radial wait recipe/postgres",
			`kubectl patch secret postgres-login -p '{"stringData": {"password": "second"}}'`)
	}},
	{"move-data", func(g guides) {
		g.startsJob("radial resource copy postgres orders -n shop")
		g.follow("move-data", "Switch the workload")
	}},
	{"database-backups", func(g guides) {
		g.take("kubectl create secret generic keys --from-literal=accountName=a --from-literal=accountKey=b",
			`kubectl patch recipe orders --type merge -p '{"spec":{"parameters":{"backupBucket":"http://127.0.0.1/b","backupSecret":"keys"}}}'`,
			"radial wait recipe/orders", "radial show orders")
		for _, verb := range []string{"create", "list", "verify", "restore"} {
			g.startsJob("radial backup " + verb + " postgreSqlDatabases orders")
		}
	}},
	{"rotate-a-password", func(g guides) {
		g.take("radial resource rotate-password orders --dry-run")
		g.startsJob("radial resource rotate-password orders --yes")
	}},
	{"third-party-charts", func(g guides) {
		g.as("ann", "mkdir -p site/templates && cp chart/Chart.yaml site")
		g.save("third-party-charts", 1, "site/templates/database.yaml")
		g.take("helm install site ./site", "radial wait recipe/blog-db", "kubectl get service/blog-db secret/blog-db")
	}},
	{"recovery", func(g guides) {
		g.take("kubectl delete recipe blog-db")
		var entry string
		wait.Until(g.t, "the database can be recovered", func() bool {
			entry = strings.TrimSpace(g.run("recovery list -o name"))
			return entry != ""
		})
		g.shows("radial recovery list -e production", "blog-db")
		g.take("radial recovery undelete "+entry+" --yes", "helm upgrade site ./site", "radial wait recipe/blog-db")
	}},
	{"recovery", func(g guides) {
		g.save("recovery", 0, "renamed.yaml")
		g.take("sed s/orders/renamed/ renamed.yaml | kubectl apply -f -", "kubectl delete recipe db", "radial wait recipe/renamed")
	}},
	{"recovery", func(g guides) {
		g.write("notes.yaml", "{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: notes}, "+
			"spec: {type: Radius.Data/postgreSqlDatabases, secretName: notes}}")
		g.take("kubectl apply -f notes.yaml", "radial wait recipe/notes",
			`kubectl patch recipe notes --type merge -p '{"spec":{"parameters":{"database":"other"}}}'`,
			"kubectl wait recipe/notes --for condition=Stalled --timeout 1m")
		consent := regexp.MustCompile("radial recovery acknowledge [0-9a-f]+").FindString(g.take("kubectl get recipe notes -o json"))
		g.take(consent, "kubectl wait recipe/notes --for condition=Ready --timeout 1m")
	}},
	{"adopt-a-namespace", func(g guides) {
		g.take("kubectl create deployment api --image api", "kubectl annotate deployment api meta.helm.sh/release-name=backend",
			"radial adopt -n shop --dry-run", "radial adopt -n shop", "radial wait deployment/api", "radial show api -e production")
	}},
	{"dependencies", func(g guides) {
		g.take("kubectl expose deployment api --port 80", "kubectl create deployment front --image front",
			"kubectl set env deployment/front API_URL=http://api PAYMENTS_URL=https://api.pay.example",
			"kubectl annotate deployment front radapp.io/enabled=true radapp.io/uses-web=workload:shop/web", "radial wait deployment/front")
		g.refused("radial show front -e production")
		wait.For(g.t, "the member sees the found edge and the external host", func() error {
			out := g.as("ann", "radial show front -e production")
			return wait.Unless(strings.Contains(out, "variable API_URL") && strings.Contains(out, "api.pay.example"), "got:\n%s", out)
		})
		g.take("kubectl delete deployment/front service/api")
	}},
	{"shared-postgresql", func(g guides) {
		server, err := pgx.ParseConfig(pgtest.Start(g.t).DSN("postgres"))
		if err != nil {
			g.t.Fatal(err)
		}
		g.request("postgresql-shared", "reports",
			fmt.Sprint("-p host=127.0.0.1 -p sslMode=disable -p adminPassword=unchecked -p port=", server.Port))
		g.take("radial wait recipe/reports", "radial show reports", "radial run reports -- psql -c 'CREATE TABLE sales ()'",
			"radial resource rotate-password reports --yes", "radial run reports -- psql -c 'TABLE sales'")
		g.startsJob("radial backup create reports --bucket http://127.0.0.1/b --bucket-secret keys")
	}},
	{"cloudnativepg", func(g guides) {
		// The operator needs a real node, on which test/runbooks takes the further steps with the role edit.
		for _, kind := range []string{"Cluster", "Backup", "ScheduledBackup"} {
			crdtest.Schemaless(g.t, g.cluster.Config, "postgresql.cnpg.io", "v1", kind)
		}
		g.request("cloudnativepg", "ledger", "")
		wait.For(g.t, "the Cluster", func() error { return g.shell("ann", "kubectl get clusters.postgresql.cnpg.io -o name | grep .").Run() })
		g.take("kubectl get clusters.postgresql.cnpg.io", "radial show ledger",
			"echo '{apiVersion: postgresql.cnpg.io/v1, kind: Backup, metadata: {name: first}}' | kubectl create -f -",
			`kubectl patch recipe ledger --type merge -p '{"spec":{"parameters":{"settings":{"max_connections":200}}}}'`)
	}},
	{"pull-requests", func(g guides) {
		g.as("root", `radial env create previews --from default
			radial team create shop -e previews -n 'shop-pr-*' --member group:system:serviceaccounts:ann
			radial team create billing -e previews -n 'billing-pr-*' --member group:system:serviceaccounts:bob
			kubectl create namespace shop-pr-42
			kubectl annotate namespace shop-pr-42 radapp.io/fixed-environment=previews`)
		early := g.start("wait app/shop-pr-42 -e previews --context ann")
		group := g.install("shop-pr-42")
		early.exits(0)
		g.take("radial wait app/shop-pr-42 -e previews", "radial why shop-pr-42 -e previews", "radial drift check db -e previews --exit-code")
		g.inspect(group, "shop-pr-42")
	}},
}

// request lets an administrator register a bundled recipe for PostgreSQL, and the member select it.
func (g guides) request(recipe, name, flags string) {
	g.t.Helper()
	const postgres = "Radius.Data/postgreSqlDatabases"
	g.run(fmt.Sprintf("recipe register %s -e production --template-path builtin:%[1]s --resource-type %s %s", recipe, postgres, flags))
	g.write("request.yaml", fmt.Sprintf("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: %s}, spec: {type: %s, recipe: %s}}",
		name, postgres, recipe))
	g.take("kubectl apply -f request.yaml")
}

// inspect reads the objects, the YAML and the log of the workload web, as the dashboard does.
func (g guides) inspect(group, namespace string) {
	g.t.Helper()
	web := "/planes/radius/local/resourceGroups/" + group + "/providers/Applications.Core/containers/web"
	objects := g.take("api '" + arm.ObjectsPath + "?id=" + web + "'")
	query := "?resource=" + web + "&object=" + regexp.MustCompile(`/planes/[^"]*/`+namespace+`/[^"]*/Pod/[^"]*`).FindString(objects)
	g.take("api '"+arm.ObjectYAMLPath+query+"'", "api '"+arm.PodLogPath+query+"'")
}

// The pods are simulated, so a backup, a copy and a rotation only have to start their Jobs. The shared PostgreSQL server is real, and
// CloudNativePG has only its kinds.
func TestMemberFollowsEveryGuideAndASecondTeamIsRefused(t *testing.T) {
	g := guides{company: newCompany(t, "ann", "bob")}
	g.prelude = fmt.Sprintf(guidePrelude, proctest.Program(t, "kubectl"), proctest.Program(t, "helm"), g.address)
	g.run(createTeam("shop", "ann"))
	g.run(createTeam("billing", "bob"))
	for _, person := range []string{"ann", "bob"} {
		g.as(person, "kubectl config set-context --current --namespace shop")
	}
	wait.For(t, "the rights of the member", func() error { return g.shell("ann", "kubectl get recipes,secrets").Run() })

	for _, guide := range teamGuides {
		t.Log("Following", guide.pages)
		guide.follow(g)
	}
}

func TestEveryGuideForApplicationsHasAMembersSteps(t *testing.T) {
	var covered []string
	for _, guide := range teamGuides {
		covered = append(covered, strings.Fields(guide.pages)...)
	}

	var listed string
	for _, group := range []string{"Connect a database", "Deploy", "Protect data", "Observe"} {
		listed += doctest.Section(t, "docs/README.md", group)
	}
	for _, link := range regexp.MustCompile(`guides/([a-z-]+)\.md`).FindAllStringSubmatch(listed, -1) {
		if !slices.Contains(covered, link[1]) {
			t.Errorf("teamGuides has no steps for %s", link[0])
		}
	}
}
