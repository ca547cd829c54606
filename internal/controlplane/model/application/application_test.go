package application

import (
	"context"
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
)

func TestNamespaceAllowedMatchesNamesAndWildcards(t *testing.T) {
	for _, c := range []struct {
		reason             string
		entries            []string
		cluster, namespace string
		want               bool
	}{
		{"none", nil, "local", "a", false},
		{"any", []string{"*"}, "east", "a", true},
		{"bare name matches the local cluster", []string{"a"}, "local", "a", true},
		{"empty cluster means the local cluster", []string{"a"}, "", "a", true},
		{"bare name does not match another cluster", []string{"a"}, "east", "a", false},
		{"explicit local cluster", []string{"local/a"}, "", "a", true},
		{"wildcard for the local cluster", []string{"local/*"}, "local", "a", true},
		{"cluster names are case-insensitive", []string{"East/a"}, "east", "a", true},
		{"one of several", []string{"b", "east/*", "a"}, "local", "a", true},
		{"prefix does not match", []string{"a"}, "local", "ab", false},
		{"prefix", []string{"pr-*"}, "local", "pr-12", true},
		{"another prefix", []string{"pr-*"}, "local", "production", false},
		{"prefix of another cluster", []string{"pr-*", "west/pr-*"}, "east", "pr-12", false},
		{"prefix of a member", []string{"east/pr-*"}, "east", "pr-12", true},
	} {
		if got := (core.Namespace{Cluster: c.cluster, Name: c.namespace}).AllowedBy(c.entries); got != c.want {
			t.Errorf("%s: %v allow %s/%s: %v, want %v", c.reason, c.entries, c.cluster, c.namespace, got, c.want)
		}
	}
}

func TestPrefixGivesWhatAWildcardGives(t *testing.T) {
	environment := core.Resource{Properties: []byte(`{"allowedNamespaces":["east/pr-*"]}`)}
	if err := MayUse(environment, core.Namespace{Cluster: "east", Name: "pr-1"}); err != nil {
		t.Errorf("the objects of east/pr-1 are refused: %v", err)
	}
	if listed, _ := ListedNamespaces(environment); len(listed) > 0 || MayRun(environment, "east", "pr-1") == nil {
		t.Errorf("a caller of the API may use east/pr-1; the listed namespaces are %v", listed)
	}
	if !HasWildcard(environment, "east") || HasWildcard(environment, "west") {
		t.Error("the prefix does not count for its own cluster alone")
	}
}

func TestCheckEnvironmentRejectsMalformedNamespaces(t *testing.T) {
	for entry, ok := range map[string]bool{
		"*": true, "shop": true, "east/shop": true, "east/*": true, "east.eu/shop": true,
		"": false, "*/shop": false, "Shop": false, "shop/": false, "/shop": false, "a/b/c": false, "sh*p": false,
		"pr-*": true, "east/pr-*": true, "*/pr-*": false, "-*": false, "pr-**": false, "*-pr": false,
	} {
		err := checkEnvironment(context.Background(), resource.Subject{Properties: map[string]any{"allowedNamespaces": []any{entry}}})
		if (err == nil) != ok || !ok && !core.IsCode(err, core.CodeInvalidContent) {
			t.Errorf("entry %q: error = %v, want valid = %t", entry, err, ok)
		}
	}
}

func TestImplicitApplicationEscapesSpecialCharacters(t *testing.T) {
	r := New(nil, manifest.NewRegistry(manifest.Builtin()...))
	group := core.GroupID("default-shop")
	environment := core.GroupID("default").Resource(TypeEnvironment, "e\U000e0001")
	parents, err := r.implicitParents(resource.Subject{
		ID: group.Resource("Applications.Core/extenders", "x"), Owner: core.Owner{Namespace: "a\ab"},
	}, group.Resource(TypeApplication, "shop"), environment)
	if err != nil || len(parents) != 2 {
		t.Fatalf("implicitParents() = %v, %v; want a group and an application", parents, err)
	}
	var got struct {
		Environment string
		Extensions  []struct{ Kind, Namespace string }
	}
	if err := json.Unmarshal(parents[1].Properties, &got); err != nil {
		t.Fatalf("properties %q are not valid JSON: %v", parents[1].Properties, err)
	}
	if got.Environment != environment.String() || len(got.Extensions) != 1 || got.Extensions[0].Namespace != "a\ab" {
		t.Errorf("properties = %+v, want the environment and the namespace unchanged", got)
	}
}
