//go:build integration && slow

package cli_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/wait"
)

// rotating is a company in which ann is a member of the team billing.
type rotating struct{ company }

const (
	rotateAsAnn    = "resource rotate-password db --yes --context ann --kubeconfig ann"
	rotationClient = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: %[1]s, annotations: {%s}}, spec: {
		selector: {matchLabels: {app: %[1]s}}, template: {metadata: {labels: {app: %[1]s}},
		spec: {containers: [{name: main, image: example.test/a, envFrom: [%[3]s]}]}}}}`
)

// newRotating requests the Recipe db, and connects the Deployment web to it.
func newRotating(t *testing.T, spec string) rotating {
	c := rotating{newCompany(t, "ann", "bob")}
	c.run(createTeam("billing", "ann"))
	c.apply("{apiVersion: radapp.io/v1, kind: Recipe, metadata: {name: db}, spec: {environment: production, secretName: db, " + spec + "}}")
	c.apply(fmt.Sprintf(rotationClient, "web", "radapp.io/connection-db: db, radapp.io/environment: production", ""))
	return c
}

func (c rotating) apply(manifest string) {
	c.mustKubectl("root", "---\n"+strings.Join(strings.Fields(manifest), " "), "-n billing apply -f -")
}

func (c rotating) k(line string) string {
	c.t.Helper()
	return c.mustKubectl("root", "", "-n billing "+line)
}

func (c rotating) secret(name, key string) string {
	out, _ := c.kubectl("root", "", "-n billing get secret "+name+" -o go-template={{.data."+key+"|base64decode}}")
	return out
}

func (c rotating) server() string {
	return c.k("get statefulsets -o jsonpath={.items[0].metadata.name}")
}

func (c rotating) serverVersion() string {
	return c.k("get statefulsets -o jsonpath={.items[0].metadata.generation}")
}

// awaitPassword waits until web has rolled out with a password.
func (c rotating) awaitPassword(want string) {
	c.t.Helper()
	wait.For(c.t, "the password of web", func() error {
		name := c.k(`get deployment web -o jsonpath={..env[?(@.name=="CONNECTION_DB_PASSWORD")].valueFrom.secretKeyRef.name}`)
		got := c.secret(name, "CONNECTION_DB_PASSWORD")
		return wait.Unless(got == want, "got %.80q, want %q", got, want)
	})
	c.run("wait deployment/web -n billing --kubeconfig root")
}

// awaitStep returns the running pod of a step, which the simulated node never ends by itself.
func (c rotating) awaitStep(p *process, step string) (pod string) {
	c.t.Helper()
	wait.For(c.t, "the step "+step, func() error {
		for pod = range strings.FieldsSeq(c.k("get pods -o name --field-selector status.phase=Running -l !ended")) {
			if strings.Contains(pod, "-"+step+"-") {
				return nil
			}
		}
		return fmt.Errorf("it has no pod, and the command says:\n%s", p.err)
	})
	return pod
}

func (c rotating) endStep(p *process, step, fate string) {
	c.t.Helper()
	c.k("patch " + c.awaitStep(p, step) + ` -p {"metadata":{"labels":{"ended":"true"},"annotations":{"fakenode/fate":"` + fate + `"}}}`)
}

func (c rotating) approve(p *process) {
	c.t.Helper()
	p.err.await("radial plan approve [0-9a-f]+")
	c.run("plan approve " + c.run(`plan list -o jsonpath={[?(@.state=="WaitingForApproval")].name}`))
}

func TestTeamMemberRotatesWithOneApprovalAndSurvivesKills(t *testing.T) {
	c := newRotating(t, "type: Radius.Data/redisCaches, parameters: {replicas: 2}")
	c.run("wait deployment/web -n billing --kubeconfig root")
	server, previous := c.server(), c.secret("db", "password")
	c.k("create secret generic copy --from-literal password=" + previous)
	c.apply(fmt.Sprintf(rotationClient, "reader", "", "{secretRef: {name: db}}"))
	c.apply(fmt.Sprintf(rotationClient, "copier", "", "{secretRef: {name: copy}}"))
	c.k("rollout status deployment/reader")
	c.run("env update production --approval All")

	id := strings.TrimSpace(c.run("resource show db -o name"))
	c.refuses(1, "resource rotate-password "+id+" --yes --context bob --kubeconfig bob", "no role")
	c.refuses(1, rotateAsAnn, `would lock out Deployment billing/copier \(it reads a copy of the password in Secret copy\):`)
	before := c.k("get secret " + server + " -o jsonpath={.data}")
	p := c.start(rotateAsAnn + " --force")
	p.err.await("approval")
	if c.k("get secret "+server+" -o jsonpath={.data}") != before || c.k("get jobs -o name") != "" {
		t.Fatal("the rotation began without its approval")
	}
	c.approve(p)

	for _, step := range []string{"prepare", "apply", "retire"} {
		c.awaitStep(p, step)
		p.signal(os.Kill)
		p.exits(-1)
		p = c.start(rotateAsAnn + " --force")
		if step == "retire" {
			c.checkMoved(server, previous)
			c.k("wait recipe/db --timeout=1m --for=condition=RecipeWarning")
			c.endStep(p, "apply", "succeed")
		}
		c.endStep(p, step, "succeed")
	}
	p.exits(0)
	p.err.await("may be locked out: Deployment billing/copier$")

	current := c.secret(server, "password")
	if said := p.out.String() + p.err.String(); strings.Contains(said, current) || strings.Contains(said, previous) {
		t.Errorf("the command shows a password:\n%s", said)
	}
	if strings.Contains(c.k("get secret "+server+" -o jsonpath={.data}"), "Password") || c.serverVersion() != "1" {
		t.Error("the rotation has left its keys in the Secret, or has changed the server's StatefulSet")
	}
	if shown := c.run("show db --kubeconfig root") + c.run("operation list db"); !strings.Contains(shown, "Last rotation:  2") ||
		!strings.Contains(shown, " Rotate\n") {
		t.Errorf("the rotation is not recorded:\n%s", shown)
	}
	c.run("drift check db --exit-code")
	if shown := c.run("resource show db -o json"); strings.Contains(shown, "recipeWarning") {
		t.Errorf("the warning has outlasted the rotation:\n%s", shown)
	}

	c.k("rollout undo deployment/web")
	c.awaitPassword(current)
	c.start(rotateAsAnn + " --force").err.await("radial plan approve") // The first approval is used up.
}

// checkMoved checks that web and reader run with the server's new password.
func (c rotating) checkMoved(server, previous string) {
	current := c.secret(server, "password")
	connection := c.k(`get pods -l app=web -o jsonpath={..env[?(@.name=="CONNECTION_DB_PASSWORD")].valueFrom.secretKeyRef.name}`)
	if current == previous || c.secret("db", "password") != current || c.secret(connection, "CONNECTION_DB_PASSWORD") != current ||
		!strings.Contains(c.k("get pods -l app=reader -o yaml"), "password-rotation") {
		c.t.Error("the old password ends before the clients have a new one")
	}
}

func TestPasswordOfADatabaseComesFromASecret(t *testing.T) {
	c := newRotating(t, "type: Radius.Data/postgreSqlDatabases, parametersFrom: [{secretName: login}]")
	supply := func(data string) {
		c.apply("{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {" + data + "}}")
	}
	awaitReason := func(reason string) {
		c.k(`wait recipe/db --timeout=1m --for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=` + reason)
	}

	awaitReason("ValuesUnavailable")
	supply("password: the-first-one, backupSecret: no-secure-parameter")
	c.awaitPassword("the-first-one")
	shown := c.run("resource show db -o json") + c.k("get recipe,events -o yaml") + c.run("operation list db -o json")
	if strings.Contains(shown, "the-first-one") || strings.Contains(shown, "no-secure-parameter") {
		t.Errorf("a value of the Secret is shown:\n%s", shown)
	}
	c.refuses(1, rotateAsAnn+" -n billing", "cannot rotate the password of db: .*parametersFrom")
	c.refuses(4, rotateAsAnn+" -n shop", "runs in namespace billing, not in shop")

	c.k("delete secret login")
	awaitReason("ValuesUnavailable")
	supply("password: the-second-one, database: public")
	awaitReason("InvalidSpec")
	if c.secret("db", "password") != "the-first-one" || c.serverVersion() != "1" {
		t.Error("a missing or refused Secret has changed the database")
	}
	c.k("delete secret login")
	supply("password: the-second-one")
	c.awaitPassword("the-second-one")

	// A server that refuses the new password keeps its clients.
	c.k(`patch recipe db --type merge -p {"spec":{"parametersFrom":null}}`)
	c.run("wait recipe/db -n billing --kubeconfig root")
	c.awaitPassword("the-second-one")
	version := c.serverVersion()
	p := c.start(rotateAsAnn)
	c.endStep(p, "prepare", "succeed")
	c.endStep(p, "apply", "fail")
	c.endStep(p, "apply", "fail")
	c.endStep(p, "prepare", "succeed")
	p.exits(1)
	p.err.await("The clients keep their password")
	c.awaitPassword("the-second-one")
	if c.serverVersion() != version {
		t.Error("a rotation that was undone has restarted the server")
	}

	c.k("patch secret " + c.server() + ` -p {"stringData":{"password":"edited-by-hand"}}`)
	c.awaitPassword("edited-by-hand")
	if c.serverVersion() == version {
		t.Error("the clients have an edited password, and the server has not restarted to apply it")
	}
}
