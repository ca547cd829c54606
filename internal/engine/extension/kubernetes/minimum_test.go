package kubernetes

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/cloudnativepg"
)

func TestASizeIsAMinimum(t *testing.T) {
	const request = "spec.resources.requests.storage"
	cluster := cloudnativepg.Kind.WithVersion("v1")
	for _, c := range []struct {
		kind                                 schema.GroupVersionKind
		field, present, capacity, size, want string
	}{
		{claimKind, request, "2Gi", "2Gi", "1500Mi", "2Gi"},
		{claimKind, request, "2Gi", "", "1Gi", "2Gi"},
		{claimKind, request, "2Gi", "2Gi", "3Gi", "3Gi"},
		{claimKind, request, "2Gi", "2Gi", "lots", "lots"},
		{claimKind, request, "9Ti", "2Gi", "2Gi", "9Ti"},
		{claimKind, request, "9Ti", "2Gi", "9Gi", "9Gi"},
		{cluster, "spec.storage.size", "20Gi", "", "8Gi", "20Gi"},
		{cluster, "spec.walStorage.size", "2Gi", "", "2G", "2Gi"},
		{cluster, "spec.walStorage.size", "", "", "1Gi", "1Gi"},
	} {
		path := strings.Split(c.field, ".")
		withSize := func(size string) *unstructured.Unstructured {
			o := map[string]any{"status": map[string]any{"capacity": map[string]any{"storage": c.capacity}}}
			_ = unstructured.SetNestedField(o, size, path...) // Nothing is in the way.
			return &unstructured.Unstructured{Object: o}
		}

		desired := withSize(c.size)
		warning := objectHandle{gvk: c.kind}.keepSizeFields(desired, withSize(c.present))
		if got := core.StringAt(desired.Object, path...); got != c.want || (warning == "") != (c.size == c.want) {
			t.Errorf("%+v: got %s and the warning %q", c, got, warning)
		}
	}
}
