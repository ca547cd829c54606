//go:build integration && slow

package adopt

import (
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// manifestsBelow joins the YAML files in a folder and below it.
func manifestsBelow(t *testing.T, root string) (all []byte) {
	err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if filepath.Ext(name) != ".yaml" {
			return nil
		}
		text, err := os.ReadFile(name)
		all = slices.Concat(all, text, []byte("\n---\n"))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// renderRetailStore renders the store with its databases. The chart's own values set the address of orders under a key that its checkout
// does not read, so this passes the value of the project's helmfile.
func renderRetailStore(t *testing.T, checkout string) []byte {
	chart := t.TempDir()
	for _, name := range []string{"app", "cart", "catalog", "checkout", "orders", "ui"} {
		to := filepath.Join(chart, "charts", name)
		if name == "app" {
			to = chart
		}
		if err := os.CopyFS(to, os.DirFS(filepath.Join(checkout, "src", name, "chart"))); err != nil {
			t.Fatal(err)
		}
	}

	helm := exec.CommandContext(t.Context(), proctest.Program(t, "helm"), "template", "r", chart, "-n", "demo",
		"-f", filepath.Join(chart, "values-stateful.yaml"), "--set", "checkout.app.endpoints.orders=http://orders:80")
	helm.Stderr = t.Output()
	out, err := helm.Output()
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// publicClusters returns the namespaces of each application, from the checkouts in a folder.
func publicClusters(t *testing.T, dir string) map[string]map[string]Namespace {
	manifests := map[string][]byte{"retail": renderRetailStore(t, filepath.Join(dir, "retail-store-sample-app"))}
	for name, path := range map[string]string{
		"boutique": "microservices-demo/release/kubernetes-manifests.yaml",
		"otel":     "opentelemetry-helm-charts/charts/opentelemetry-demo/examples/default/rendered",
		"anthos":   "bank-of-anthos/kubernetes-manifests",
		"voting":   "example-voting-app/k8s-specifications",
	} {
		manifests[name] = manifestsBelow(t, filepath.Join(dir, path))
	}

	clusters := map[string]map[string]Namespace{}
	for name, text := range manifests {
		ns := namespaceOf(t, text)
		clusters[name] = clusterOf(renamed(ns, ns.Name))
	}

	var workshop []Namespace
	for _, name := range []string{"carts", "catalog", "checkout", "orders", "ui"} {
		text := manifestsBelow(t, filepath.Join(dir, "eks-workshop-v2/manifests/base-application", name))
		workshop = append(workshop, renamed(namespaceOf(t, text), name))
	}
	clusters["workshop"] = clusterOf(workshop...)
	return clusters
}

// foundEdges returns the edges that the server finds, as "user>server".
func foundEdges(cluster map[string]Namespace) (all []string) {
	for _, ns := range cluster {
		for _, w := range ns.Workloads {
			for _, route := range ns.routes(w) {
				target := route.Target()
				if target == nil || (target.Namespace == ns.Name && w.isSelectedBy(target)) {
					continue
				}
				for _, server := range cluster[target.Namespace].Workloads {
					if server.isSelectedBy(target) {
						all = append(all, w.Name+">"+server.Name)
					}
				}
			}
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

func without(all, others []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(edge string) bool { return slices.Contains(others, edge) })
}

func TestFoundEdgesOfPublicApplicationsMatchTheirDiagrams(t *testing.T) {
	dir := os.Getenv("APPLICATIONS_CHECKOUT")
	if dir == "" {
		t.Skip("APPLICATIONS_CHECKOUT does not name a directory with checkouts; see docs/development/comparisons.md")
	}
	diagrams := labelsIn(t, "diagrams.yaml")
	inManifests, unused := labelsIn(t, "connections.yaml"), labelsIn(t, "unused.yaml")

	clusters := publicClusters(t, dir)
	var drawnInAll, missedInAll, furtherInAll, wrongInAll int
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		got, drawn := foundEdges(clusters[name]), diagrams[name]
		missed, further := without(drawn, got), without(got, drawn)
		wrong := without(further, slices.Concat(inManifests[name], unused[name]))
		t.Logf("%s: %d drawn, %d found, %d missed; %d further, of which %d are wrong and %d known to be unused",
			name, len(drawn), len(drawn)-len(missed), len(missed), len(further), len(wrong), len(further)-len(without(further, unused[name])))

		if len(wrong) > 0 {
			t.Errorf("%s: its manifests do not name the edges %s", name, strings.Join(wrong, ", "))
		}
		if hasAddressesInImages := name == "voting"; len(missed) > 0 && !hasAddressesInImages {
			t.Errorf("%s: the edges %s are missing", name, strings.Join(missed, ", "))
		}
		drawnInAll += len(drawn)
		missedInAll += len(missed)
		furtherInAll += len(further)
		wrongInAll += len(wrong)
	}
	t.Logf("in all: %d of %d found, %d missed; %d further, of which %d are wrong",
		drawnInAll-missedInAll, drawnInAll, missedInAll, furtherInAll, wrongInAll)
}
