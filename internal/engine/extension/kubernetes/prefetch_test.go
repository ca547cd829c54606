package kubernetes

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func object(t *testing.T, text string) map[string]any {
	t.Helper()
	var o unstructured.Unstructured
	if err := o.UnmarshalJSON([]byte(`{"kind": "K", "apiVersion": "v1", ` + strings.TrimPrefix(strings.TrimSpace(text), "{"))); err != nil {
		t.Fatal(err)
	}
	delete(o.Object, "kind")
	delete(o.Object, "apiVersion")
	return o.Object
}
