package core

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"

	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func TestParseIDSplitsScopeTypeAndName(t *testing.T) {
	cases := map[string]struct {
		reason     string
		in         string
		typ, name  string
		group      string
		scope      string
		collection bool
	}{
		"resource": {
			reason: "a resource in a group",
			in:     "/planes/radius/local/resourceGroups/default/providers/Applications.Core/containers/web",
			typ:    "Applications.Core/containers", name: "web", group: "default",
			scope: "/planes/radius/local/resourceGroups/default",
		},
		"collection": {
			reason: "an id that ends in a type names a collection",
			in:     "/planes/radius/local/providers/Applications.Core/containers",
			typ:    "Applications.Core/containers", scope: "/planes/radius/local", collection: true,
		},
		"group": {
			reason: "a scope has no type",
			in:     "/planes/radius/local/resourcegroups/a-b",
			name:   "a-b", group: "a-b", scope: "/planes/radius/local/resourcegroups/a-b",
		},
		"plane": {
			reason: "a plane is its own scope",
			in:     "/planes/radius/local", name: "local", scope: "/planes/radius/local",
		},
		"nested": {
			reason: "child types are appended to the type",
			in:     "/planes/radius/local/providers/System.Resources/resourceproviders/My.Co/resourcetypes/redis",
			typ:    "System.Resources/resourceproviders/resourcetypes", name: "redis", scope: "/planes/radius/local",
		},
		"kubernetes": {
			reason: "namespaces are scopes of the Kubernetes plane",
			in:     "/planes/kubernetes/east/namespaces/demo/providers/apps/Deployment/web",
			typ:    "apps/Deployment", name: "web", scope: "/planes/kubernetes/east/namespaces/demo",
		},
	}
	for name, tc := range cases {
		t.Run(name, func(t *testing.T) {
			id, err := ParseID(tc.in)
			if err != nil {
				t.Fatalf("%s: %v", tc.reason, err)
			}
			if id.String() != tc.in {
				t.Errorf("%s: String() = %q, want %q", tc.reason, id, tc.in)
			}
			if id.Type() != tc.typ || id.Name() != tc.name && !tc.collection || id.Group() != tc.group || id.Scope().String() != tc.scope {
				t.Errorf("%s: unexpected type %q, name %q, group %q or scope %q", tc.reason, id.Type(), id.Name(), id.Group(), id.Scope())
			}
			if id.IsCollection() != tc.collection {
				t.Errorf("%s: IsCollection() = %v, want the opposite", tc.reason, id.IsCollection())
			}
			upper, err := ParseID("/PLANES" + strings.ToUpper(tc.in[len("/planes"):]))
			if err != nil || !upper.Equal(id) {
				t.Errorf("%s: %q and %q do not compare equal (%v)", tc.reason, upper, id, err)
			}
		})
	}
}

func TestParseIDRejectsMalformedIDs(t *testing.T) {
	for _, in := range []string{"", "/", "planes/radius/local", "/planes", "/planes/radius", "/planes/radius/", "/planes//local",
		"/planes/radius/local/resourceGroups", "/planes/radius/local/providers", "/planes/radius/local/providers/A.B",
		"/planes/radius/local//providers/A.B/c/d", "/subscriptions/1/resourceGroups/x",
		"/planes/radius/\xe0\xe0", "/planes/radius/lo\ncal",
		"/plane\u017f/radius/local", "/planes/radius/local/provider\u017f/A.B/c/d", "/planes/radius/local/resourceGroups/\u212a",
		"/planes/radius/local/resourceGroups/\u0130"} {
		if id, err := ParseID(in); err == nil {
			t.Errorf("ParseID(%q) = %v, want an error", in, id)
		} else if !IsCode(err, CodeBadRequest) {
			t.Errorf("ParseID(%q): code %s, want BadRequest", in, CodeOf(err))
		}
	}
}

