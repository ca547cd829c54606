//go:build integration && slow

package cli_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// unplacedChart names neither an environment nor an application.
const unplacedChart = `---
{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {type: Radius.Data/postgreSqlDatabases}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: {radapp.io/enabled: "true", radapp.io/connection-db: db}},
 spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}}}
`

// prints runs a command that must succeed, and whose output or warnings must match a pattern.
func (c company) prints(line, pattern string) {
	c.t.Helper()
	p := c.start(line)
	p.exits(0)
	if got := p.out.String() + p.err.String(); !regexp.MustCompile(pattern).MatchString(got) {
		c.t.Errorf("%s does not print %s:\n%s", line, pattern, got)
	}
}

// install applies unplacedChart, and returns the group of its database.
func (c company) install(namespace string) string {
	c.t.Helper()
	c.mustKubectl("root", unplacedChart, "apply -f - -n "+namespace)
	c.run("wait deployment/web --kubeconfig root -n " + namespace)
	scope := c.mustKubectl("root", "", "get recipe db -o jsonpath={.status.scope} -n "+namespace)
	return scope[strings.LastIndex(scope, "/")+1:]
}

// uninstall deletes unplacedChart, and returns the recovery entry of its database.
func (c company) uninstall(namespace, group string) (entry string) {
	c.t.Helper()
	c.mustKubectl("root", unplacedChart, "delete -f - -n "+namespace)
	wait.Until(c.t, "the database can be recovered", func() bool {
		entry = strings.TrimSpace(c.run("recovery list -o name -g " + group))
		return entry != ""
	})
	return entry
}

func TestTeamOperatesOnlyWhatIsItsOwn(t *testing.T) {
	c := newCompany(t, "ann", "bob", "cyd")
	create := createTeam("billing", "ann") + " -n money -a billing"
	c.run(create)
	c.run(createTeam("shop", "bob"))
	if got := c.install("money"); got != "production-billing" {
		t.Fatalf("the database is in group %s, want production-billing", got)
	}
	c.run("wait app/billing -e production --context ann")
	c.prints("team list --context ann", `MEMBERS\nbilling +production +money +billing +Operator +\S+\n$`)

	c.mustKubectl("root", "", "delete services --all -n money")
	c.run("drift repair db -g production-billing --context ann")
	c.run("drift check db -g production-billing --context ann")
	if c.mustKubectl("root", "", "get services -o name -n money") == "" {
		t.Error("the repair has not restored the Service")
	}
	c.refuses(1, "resource delete db -g production-billing --yes --context ann", "needs its own environment")
	c.refuses(1, "team delete billing --yes --kubeconfig ann --context ann", "has no role")

	entry := c.uninstall("money", "production-billing")
	c.prints("recovery list --context bob", "only an Owner of the environment")
	c.refuses(4, "recovery undelete nosuch --context bob", "only an Owner of the environment")
	c.refuses(4, "recovery undelete "+entry+" --yes --context bob", entry)
	c.run("recovery undelete " + entry + " --yes --context ann")
	c.install("money")
	entry = c.uninstall("money", "production-billing")

	c.run("team delete billing --yes --kubeconfig root")
	c.refuses(1, "app list --context ann", "has no role")
	c.prints("env list", "money")
	if got := c.mustKubectl("root", "", "get rolebindings -o name -n money"); got != "" {
		t.Errorf("the deleted team has left %s", got)
	}
	c.run(strings.Replace(create, ":ann", ":cyd", 1))
	c.refuses(4, "recovery undelete "+entry+" --yes --context cyd", entry)
	c.prints("recovery list", entry)

	c.run(createTeam("search", "ann") + " --own-environment")
	entry = c.uninstall("search-production", c.install("search-production"))
	c.run("recovery purge " + entry + " --yes --context ann")

	entry = c.uninstall("shop", c.install("shop"))
	c.run("env update production --approval Destructive")
	c.refuses(1, "recovery purge "+entry+" --yes --context bob", "only its Owners")
	c.prints("role assign user:dan Contributor -g production-shop", `Warning: .* other users: money\.`)
}

