//go:build integration && slow

package deploy

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// The cluster name is pointed at a second cluster that has an object with the same name. Neither way of
// deleting may touch that object.
func TestDeleteRejectsDifferentCluster(t *testing.T) {
	r := newClusterFixture(t)
	second := clustertest.Second(t)
	other, err := clientset.NewForConfig(second.Config)
	if err != nil {
		t.Fatal(err)
	}
	res := r.mustDeploy(r.request(templateJSON(`"resources":{` + cm("a", `{"v":"1"}`, "") + `}`)))
	if _, err := other.CoreV1().Namespaces().Create(t.Context(), &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: r.namespace}},
		metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := other.CoreV1().ConfigMaps(r.namespace).Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "a"}},
		metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	moved := New(EngineOptions{Resolver: scope.NewResolver(map[string]scope.Connect{"local": connectTo(second, "local")})})
	q := r.request(templateJSON(fmt.Sprintf(`"resources":{},"deletedResources":[{"import":"k","id":%q,"identity":%s}]`,
		res.Resources[0].ID, mustJSON(res.Resources[0].Identity))))
	got, err := moved.Deploy(t.Context(), q)
	if err == nil || !core.IsCode(got.Deleted[0].Error, extension.CodeWrongTarget) {
		t.Errorf("deletedResources: got %v, want a wrong-target error", err)
	}
	if _, err := moved.Delete(t.Context(), DeleteRequest{
		Cause: deletion.OwnerDeleted, Outputs: r.j.previous(), Record: r.j.record,
	}); !core.IsCode(err,
		CodeDeleteFailed) || !core.IsCode(&core.AsError(err).Details[0], extension.CodeWrongTarget) {
		t.Errorf("Delete: got %v, want a wrong-target error", err)
	}
	if _, err := other.CoreV1().ConfigMaps(r.namespace).Get(t.Context(), "a", metav1.GetOptions{}); err != nil {
		t.Errorf("want the object in the second cluster to survive, got %v", err)
	}
	if r.configMap("a") == nil || len(r.j.previous()) != 1 {
		t.Error("the original object or its journal entry was removed")
	}
}
