//go:build integration && slow

package chart

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"

	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/ocitest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// terminal is an administrator's shell, with the kubeconfig contexts central (the current one) and east.
type terminal struct {
	*testing.T
	dir           string
	central, east *clustertest.Cluster
	listen        string // the server's address
}

func newTerminal(t *testing.T) terminal {
	central, east := clustertest.Start(t), clustertest.Second(t)
	s := newShell(t)
	s.central, s.east = central, east
	config := clientcmdapi.NewConfig()
	config.CurrentContext = "central"
	for name, c := range map[string]*clustertest.Cluster{"central": s.central, "east": s.east} {
		one, err := clientcmd.LoadFromFile(c.Kubeconfig)
		s.must(err)
		current := one.Contexts[one.CurrentContext]
		config.Clusters[name], config.AuthInfos[name] = one.Clusters[current.Cluster], one.AuthInfos[current.AuthInfo]
		config.Contexts[name] = &clientcmdapi.Context{Cluster: name, AuthInfo: name}
	}
	s.must(clientcmd.WriteToFile(*config, s.path("kubeconfig")))
	return s
}

// newShell returns a terminal without clusters.
func newShell(t *testing.T) terminal {
	s := terminal{T: t, dir: t.TempDir(), listen: proctest.FreeAddress(t)}
	for name, target := range map[string]string{
		"charts": filepath.Dir(chartDir), "kubectl": proctest.Program(t, "kubectl"),
		"helm": proctest.Program(t, "helm"), "radial": proctest.Program(t, "radial"),
	} {
		target, err := filepath.Abs(target)
		s.must(err)
		s.must(os.Symlink(target, s.path(name)))
	}
	return s
}

func (s terminal) path(name string) string { return filepath.Join(s.dir, name) }

func (s terminal) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// run runs a script, which must succeed and print each of the wanted strings.
func (s terminal) run(script string, wanted ...string) string {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), 2*wait.Timeout) // A script's own timeouts end first, and explain more.
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-ec", script)
	cmd.Dir, cmd.WaitDelay = s.dir, time.Second
	cmd.Env = []string{
		"HOME=" + s.dir, "KUBECONFIG=" + s.path("kubeconfig"), "PATH=" + s.dir + ":" + os.Getenv("PATH"), proctest.FewerCollections,
	}
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, out)
	}
	for _, want := range wanted {
		if !strings.Contains(string(out), want) {
			s.Errorf("%s does not print %q:\n%s", script, want, out)
		}
	}
	return string(out)
}

// start runs a program under its ServiceAccount, in place of the pod that the simulated node does not run.
func (s terminal) start(c *clustertest.Cluster, program, healthFlag string, args ...string) {
	health := proctest.FreeAddress(s.T)
	account := kubeconfig(s.Context(), s.T, kubernetes.NewForConfigOrDie(c.Config), c.Config, "radial-system", program)
	p := launch(s.T, proctest.Program(s.T, program), nil, append(args, healthFlag, health, "--kubeconfig", account)...)
	p.waitForOK(s.T, http.DefaultClient, "http://"+health+"/readyz")
}

