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

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// manifestsBelow joins the YAML files in a folder and below it.
func manifestsBelow(t *testing.T, root string) (all []byte) {
	err := filepath.WalkDir(root, func(name string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if filepath.Ext(name) != ".yaml" && filepath.Ext(name) != ".yml" {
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

// helmTemplate returns the manifests of a chart as a release in a namespace.
func helmTemplate(t *testing.T, release, namespace, chart string, flags ...string) []byte {
	args := append([]string{"template", release, chart, "-n", namespace}, flags...)
	helm := exec.CommandContext(t.Context(), proctest.Program(t, "helm"), args...)
	helm.Stderr = t.Output()
	out, err := helm.Output()
	if err != nil {
		t.Fatal(err)
	}
	return out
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

	return helmTemplate(t, "r", "demo", chart,
		"-f", filepath.Join(chart, "values-stateful.yaml"), "--set", "checkout.app.endpoints.orders=http://orders:80")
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

// foundEdges returns the edges that the server finds if each namespace is one application, as "user>server". shared has those that are
// not also a workload's own.
func foundEdges(cluster map[string]Namespace) (own, shared []string) {
	for _, ns := range cluster {
		ns.Data = maps.Clone(ns.Data)
		maps.DeleteFunc(ns.Data, func(o Object, _ map[string]string) bool { return o.Kind == kindSecret })
		holders := ns.holders(Options{ByNamespace: true})

		for _, w := range ns.Workloads {
			if w.skipReason() != "" {
				continue
			}
			for c, route := range ns.routes(w) {
				switch sharing := holders[w.object()].SharingOf(c); {
				case sharing.IsOwn():
					own = append(own, edgesOf(cluster, w, route.Target())...)
				case !sharing.Ignored:
					shared = append(shared, edgesOf(cluster, w, route.Target())...)
				}
			}
		}
	}

	slices.Sort(own)
	slices.Sort(shared)
	own = slices.Compact(own)
	return own, without(slices.Compact(shared), own)
}

// edgesOf returns the edges from a workload to those behind a Service, which may be nil.
func edgesOf(cluster map[string]Namespace, w Workload, target *corev1.Service) (all []string) {
	if target == nil || (target.Namespace == w.Namespace && w.isSelectedBy(target)) {
		return nil
	}
	for _, server := range cluster[target.Namespace].Workloads {
		if server.isSelectedBy(target) {
			all = append(all, w.Name+">"+server.Name)
		}
	}
	return all
}

func without(all, others []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(edge string) bool { return slices.Contains(others, edge) })
}

func TestFoundEdgesOfPublicApplicationsMatchTheirDiagrams(t *testing.T) {
	dir := os.Getenv("APPLICATIONS_CHECKOUT")
	if dir == "" {
		t.Skip("APPLICATIONS_CHECKOUT does not name a directory with checkouts; see docs/development/comparisons.md")
	}

	t.Run("six with settings for each workload", func(t *testing.T) { compareDiagrams(t, dir) })
	t.Run("ten of which half share their settings", func(t *testing.T) { compareArchitectures(t, dir) })
}

// compareDiagrams counts only the workloads' own edges.
func compareDiagrams(t *testing.T, dir string) {
	diagrams := labelsIn(t, "diagrams.yaml")
	inManifests, unused := labelsIn(t, "connections.yaml"), labelsIn(t, "unused.yaml")

	clusters := publicClusters(t, dir)
	var drawnInAll, missedInAll, furtherInAll, wrongInAll int
	for _, name := range slices.Sorted(maps.Keys(clusters)) {
		got, _ := foundEdges(clusters[name])
		drawn := diagrams[name]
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
