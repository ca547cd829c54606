package application

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
)

func TestAllowed(t *testing.T) {
	for _, c := range []struct {
		reason             string
		entries            []string
		cluster, namespace string
		want               bool
	}{
		{"none", nil, "local", "a", false},
		{"any", []string{"*"}, "east", "a", true},
		{"a name is of the local cluster", []string{"a"}, "local", "a", true},
		{"no cluster is the local one", []string{"a"}, "", "a", true},
		{"a name is of no other cluster", []string{"a"}, "east", "a", false},
		{"the local cluster by its name", []string{"local/a"}, "", "a", true},
		{"the local cluster whole", []string{"local/*"}, "local", "a", true},
		{"clusters compare without case", []string{"East/a"}, "east", "a", true},
		{"one of several", []string{"b", "east/*", "a"}, "local", "a", true},
		{"a prefix is no match", []string{"a"}, "local", "ab", false},
	} {
		if got := Allowed(c.entries, core.Namespace{Cluster: c.cluster, Name: c.namespace}); got != c.want {
			t.Errorf("%s: Allowed(%v, %q, %q) = %v", c.reason, c.entries, c.cluster, c.namespace, got)
		}
	}
}

func TestCheckEnvironment(t *testing.T) {
	for entry, ok := range map[string]bool{
		"*": true, "shop": true, "east/shop": true, "east/*": true, "east.eu/shop": true,
		"": false, "*/shop": false, "Shop": false, "shop/": false, "/shop": false, "a/b/c": false, "sh*p": false,
	} {
		err := checkEnvironment(context.Background(), resource.Subject{Properties: map[string]any{"allowedNamespaces": []any{entry}}})
		if (err == nil) != ok || !ok && !core.IsCode(err, core.CodeInvalidContent) {
			t.Errorf("entry %q: %v", entry, err)
		}
	}
}

// TestParents: what an implicit application is made of is JSON, whatever
// characters the names have.
func TestParents(t *testing.T) {
	r := New(nil, manifest.NewRegistry(manifest.Builtin()...))
	group := core.GroupID("default-shop")
	environment := core.GroupID("default").Resource(TypeEnvironment, "e\U000e0001")
	parents, err := r.parents(resource.Subject{ID: group.Resource("Applications.Core/extenders", "x"), Owner: core.Owner{Namespace: "a\ab"}}, group.Resource(TypeApplication, "shop"), environment)
	if err != nil || len(parents) != 2 {
		t.Fatalf("%v, %v", parents, err)
	}
	var got struct {
		Environment string
		Extensions  []struct{ Kind, Namespace string }
	}
	if err := json.Unmarshal(parents[1].Properties, &got); err != nil {
		t.Fatalf("%q: %v", parents[1].Properties, err)
	}
	if got.Environment != environment.String() || len(got.Extensions) != 1 || got.Extensions[0].Namespace != "a\ab" {
		t.Errorf("K-5: %+v", got)
	}
}
