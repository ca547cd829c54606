//go:build integration && slow

package chart

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/platform/radius"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/servertest"
)

const dryRunInstall = "helm -n radial-system install radial charts/radial --dry-run=server --take-ownership"

// newOwnCluster returns a terminal with a cluster that no other test uses.
func newOwnCluster(t *testing.T) terminal {
	s := newShell(t)
	s.central = clustertest.Dedicated(t, 1)[0]
	clustertest.WriteKubeconfig(t, s.path("kubeconfig"), s.central.Config)
	return s
}

// applyChart applies a rendered chart without its Services, so that the API server has nothing to connect to.
func (s terminal) applyChart(namespace, args string) {
	s.run("helm template --include-crds --no-hooks --kube-version 1.36.0 -n " + namespace + " " + args + " > rendered.yaml")
	rendered, err := os.ReadFile(s.path("rendered.yaml"))
	s.must(err)
	objects := strings.Split(string(rendered), "\n---")
	objects = slices.DeleteFunc(objects, func(o string) bool { return strings.Contains(o, "\nkind: Service\n") })
	s.must(os.WriteFile(s.path("rendered.yaml"), []byte(strings.Join(objects, "\n---")), 0o600))
	s.run("kubectl create namespace " + namespace + "; kubectl apply --server-side -f rendered.yaml")
}

// wantRefusal checks that the chart, radial init and radial doctor stop with the words and the way on.
func (s terminal) wantRefusal(words, nextStep string) {
	s.Helper()
	s.run("! "+dryRunInstall, words, nextStep)
	if _, applied, err := setup.Prepare(s.Context(), s.central.Config, ""); err == nil || len(applied) > 0 ||
		!strings.Contains(err.Error(), words) || !strings.Contains(err.Error(), nextStep) {
		s.Errorf("init applied %d objects and returned %v, want none and %q", len(applied), err, words)
	}
	s.run("! radial doctor -A -o json", words, nextStep)
}

// createRadiusRecipe creates a Recipe with the status that Radius gives it.
func (s terminal) createRadiusRecipe() {
	const scope = "/planes/radius/local/resourcegroups/default-default"
	s.run(`kubectl wait --for condition=Established crd/recipes.radapp.io
		echo '{"apiVersion": "radapp.io/v1alpha3", "kind": "Recipe", "metadata": {"name": "db"},
			"spec": {"type": "Applications.Datastores/redisCaches"}}' | kubectl create -f -
		kubectl patch recipe db --subresource status --type merge -p '{"status": {"observedGeneration": 1, "phrase": "Ready",
			"scope": "` + scope + `", "resource": "` + scope + `/providers/Applications.Datastores/redisCaches/db"}}'`)
}

func TestRadialIsNotMistakenForRadiusButItsRecipesAre(t *testing.T) {
	s := newOwnCluster(t)
	s.applyChart("radius-system", "radial charts/radial --set server.aggregation.enabled=true")
	s.run("kubectl get apiservice v1alpha3.api.ucp.dev; kubectl -n radius-system create deployment controller --image a")
	s.must(radius.Check(s.Context(), dynamic.NewForConfigOrDie(s.central.Config)))
	s.run(dryRunInstall)

	s.createRadiusRecipe()
	s.wantRefusal(radius.RecipeCause, radius.RecipeNextStep)
	s.run("kubectl -n radius-system label deployment controller app.kubernetes.io/part-of=radius")
	s.wantRefusal("Radius is installed in this cluster (Deployment radius-system/controller)", radius.InstalledNextStep)
}

func TestEachSignOfRadiusChartStopsRadial(t *testing.T) {
	checkout := os.Getenv("RADIUS_CHECKOUT")
	if checkout == "" {
		t.Skip("set RADIUS_CHECKOUT to a checkout of github.com/radius-project/radius to run this test")
	}
	s := newOwnCluster(t)
	s.must(os.Symlink(filepath.Join(checkout, "deploy", "Chart"), s.path("radius")))
	s.must(os.Symlink(proctest.Program(t, "radial-controller"), s.path("radial-controller")))
	s.applyChart("radius-system", "radius radius/")
	s.run("kubectl create namespace radial-system; kubectl apply -f charts/radial/files/controller.yaml")
	token := s.run("kubectl -n radial-system create serviceaccount radial-controller > /dev/null\n" +
		"kubectl -n radial-system create token radial-controller")
	clustertest.WriteKubeconfig(t, s.path("controller"), clustertest.WithToken(s.central.Config, strings.TrimSpace(token)))
	controller := "! radial-controller --kubeconfig controller --health-listen 0 --metrics-listen 0 --server " + servertest.Start(t).URL

	for _, sign := range []string{
		"Deployment radius-system/controller", "APIService v1alpha3.api.ucp.dev", "ValidatingWebhookConfiguration recipe-webhook.radapp.io",
	} {
		words := "Radius is installed in this cluster (" + sign + ")"
		s.wantRefusal(words, radius.InstalledNextStep)
		s.run(controller, words, radius.InstalledNextStep)
		s.run("kubectl -n radius-system delete " + strings.Replace(sign, "radius-system/", "", 1))
	}
	s.must(radius.Check(s.Context(), dynamic.NewForConfigOrDie(s.central.Config))) // Radius' CRDs alone are no obstacle.
	s.run(dryRunInstall)
	s.createRadiusRecipe()
	s.wantRefusal(radius.RecipeCause, radius.RecipeNextStep)
}