// TestFirstInstallationAsDocumented runs the commands of the chart's notes and of the page on member clusters.
func TestFirstInstallationAsDocumented(t *testing.T) {
	s := newTerminal(t)
	page, err := os.ReadFile("../../docs/reference/member-by-kubeconfig.md")
	s.must(err)
	blocks := func(language string) [][]string {
		return regexp.MustCompile("(?s)```"+language+"\n(.*?)```").FindAllStringSubmatch(string(page), -1)
	}
	s.run("kubectl delete crd --ignore-not-found " + definitionNames) // Other tests' releases leave them.
	_, _, err = setup.Prepare(s.Context(), s.central.Config, "")      // This is radial init before the chart.
	s.must(err)
	registry := ocitest.Registry(t, "")
	defer s.run("helm -n radial-system uninstall radial --no-hooks --ignore-not-found; kubectl delete crd " + definitionNames)
	notes := s.run("helm -n radial-system install radial charts/radial --create-namespace --values " + writeValues(t, blocks("yaml")[0][1]))
	s.run(`cp kubeconfig east.kubeconfig
		kubectl -n radial-system get configmap radial-server -o 'jsonpath={.data.config\.yaml}' |
		sed "s,/var/lib/radial,$PWD,; s,/etc/radial/clusters/east/,$PWD/east.," > config.yaml`)
	s.start(s.central, "radial-server", "--metrics-listen", "--config", s.path("config.yaml"), "--listen", s.listen,
		"--allow-private-addresses", registry)

	s.run("! radial login https://"+s.listen, "--ca-file")
	commands := regexp.MustCompile(`(?m)^  (unset|kubectl .* get configmap|radial login).*\n`).FindAllString(notes, -1)
	s.run("export RADIAL_DIR=stopped\n" + strings.ReplaceAll(strings.Join(commands, ""), "localhost:8443", s.listen))
	s.run("radial init --plain-http --recipe-registry "+registry+"/radial; radial recipe list",
		"Helm release radial", "Radius.Data/postgreSqlDatabases")
	if out := s.run("kubectl get clusterrole radial-server --show-managed-fields -o yaml"); strings.Contains(out, setup.FieldManager) {
		t.Errorf("init still owns fields, so an upgrade would conflict:\n%s", out)
	}

	for _, block := range blocks("sh") {
		s.run(block[1])
	}
	s.run(`echo '{"apiVersion": "v1", "kind": "Secret", "type": "kubernetes.io/service-account-token",
			"metadata": {"name": "legacy", "annotations": {"kubernetes.io/service-account.name": "default"}}}' | kubectl create -f -
		kubectl wait secret/legacy --for 'jsonpath={.data.token}' -o 'go-template={{.data.token | base64decode}}' > legacy
		! radial login --ca-file ca.crt --token-file legacy --name legacy https://`+s.listen, "has no audience")
	s.start(s.east, "radial-controller", "--health-listen", "--cluster=east", "--metrics-listen=0",
		"--server=https://"+s.listen, "--server-ca-file="+s.path("ca.crt"), "--server-token-file="+s.path("token"))
	s.provisionInEast()
}

// provisionInEast requests a PostgreSQL database without credentials. Its pod is scheduled only after radial
// wait has read in the operation's log that no node can run it.
func (s terminal) provisionInEast() {
	s.run(`kubectl() { command kubectl --context east "$@"; }
		kubectl cordon fake-0
		echo '{"apiVersion": "radapp.io/v1", "kind": "Recipe", "metadata": {"name": "db"},
			"spec": {"type": "Radius.Data/postgreSqlDatabases", "secretName": "pg"}}' | kubectl create -f -
		radial wait recipe/db --kube-context east --timeout 2m 2>&1 | while read -r line; do
			echo "$line"
			case $line in *'waiting for a node'*) kubectl uncordon fake-0; esac
		done
		kubectl get secret pg \
			-o 'go-template={{.data.url | base64decode}} {{.data.username | base64decode}} {{.data.password | base64decode | len}}'`,
		"Recipe default/db is ready", "postgresql://postgres:", "sslmode=disable postgres 72")
}

func TestInitLeavesAChartInAnotherNamespaceAlone(t *testing.T) {
	s := newTerminal(t)
	s.run("helm -n platform install custom charts/radial --create-namespace --take-ownership --set holding.enabled=false")
	defer s.run("helm -n platform uninstall custom --no-hooks; kubectl delete crd " + definitionNames)
	const objects = "kubectl get clusterrolebindings,mutatingadmissionpolicies -l app.kubernetes.io/part-of=radial -o yaml"
	before := s.run(objects, "namespace: platform")
	chart, _, err := setup.Prepare(s.Context(), s.central.Config, "")
	s.must(err)
	if after := s.run(objects); after != before || chart.Release != "custom" {
		t.Errorf("want init to find release custom and change nothing; it found %+v and left:\n%s", chart, after)
	}
}

// definitionNames are the CRDs that a release leaves behind.
const definitionNames = "recipes.radapp.io deploymenttemplates.radapp.io deploymentresources.radapp.io storemarks.radapp.io"