func TestTeamOperatesTheApplicationThatItsChartNames(t *testing.T) {
	c := newCompany(t, "ann", "bob", "cyd", "dan")
	c.run(createTeam("orders", "ann"))
	c.run(createTeam("shop", "bob"))
	const chart = `{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, ` +
		`spec: {type: Radius.Data/postgreSqlDatabases, application: blog}}`
	install := func(namespace, member string) {
		c.mustKubectl("root", chart, "apply -f - -n "+namespace)
		c.run("wait recipe/db --kubeconfig root -n " + namespace)
		c.run("wait app/blog -e production --settle 1s --context " + member)
	}
	uninstall := func(namespace, member string) (entry string) {
		c.mustKubectl("root", chart, "delete -f - -n "+namespace)
		wait.Until(t, "the member can recover the database", func() bool {
			entry = strings.TrimSpace(c.run("recovery list -o name --context " + member))
			return entry != ""
		})
		return entry
	}

	install("orders", "ann")
	c.prints("show db -e production --context ann", `Team: +orders`)
	c.run("drift check app/blog -e production --context ann")
	c.refuses(4, "show db -e production --context bob", "does not exist")
	c.refuses(4, "why db --context bob", "does not exist")
	c.prints("show app/blog --context ann", `Clients: +none is known\n +\(other teams may have further clients`)

	c.run("role assign serviceAccount:dan/default GraphReader")
	c.prints("app list --context dan", "no applications that you may read")
	c.refuses(4, "why db --context dan", "only the outline")
	c.refuses(4, "graph app/blog --context dan", "only the outline")
	c.refuses(4, "why nosuch --context dan", "does not exist")

	entry := uninstall("orders", "ann")
	c.run("recovery undelete " + entry + " --yes --context ann")
	install("orders", "ann")
	entry = uninstall("orders", "ann")

	// The other team takes the name of the application, so that its database gets the same id.
	install("shop", "bob")
	if got := c.run("recovery list -o name --context bob"); got != "" {
		t.Errorf("the other team sees the entries %s", got)
	}
	c.refuses(4, "recovery undelete "+entry+" --yes --context bob", entry)
	c.refuses(4, "recovery purge "+entry+" --yes --context bob", entry)
	c.refuses(1, "recovery undelete "+entry+" --yes --context ann", "")

	c.run("team delete orders --yes --kubeconfig root")
	c.run(createTeam("orders", "cyd"))
	c.refuses(4, "recovery undelete "+entry+" --yes --context cyd", entry)
}

func TestTeamsAndEnvironmentsAreKeptInFiles(t *testing.T) {
	c := newCompany(t, "ann", "bob")
	const applyEnvironment = "stack apply environments -f production.bicep -g default"
	c.write("production.bicep", c.run("env export production"))
	c.run(applyEnvironment)
	c.run(createTeam("billing", "ann"))
	if got := c.run("drift check stack/environments -g default"); strings.Contains(got, "allowedNamespaces") {
		t.Errorf("the team's namespace counts as drift:\n%s", got)
	}
	c.run("stack what-if environments -f production.bicep -g default --exit-code")
	c.run(applyEnvironment)
	c.install("billing")

	c.write("team.bicep", strings.Replace(c.run("team export billing"), ":ann", ":bob", 1))
	c.refuses(1, "stack apply team -f team.bicep -g default", "belongs in resource group production-billing")
	c.run("role assign serviceAccount:bob/default Owner -g production-billing")
	c.run("role assign serviceAccount:bob/default Contributor -g default")
	c.refuses(1, "stack apply team -f team.bicep -g production-billing --context bob", "may not assign")
	c.prints("stack apply team -f team.bicep -g production-billing", "serviceaccounts:ann from team billing does not end.*radial doctor")
	if got := c.mustKubectl("root", "", "get rolebinding radial-team -o yaml -n billing"); !strings.Contains(got, "radapp.io/team-members") {
		t.Errorf("radial doctor would take this binding for one of 0.4.0:\n%s", got)
	}
	c.prints("team show billing", "Members: +group:system:serviceaccounts:bob\n")
	c.refuses(1, "app list --context ann", "has no role")
	c.run("role revoke group:system:serviceaccounts:bob Operator -g production-billing --yes")
	c.prints("team show billing -o json", `"members": \[\]`)

	c.prints("env update production --disallow-namespace billing", `(?s)namespaces: production;.*team billing.*Recipe billing/db`)
	c.run("env update production --allow-namespace bill*")
	c.refuses(1, applyEnvironment, "add billing to allowedNamespaces")
	c.run("stack delete team -g production-billing --yes")
	c.prints(applyEnvironment, "namespace billing may no longer use.*Recipe db")
}

