//go:build integration && slow

package chart

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// The programs run with the chart's configuration and roles, in a cluster that has never had Radial.
func TestOnlyANewInstallationGetsTheDefaults(t *testing.T) {
	cluster, s := clustertest.Dedicated(t, 1)[0], newShell(t)
	s.must(os.Symlink(cluster.Kubeconfig, s.path("kubeconfig")))
	example, err := os.ReadFile("../../examples/first-application.yaml")
	s.must(err)
	s.must(os.WriteFile(s.path("example.yaml"), example, 0o600))
	if readme, _ := os.ReadFile("../../README.md"); !strings.Contains(string(readme), string(example)) {
		t.Error("the README does not show examples/first-application.yaml")
	}

	s.run(`helm -n radial-system install radial charts/radial --create-namespace
		kubectl -n radial-system get configmap radial-server -o 'jsonpath={.data.config\.yaml}' | sed "s,/var/lib/radial,$PWD," > config.yaml
		kubectl apply -f example.yaml`)
	account := kubeconfig(t.Context(), t, kubernetes.NewForConfigOrDie(cluster.Config), cluster.Config, "radial-system", "radial-server")
	startServer := func() *process {
		health := proctest.FreeAddress(t)
		p := launch(t, proctest.Program(t, "radial-server"), nil,
			"--config", s.path("config.yaml"), "--listen", s.listen, "--metrics-listen", health, "--kubeconfig", account)
		p.waitForOK(t, http.DefaultClient, "http://"+health+"/readyz")
		return p
	}

	server := startServer()
	s.run(`kubectl -n radial-system get configmap radial-server-tls-ca -o 'jsonpath={.data.ca\.crt}' > ca.crt
		kubectl -n radial-system create token radial-controller --audience radial > token`)
	s.start(cluster, "radial-controller", "--health-listen", "--metrics-listen=0", "--leader-elect", "--namespace=radial-system",
		"--server=https://"+s.listen, "--server-ca-file="+s.path("ca.crt"), "--server-token-file="+s.path("token"))
	s.run("kubectl wait deployment/demo --for=condition=Available --timeout=2m; kubectl get pods,pvc -o yaml",
		"name: CONNECTION_REDIS_URL", "kind: PersistentVolumeClaim")

	s.run("radial login https://" + s.listen + " --ca-file ca.crt --kubeconfig-user")
	s.run("radial doctor -A --strict", "No problems found.")
	s.run("radial init", "environment default unchanged", "recipes unchanged")
	s.run("radial env create staging --bundled-recipes; radial recipe list -e staging", "builtin:postgresql")
	s.replaceDefaultEnvironmentOnceItIsUnused()
	s.run(`radial recipe register other --resource-type Radius.Data/redisCaches --template-path builtin:redis -e default
		radial recipe show other --resource-type Radius.Data/redisCaches -e default`, "builtin:redis")

	server.stop()
	s.run("rm radial.db*")
	startServer()
	if environments := s.run("radial env list -o json"); strings.Contains(environments, "environments/default") {
		t.Errorf("the successor of a lost store has a default environment:\n%s", environments)
	}
	s.run("radial init", "environment default created", "Radius.Data/redisCaches registered")
}

func (s terminal) replaceDefaultEnvironmentOnceItIsUnused() {
	const create = "radial env create default --bundled-recipes --recovery-window off"
	s.run("! "+create, "already exists")

	s.run("kubectl delete -f example.yaml")
	wait.Until(s.T, "only the deleted cache is left", func() bool {
		return strings.Contains(s.run("radial recovery list"), " db ") && !strings.Contains(s.run("radial app list -o json"), "applications/")
	})
	s.run("! "+create, "already exists")

	s.run("radial recovery purge --all -e default --yes")
	wait.Until(s.T, "the environment is replaced", func() bool { return strings.Contains(s.run(create+" || true"), `"default" created`) })
	if shown := s.run("radial env show default -o json"); !strings.Contains(shown, "builtin:") || strings.Contains(shown, `"*"`) {
		s.Errorf("want the bundled recipes for only the environment's own namespace, got:\n%s", shown)
	}
}
