//go:build integration && slow

package azure_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/armtest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// A cluster that is recreated under the same ID must not be mistaken for the original.
func TestRecreatedClusterIsDetected(t *testing.T) {
	b := newFixture(t)
	second := clustertest.Second(t)
	aks := b.arm.AddCluster(t, armtest.ClusterID("c"), clustertest.Start(t).Config)
	created, err := b.resolve(nil, b.newResolver(), b.scope(aks.ID())).Apply(t.Context(), configMap("a", nil))
	if err != nil {
		t.Fatal(err)
	}
	client, err := clientset.NewForConfig(second.Config)
	if err != nil {
		t.Fatal(err)
	}
	aks.Replace(t, second.Config)
	target := b.resolve(nil, b.newResolver(), b.scope(aks.ID()))
	ns := configMap("", nil)
	ns.Type, ns.Properties = "core/Namespace", map[string]any{"metadata": map[string]any{"name": b.namespace}}
	if _, err := target.Apply(t.Context(), ns); err != nil {
		t.Fatal(err)
	}
	if _, err := target.Apply(t.Context(), configMap("a", nil)); err != nil { // It has the same name and owner.
		t.Fatal(err)
	}
	for _, uid := range []string{created.Ref.UID, ""} {
		ref := created.Ref
		ref.UID = uid
		wantError(t, target.Delete(t.Context(), ref), extension.CodeWrongTarget, "ConfigMap "+b.namespace+"/a", "nothing was changed")
	}
	_, err = target.Get(t.Context(), created.Ref)
	wantError(t, err, extension.CodeWrongTarget)
	if _, err := client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "a", metav1.GetOptions{}); err != nil {
		t.Errorf("get the object in the new cluster: %v", err)
	}

	// A run does not continue in a cluster that was replaced while it was in progress.
	run := &extension.RunCache{}
	proxied := b.arm.AddProxiedCluster(t, armtest.ClusterID("d"), clustertest.Start(t).Config)
	target = b.resolve(run, b.newResolver(), b.scope(proxied.ID()))
	if _, err := target.ConfigID(t.Context()); err != nil {
		t.Fatal(err)
	}
	proxied.Rotate(t)
	proxied.SetKubeconfig(armtest.Kubeconfig(t, second.Config))
	_, err = target.Apply(t.Context(), configMap("late", nil))
	wantError(t, err, extension.CodeWrongTarget, "replaced by another")

	aks.Remove()
	_, err = b.newResolver().Resolve(t.Context(), nil, b.scope(aks.ID()), nil)
	wantError(t, err, extension.CodeScopeGone, aks.ID())
}