func FuzzParseID(f *testing.F) {
	f.Add("/planes/radius/local/resourceGroups/default/providers/Applications.Core/containers/web")
	f.Add("/planes/kubernetes/local/namespaces/a/providers/core/Secret/x")
	f.Add("/planes/a/b/providers/c/d/e/f")
	f.Fuzz(func(t *testing.T, s string) {
		fuzztest.LimitAllocations(t, len(s), func() {
			id, err := ParseID(s)
			if err != nil {
				return
			}
			reparsed, err := ParseID(id.String())
			if err != nil || !reparsed.Equal(id) {
				t.Fatalf("%q was formatted as %q, which parses as %v (%v); want the same id", s, id, reparsed, err)
			}
			b, err := json.Marshal(id)
			if err != nil {
				t.Fatal(err)
			}
			var back ID
			if err := json.Unmarshal(b, &back); err != nil || back.String() != id.String() {
				t.Fatalf("%q does not round-trip through JSON %s: %v", id, b, err)
			}
		})
	})
}

func TestKubernetesIDIncludesCluster(t *testing.T) {
	got := KubernetesID("east", "demo", "", "Secret", "db").String()
	if want := "/planes/kubernetes/east/namespaces/demo/providers/core/Secret/db"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	a, b := KubernetesID("east", "demo", "apps", "Deployment", "web"), KubernetesID("west", "demo", "apps", "Deployment", "web")
	if a.Equal(b) {
		t.Error("objects in different clusters have the same id")
	}
	if got := KubernetesID(LocalCluster, "", "",
		"Namespace", "demo"); got.String() != "/planes/kubernetes/local/providers/core/Namespace/demo" {
		t.Errorf("cluster-scoped id = %s, want no namespace scope", got)
	}
}

func TestAPIGroup(t *testing.T) {
	for group, want := range map[string]string{"": "", "Core": "", "Apps": "apps", "core.oam.dev": "core.oam.dev"} {
		if got := KubernetesID(LocalCluster, "demo", group, "Thing", "a").APIGroup(); got != want {
			t.Errorf("got %q for the group %q, want %q", got, group, want)
		}
	}
}

func TestWithTypePreservesNames(t *testing.T) {
	id := MustParseID("/planes/radius/local/resourceGroups/g/providers/Applications.Link/redisCaches/db")
	got := id.WithType("Applications.Datastores/redisCaches").String()
	if got != "/planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/db" {
		t.Errorf("WithType() = %s, want only the type replaced", got)
	}
	if got := GroupID("g").Resource("A.B/c/d", "n").String(); got != "/planes/radius/local/resourceGroups/g/providers/A.B/c/d/n" {
		t.Log("the caller must fill in the parent name of a child type:", got)
	}
}

func TestErrorsCarryCodeStatusAndCause(t *testing.T) {
	inner := Errorf(CodeNotFound, "resource %q was not found", "x")
	outer := Errorf(CodeRecipeDeployment, "recipe failed: %w", inner)
	if !IsCode(outer, CodeRecipeDeployment) || CodeOf(outer.Unwrap()) != CodeNotFound {
		t.Errorf("codes = %s, %s; want RecipeDeploymentFailed wrapping NotFound", CodeOf(outer), CodeOf(outer.Unwrap()))
	}
	if s := CodeNameConflict.Status(); s != 409 {
		t.Errorf("NameConflict has status %d, want 409", s)
	}
	for code, want := range map[Code]int{CodeWrongTarget: 409, CodeScopeGone: 404, CodeCredentialsNeeded: 400} {
		if s := code.Status(); s != want {
			t.Errorf("%s has status %d, want %d", code, s, want)
		}
	}
	if s := Code("Unknown").Status(); s != 500 {
		t.Errorf("an unknown code has status %d, want 500", s)
	}
	d := outer.WithDetails(*inner)
	if len(outer.Details) != 0 || len(d.Details) != 1 {
		t.Error("WithDetails changed its receiver")
	}
}

// The test checks every character, so that it detects changes in a new Unicode version.
func TestFoldsToASCIIMatchesUnicodeTables(t *testing.T) {
	for c := rune(0x80); c <= unicode.MaxRune; c++ {
		folds := unicode.ToLower(c) < 0x80
		for f := unicode.SimpleFold(c); f != c; f = unicode.SimpleFold(f) {
			folds = folds || f < 0x80
		}
		if folds != FoldsToASCII(c) {
			t.Errorf("FoldsToASCII(%U) = %v, want %v", c, !folds, folds)
		}
	}
}
