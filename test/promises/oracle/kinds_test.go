package oracle

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
)

type emptyCloud struct{ Cloud }

func (emptyCloud) Resources(...string) []string { return nil }

func TestLeftoverOfADiscoveredKindIsFound(t *testing.T) {
	answers := map[string]string{
		"/apis":   `{"groups": [{"preferredVersion": {"groupVersion": "rbac/v1"}}]}`,
		"/api/v1": `{"resources": [{"name": "pods", "kind": "Pod", "namespaced": true, "verbs": ["list"]}]}`,

		"/apis/rbac/v1": `{"resources": [{"name": "rolebindings", "kind": "RoleBinding", "namespaced": true, "verbs": ["list"]}]}`,

		"/api/v1/namespaces/shop/pods":               `{"items": [{"metadata": {"name": "web"}}]}`,
		"/apis/rbac/v1/namespaces/shop/rolebindings": `{"items": [{"metadata": {"name": "web"}}]}`,
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, cmp.Or(answers[r.URL.Path], "{}"))
	}))
	defer server.Close()

	reader := Reader{Client: server.Client(), Cluster: server.URL, Cloud: emptyCloud{}}
	others, err := reader.Discover(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	reader.Others = others
	s, err := reader.Read(t.Context(), "shop")
	if err != nil {
		t.Fatal(err)
	}
	want(t, Leftovers(s, s.Keys(), nil, "the end"), "Cleanliness: RoleBinding/web remains after the end")
}

func TestLabelsAndAnnotationsCountUnlessTheyAreBookkeeping(t *testing.T) {
	for key, counts := range map[string]bool{
		"team": true, "helm.sh/resource-policy": true, "pv.kubernetes.io/bind-completed": false, "radapp.io/status": false,
	} {
		var plain, labeled, annotated manifest
		labeled.Metadata.Labels = map[string]string{key: "a"}
		annotated.Metadata.Annotations = map[string]string{key: "a"}

		content := func(m manifest) string { return Snapshot{}.describe("PersistentVolumeClaim", m).Content }
		for _, m := range []manifest{labeled, annotated} {
			if changed := content(m) != content(plain); changed != counts {
				t.Errorf("%+v changes the content: %t, want %t", m.Metadata, changed, counts)
			}
		}
	}
}
