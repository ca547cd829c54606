//go:build integration && slow

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// company is an installation with authentication, a controller and the environment production. Each person is the ServiceAccount
// NAME/default, and has a context and a kubeconfig of that name. The current context is root.
type company struct {
	*session
	cluster *clustertest.Cluster
	// address is the URL of the server.
	address string
}

func newCompany(t *testing.T, people ...string) company {
	t.Parallel()
	c := company{session: &session{t: t, dir: t.TempDir()}, cluster: clustertest.Dedicated(t, 1)[0]}
	clustertest.WriteKubeconfig(t, filepath.Join(c.dir, "root"), c.cluster.Config)
	registry, stop, err := ocitest.Start(proctest.Program(t, "registry"), t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(stop)
	c.configure = append(c.configure, func(server *exec.Cmd) {
		server.Args = append(server.Args, "--developer-mode=false", "--kubeconfig", filepath.Join(c.dir, "root"), "--metrics-listen", "0",
			"--tls-self-made", filepath.Join(c.dir, "tls"), "--roots", "serviceAccount:root/default", "--allow-private-addresses", registry,
			"--controllers", "local=serviceAccount:radial-system/radial-controller")
	})
	c.startServer()
	t.Cleanup(c.stopServer)
	c.address = c.url
	for _, name := range append(people, "root") {
		c.mustKubectl("root", "", "create namespace "+name)
		wait.For(t, "the account of "+name, func() error {
			token, err := c.kubectl("root", "", "create token default -n "+name)
			if err == nil && name != "root" {
				clustertest.WriteKubeconfig(t, filepath.Join(c.dir, name), clustertest.WithToken(c.cluster.Config, strings.TrimSpace(token)))
			}
			return err
		})
		c.run("login " + c.address + " --name " + name + " --ca-file tls/ca.crt --kubeconfig root --account " + name + "/default")
	}
	c.url = "" // Commands use a context.
	c.run("init --kubeconfig root --plain-http --recipe-registry " + registry + "/recipes")
	c.run("env create production --from default --kubeconfig root")

	c.write("token", c.mustKubectl("root", "", "create token radial-controller -n radial-system --audience radial"))
	// Admission lets only this account release a rollout.
	account := strings.TrimSpace(c.mustKubectl("root", "", "create token radial-controller -n radial-system"))
	clustertest.WriteKubeconfig(t, filepath.Join(c.dir, "controller"), clustertest.WithToken(c.cluster.Config, account))
	command := exec.Command(proctest.Program(t, "radial-controller"), "--kubeconfig", "controller", "--server", c.address,
		"--server-ca-file", "tls/ca.crt", "--server-token-file", "token", "--health-listen", "0", "--metrics-listen", "0")
	command.Dir = c.dir
	controller, err := proctest.Start(command, filepath.Join(c.dir, "controller.log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(controller.Terminate)
	return c
}

func (c company) kubectl(person, stdin, line string) (string, error) {
	cmd := exec.Command(proctest.Program(c.t, "kubectl"), strings.Fields("--kubeconfig "+person+" "+line)...)
	cmd.Dir, cmd.Env, cmd.Stdin = c.dir, []string{"HOME=" + c.dir}, strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c company) mustKubectl(person, stdin, line string) string {
	c.t.Helper()
	out, err := c.kubectl(person, stdin, line)
	if err != nil {
		c.t.Fatalf("kubectl %s as %s: %v\n%s", line, person, err, out)
	}
	return out
}

// refuses runs a command that must fail with a message that matches a pattern.
func (c company) refuses(code int, line, pattern string) *process {
	c.t.Helper()
	p := c.start(line)
	p.exits(code)
	p.err.await(pattern)
	return p
}

// state describes all that radial team create could write.
func (c company) state() string {
	return c.run("role list -o json") + c.run("group list -o json") + c.run("env list -o json") +
		c.mustKubectl("root", "", "get namespaces,roles,rolebindings -A -o name")
}

func createTeam(name, person string) string {
	return "team create " + name + " -e production --kubeconfig root --member group:system:serviceaccounts:" + person
}

const (
	teamRecipe = "{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, " +
		"spec: {type: Radius.Data/redisCaches, environment: production, secretName: db}}"
	teamTemplate = `extension radius
param environment string
resource app 'Radius.Core/applications@2025-08-01-preview' = { name: 'search', properties: { environment: environment } }
resource db 'Radius.Data/redisCaches@2025-08-01-preview' = { name: 'db', properties: { application: app.id, environment: environment } }
`
)

func TestTeamsMakeTheirFirstRequestsAndStayApart(t *testing.T) {
	c := newCompany(t, "ann", "bob", "cyd")
	before := c.state()
	if got := c.run(createTeam("billing", "ann") + " --dry-run"); strings.Count(got, "would be created") != 7 || c.state() != before {
		t.Errorf("the preview changed something, or does not list seven steps:\n%s", got)
	}
	teams := []struct{ name, person, flags, namespace, environment string }{
		{"billing", "ann", "", "billing", "production"}, {"shop", "bob", "", "shop", "production"},
		{"search", "cyd", " --own-environment", "search-production", "search-production"},
	}
	for _, team := range teams {
		c.run(createTeam(team.name, team.person) + team.flags)
		before := c.state()
		if got := c.run(createTeam(team.name, team.person) + team.flags); strings.Contains(got, "created") || c.state() != before {
			t.Errorf("repeating the command changed something:\n%s", got)
		}
	}
	for _, team := range teams[:2] {
		wait.For(t, "the rights of "+team.person, func() error {
			_, err := c.kubectl(team.person, teamRecipe, "apply -f - -n "+team.namespace)
			return err
		})
		c.run("wait recipe/db -n " + team.namespace + " --kubeconfig " + team.person + " --context " + team.person)
		c.run("catalog -e production --context " + team.person)
	}
	c.write("search.bicep", teamTemplate)
	c.run("stack apply search -f search.bicep -e search-production --context cyd")

	for _, team := range teams {
		as := " --context " + team.person
		c.mustKubectl(team.person, "", "get secrets -n "+team.namespace)
		if got := c.run("app list -o jsonpath={[*].name}" + as); strings.TrimSpace(got) != team.name {
			t.Errorf("%s sees the applications %q, want only %s", team.person, got, team.name)
		}
		own := strings.TrimSpace(c.run("resource list Radius.Data/redisCaches -o name" + as))
		c.run("resource show " + own + as)
		c.refuses(1, "env update "+team.environment+" --allow-namespace x"+as, "has no role")
		for _, other := range teams {
			if other == team {
				continue
			}
			c.refuses(1, "resource show "+own+" --context "+other.person, "has no role")
			c.refuses(1, "resource delete "+own+" --yes --context "+other.person, "has no role")
			for _, line := range []string{"get secrets", "delete recipe db", "create configmap x"} {
				if out, err := c.kubectl(other.person, "", line+" -n "+team.namespace); err == nil || !strings.Contains(out, "forbidden") {
					t.Errorf("%s may %s in namespace %s: %s", other.person, line, team.namespace, out)
				}
			}
		}
	}

	before = c.state()
	c.refuses(1, createTeam("other", "bob")+" -n billing --use-existing", `belongs to team "billing"`)
	c.refuses(1, createTeam("ann", "bob"), "namespace ann exists")
	c.refuses(1, createTeam("other", "cyd"), "could run pods")
	c.refuses(1, createTeam("other", "ann")+" --own-environment", "could run pods")
	c.refuses(1, createTeam("other", "ann")+" --context ann", "has no role")
	c.refuses(1, createTeam("other", "ann")+" --kubeconfig ann", "forbidden")
	if c.state() != before {
		t.Error("a refused command has changed something")
	}
}

func TestInterruptedTeamIsCompletedAfterApproval(t *testing.T) {
	c := newCompany(t, "ann", "bob", "clerk")
	c.run("role assign serviceAccount:bob/default Approver")
	c.run("env update production --approval All")
	if got := c.run(createTeam("billing", "ann") + " --dry-run"); !strings.Contains(got, "after approval") {
		t.Errorf("the preview does not mention the approval:\n%s", got)
	}
	first := c.start(createTeam("billing", "ann"))
	first.err.await("waits for the approval")
	first.signal(os.Interrupt)
	first.exits(130)
	first.out.await(`^namespace billing +created(?s:.*)^access to environment production +not finished`)
	got := c.run("role list") + c.run("env list") + c.mustKubectl("root", "", "get rolebindings -n billing")
	if strings.Contains(got, ":ann") || strings.Contains(got, ",billing") || strings.Contains(got, "radial-team") {
		t.Errorf("the team has rights before the approval:\n%s", got)
	}
	c.run("plan approve " + c.run("plan list -o name") + " --context bob")

	// This caller may create roles, but lacks the rights that the team's role has.
	c.mustKubectl("root", "", "create clusterrole clerk --verb get,create --resource namespaces,roles,rolebindings")
	c.mustKubectl("root", "", "create clusterrolebinding clerk --clusterrole clerk --serviceaccount clerk:default")
	wait.For(t, "the rights of the clerk", func() error {
		_, err := c.kubectl("clerk", "", "get namespace billing")
		return err
	})
	second := c.refuses(1, createTeam("billing", "ann")+" --kubeconfig clerk", "not currently held")
	second.out.await(`^access to environment production +created`)

	third := c.start(createTeam("billing", "ann"))
	third.exits(0)
	third.out.await(`^access to environment production +unchanged(?s:.*)^RoleBinding radial-team-edit +created`)
	added := c.start(createTeam("billing", "bob"))
	added.exits(0)
	added.out.await(`^RoleBinding radial-team-edit +changed`)
	for _, person := range []string{"ann", "bob"} {
		wait.For(t, "the rights of "+person, func() error {
			_, err := c.kubectl(person, "", "get recipes,secrets -n billing")
			return err
		})
	}
}