func TestEarlierTeamsAndDatabasesKeepWhatTheyHave(t *testing.T) {
	c := newCompany(t, "ann")
	const member = "group:system:serviceaccounts:ann"
	c.run("env update production --keep-data=false") // Otherwise the data returns before the member can undelete it.
	c.run(createTeam("billing", "ann"))
	c.prints("resource delete --yes "+c.run("team list -o name"), "They keep their access to namespace billing")
	c.run("role assign " + member + " Reader -g production-billing")
	c.run("role assign " + member + " Reader --scope " + c.run("env show production -o jsonpath={.id}"))

	entry := c.uninstall("billing", c.install("billing"))
	c.refuses(1, "recovery undelete "+entry+" --yes --context ann", "the role Operator")
	c.prints(createTeam("billing", "other"), "earlier role assignments of "+member+" +replaced")
	c.prints("recovery list -o name --context ann", entry)

	c.mustKubectl("root", "", "annotate namespace billing radapp.io/default-application=invoices")
	if got := c.install("billing"); got != "production-billing" {
		t.Errorf("the database is in group %s, although production-billing has its data", got)
	}
	c.run("recovery undelete " + entry + " --yes --context ann")
	c.run("team delete billing --yes --kubeconfig root")
	c.refuses(1, "app list --context ann", "has no role")

	c.run("env update production --allow-namespace pr-*")
	c.mustKubectl("root", "", "create namespace pr-1")
	c.mustKubectl("root", "", "annotate namespace pr-1 radapp.io/fixed-environment=production")
	group := c.install("pr-1")
	c.run("wait app/pr-1 -e production")
	c.mustKubectl("root", "", `patch recipe db -n pr-1 --type merge -p {"spec":{"deletionPolicy":"Retain"}}`)
	c.mustKubectl("root", unplacedChart, "delete -f - -n pr-1")
	c.mustKubectl("root", "", "annotate namespace pr-1 radapp.io/default-application=preview")
	if got := c.install("pr-1"); got != group {
		t.Errorf("the database is in group %s, although %s has a retained one", got, group)
	}
}

func TestTeamFromGitGetsItsNamespaceAndLosesALeaver(t *testing.T) {
	c := newCompany(t, "ann")
	c.run("env update default --allow-namespace *")
	c.run(createTeam("shop", "ann") + " --member user:bob")
	declare := func(name string) {
		c.write("team.bicep", strings.ReplaceAll(c.run("team export shop"), "shop", name))
		c.run("group create production-" + name)
		c.prints("stack apply team -f team.bicep -g production-"+name, "also need namespace "+name)
	}

	declare("pay")
	c.mustKubectl("root", "", "create namespace pay")
	c.mustKubectl("root", unplacedChart, "apply -f - -n pay")
	const advice = "team create pay -e production -n pay --use-existing"
	c.refuses(1, "wait recipe/db -n pay --kubeconfig root", advice)
	c.start("doctor -n pay --kubeconfig root -o json").out.await("OutsideTeamEnvironment")
	c.prints(advice+" --kubeconfig root", "waiting Recipes +resumed")
	c.mustKubectl("ann", "", "wait deployment/web -n pay --for condition=Available")
	c.prints("resource list -e production --context ann", `(?s)db.*web|web.*db`)

	c.mustKubectl("root", "", "create namespace old")
	c.uninstall("old", c.install("old"))
	declare("old")
	c.prints("team create old -e production --use-existing --kubeconfig root", "not pinned")
	if got := c.install("old"); got != "default-old" {
		t.Errorf("the database is in group %s, although default-old has its data", got)
	}
	wait.Until(t, "the Recipe has a warning", func() bool {
		return strings.Contains(c.mustKubectl("root", "", "get events -n old"), "OutsideTeamEnvironment")
	})

	declare("git")
	c.run("env update production --allow-namespace git")
	c.mustKubectl("root", c.run("team export git --kubernetes --kubeconfig root"), "apply -f -")
	if got := c.install("git"); got != "production-git" {
		t.Errorf("the exported namespace puts the database in group %s", got)
	}

	c.mustKubectl("root", "", "set subject rolebinding radial-team-edit --user guest -n shop")
	c.prints("role revoke user:bob Operator -g production-pay --yes", "Warning: user:bob may still read the Secrets of namespace pay")
	c.write("empty.bicep", "output none int = 0")
	c.prints("stack delete team -g production-git --yes", `user:bob\nThey keep their access to namespace git`)
	c.prints("stack apply team -f empty.bicep -g production-old", "They keep their access to namespace old")
	c.run(createTeam("shop", "ann") + " --member user:bob -a second")
	c.prints("role revoke user:bob Operator -g production-second --yes --kubeconfig root", "namespace shop, as a member of another team")
	c.prints("team delete shop -g production-second --yes --kubeconfig root", "keep their access to namespace shop")
	c.prints("role revoke user:bob --yes --kubeconfig root", "8 RoleBindings")
	got := c.run("role list") + c.mustKubectl("root", "", "get rolebindings -A -o jsonpath={..subjects}")
	if strings.Contains(got, "bob") || !strings.Contains(got, "guest") {
		t.Errorf("the leaver has kept a role, or somebody else has lost one:\n%s", got)
	}
	c.refuses(4, "role revoke user:bob --yes --kubeconfig root", "has no role")
	c.prints("group delete production-shop --cascade --yes", "They keep their access to namespace shop")
}
