//go:build integration

package setup

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Main(m) }

// Applying the same files with kubectl or Helm must not conflict with radial init, so the files must not rely
// on the API server's defaults.
func TestInstallDoesNotConflictWithOtherAppliers(t *testing.T) {
	cluster := clustertest.Start(t)
	if _, err := Install(t.Context(), cluster.Config, installation.Files); err != nil {
		t.Fatal(err)
	}
	objects, err := readManifests(installation.Files)
	if err != nil {
		t.Fatal(err)
	}
	dyn, err := dynamic.NewForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	disco, err := discovery.NewDiscoveryClientForConfig(cluster.Config)
	if err != nil {
		t.Fatal(err)
	}
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(disco))
	for _, o := range objects {
		gvk := o.GroupVersionKind()
		mapping, err := mapper.RESTMapping(gvk.GroupKind(), gvk.Version)
		if err != nil {
			t.Fatal(err)
		}
		var client dynamic.ResourceInterface = dyn.Resource(mapping.Resource)
		if o.GetNamespace() != "" {
			client = dyn.Resource(mapping.Resource).Namespace(o.GetNamespace())
		}
		if _, err := client.Apply(t.Context(), o.GetName(), o,
			metav1.ApplyOptions{FieldManager: "kubectl", DryRun: []string{metav1.DryRunAll}}); err != nil {
			t.Errorf("applying %s %s as kubectl: %v", o.GetKind(), o.GetName(), err)
		}
	}
}
