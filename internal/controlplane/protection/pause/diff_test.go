package pause

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

func TestEveryRecreatedObjectWithVolumesPutsDataAtRisk(t *testing.T) {
	owner := core.Resource{ID: core.GroupID("g").Resource("Radius.Data/postgreSqlDatabases", "db")}
	lists := map[schema.GroupVersionResource]string{deploymentResource: "DeploymentList"}
	for _, kind := range dataloss.WithVolumes() {
		lists[kind.Resource] = kind.GroupKind.Kind + "List"
	}

	for _, kind := range dataloss.WithVolumes() {
		u := &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"namespace": "shop", "name": "db", "uid": "new"}}}
		u.SetGroupVersionKind(kind.GroupKind.WithVersion(kind.Resource.Version))
		u.SetLabels(map[string]string{radapp.AnnotationOwner: "db"})
		u.SetAnnotations(map[string]string{radapp.AnnotationOwner: owner.ID.String()})

		stored := inventory{resources: map[string]knownResource{}, namespaces: map[string]map[string]bool{}, outputs: map[string]bool{}}
		id := core.KubernetesID("local", "shop", kind.GroupKind.Group, kind.GroupKind.Kind, "db")
		stored.add(owner, []core.Output{{ID: id, Handle: []byte(`{"ref": {"uid": "old"}}`)}})

		c := &clusterDiff{name: "local", stored: stored, client: fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists, u)}
		if err := c.compareOutputs(t.Context()); err != nil || len(c.found) != 1 || !c.found[0].DataAtRisk {
			t.Errorf("%s: got %+v and %v, want data at risk", kind.Name, c.found, err)
		}
	}
}
