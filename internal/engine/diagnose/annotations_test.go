package diagnose

import (
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core/workload"
)

func TestLabelsOfARecipeAreNoMisplacedAnnotations(t *testing.T) {
	for want, labels := range []map[string]string{
		{"radapp.io/resource": "web", "radapp.io/application": "shop", "radapp.io/environment": "staging"},
		{"radapp.io/resource": "web", "radapp.io/application": "shop", "radapp.io/connection-db": "db"},
		{"radapp.io/application": "shop", "radapp.io/environment": "staging"},
	} {
		o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apps/v1", "kind": "Deployment"}}
		o.SetLabels(labels)
		if got := IgnoredAnnotations(workload.Of(o)); len(got) != want {
			t.Errorf("%v: got %v, want %d problems", labels, got, want)
		}
	}
}

func TestLabelsOfAnObjectThatRadialHasCreatedAreNoMistakes(t *testing.T) {
	o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apps/v1", "kind": "Deployment"}}
	o.SetLabels(map[string]string{"radapp.io/application": "shop"})
	o.SetAnnotations(map[string]string{"radapp.io/resource-id": "/planes/radius/local/resourceGroups/g/providers/Acme.Data/caches/c"})
	if got := IgnoredAnnotations(workload.Of(o)); len(got) > 0 {
		t.Errorf("got %v, want no problem", got)
	}
}
