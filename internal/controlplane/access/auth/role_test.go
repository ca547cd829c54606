package auth

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
)

const (
	plane  = "/planes/radius/local"
	group  = plane + "/resourceGroups/shop"
	other  = plane + "/resourceGroups/bank"
	app    = group + "/providers/Applications.Core/applications/web"
	redis  = group + "/providers/Applications.Datastores/redisCaches/c"
	assign = group + "/providers/System.Authorization/roleAssignments/a"
)

func id(s string) core.ID {
	if s == "" {
		return core.ID{}
	}
	return core.MustParseID(s)
}

func newAssignment(principal string, role Role, scope string) Assignment {
	kind, name, _ := strings.Cut(principal, ":")
	a := Assignment{Principal: Principal{PrincipalKind(kind), name}, Role: role, Scope: id(scope)}
	if role == Controller {
		a.Cluster = "east"
	}
	return a
}

func TestRoleAllowsItsVerbsAtAndBelowItsScope(t *testing.T) {
	alice := Identity{Name: "alice", Groups: []string{"team", "system:authenticated"}}
	robot := Identity{Name: "system:serviceaccount:radial-system:radial-controller"}
	tests := map[string]struct {
		reason      string
		who         Identity
		assignments []Assignment
		verb        Verb
		id          string
		want        bool
	}{
		"no role":      {"access is denied by default", alice, nil, Read, redis, false},
		"reader reads": {"", alice, []Assignment{newAssignment("user:alice", Reader, group)}, Read, redis, true},
		"reader reads the group": {"a scope covers itself", alice, []Assignment{newAssignment("user:alice", Reader, group)},
			Read, group, true},
		"reader has no secrets": {"listSecrets needs more than Reader", alice, []Assignment{newAssignment("user:alice", Reader, plane)},
			Secrets, redis, false},
		"reader does not write": {"", alice, []Assignment{newAssignment("user:alice", Reader, plane)}, Write, redis, false},
		"reader elsewhere": {"a role does not apply to sibling scopes", alice,
			[]Assignment{newAssignment("user:alice", Reader, other)}, Read, redis, false},
		"scope is not a string prefix": {"shop does not contain shop2", alice, []Assignment{newAssignment("user:alice", Owner, group)},
			Read, group + "2", false},
		"scope ignores case": {"ids are case-insensitive", alice,
			[]Assignment{newAssignment("user:alice", Reader, strings.ToUpper(group[:8])+group[8:])}, Read, strings.ToLower(redis), true},
		"contributor writes":      {"", alice, []Assignment{newAssignment("user:alice", Contributor, group)}, Write, redis, true},
		"contributor has secrets": {"", alice, []Assignment{newAssignment("user:alice", Contributor, group)}, Secrets, redis, true},
		"contributor deletes":     {"", alice, []Assignment{newAssignment("user:alice", Contributor, group)}, Delete, redis, true},
		"contributor cannot govern": {"roles and environments require Owner", alice,
			[]Assignment{newAssignment("user:alice", Contributor, plane)}, Govern, assign, false},
		"owner governs":         {"", alice, []Assignment{newAssignment("user:alice", Owner, group)}, Govern, assign, true},
		"owner above its scope": {"", alice, []Assignment{newAssignment("user:alice", Owner, group)}, Govern, plane, false},
		"owner is not root":     {"", alice, []Assignment{newAssignment("user:alice", Owner, plane)}, Administer, "", false},
		"by group": {"the caller's groups apply", alice, []Assignment{newAssignment("group:team", Contributor, plane)},
			Write, redis, true},
		"group is not a user": {"", Identity{Name: "team"}, []Assignment{newAssignment("group:team", Contributor, plane)},
			Write, redis, false},
		"user is not a group":      {"", alice, []Assignment{newAssignment("user:team", Contributor, plane)}, Write, redis, false},
		"names are case-sensitive": {"", alice, []Assignment{newAssignment("user:Alice", Reader, plane)}, Read, redis, false},
		"by ServiceAccount": {"", robot,
			[]Assignment{newAssignment("serviceAccount:radial-system/radial-controller", Controller, plane)}, Write, redis, true},
		"ServiceAccount elsewhere": {"", robot, []Assignment{newAssignment("serviceAccount:default/radial-controller", Controller, plane)},
			Write, redis, false},
		"controller cannot govern": {"", robot,
			[]Assignment{newAssignment("serviceAccount:radial-system/radial-controller", Controller, plane)}, Govern, assign, false},
		"role at a resource": {"a scope may be a resource", alice, []Assignment{newAssignment("user:alice", Contributor, redis)},
			Secrets, redis, true},
		"role at another resource": {"", alice, []Assignment{newAssignment("user:alice", Contributor, app)}, Secrets, redis, false},
		"discover from below": {"a role in a group makes the plane visible", alice,
			[]Assignment{newAssignment("user:alice", Reader, group)}, Discover, plane, true},
		"discover planes":            {"", alice, []Assignment{newAssignment("user:alice", Reader, group)}, Discover, "", true},
		"discover another group":     {"", alice, []Assignment{newAssignment("user:alice", Reader, group)}, Discover, other, false},
		"discover without a role":    {"", alice, nil, Discover, "", false},
		"reading is not discovering": {"", alice, []Assignment{newAssignment("user:alice", Reader, group)}, Read, plane, false},
		"unknown role": {"a role of a newer release grants nothing", alice,
			[]Assignment{newAssignment("user:alice", "Emperor", plane)}, Read, redis, false},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			d := newGrants(tc.assignments).Decide(tc.who, Access{tc.verb, id(tc.id)})
			if d.Allowed != tc.want {
				t.Errorf("allowed = %v (%s), want %v: %s", d.Allowed, d.Reason, tc.want, tc.reason)
			}
			if d.Reason == "" {
				t.Error("the decision has no reason")
			}
		})
	}
}

func TestDenialNamesTheRoleToRequest(t *testing.T) {
	robot := Identity{Name: "system:serviceaccount:ci:deployer"}
	d := newGrants(nil).Decide(robot, Access{Write, id(redis)})
	for _, part := range []string{"serviceAccount:ci/deployer", "role Contributor", "scope " + group, redis} {
		if !strings.Contains(d.Reason, part) {
			t.Errorf("the reason %q does not contain %q", d.Reason, part)
		}
	}
}

func TestControllerIsRestrictedUnlessAnotherRoleAllows(t *testing.T) {
	robot := Identity{Name: "r", Groups: []string{"robots"}}
	east, west := newAssignment("user:r", Controller, plane), newAssignment("user:r", Controller, group)
	west.Cluster = "west"
	d := newGrants([]Assignment{east, west}).Decide(robot, Access{Write, id(redis)})
	if diff := cmp.Diff([]string{"east", "west"}, d.Clusters); diff != "" || !d.Allowed {
		t.Errorf("want the write allowed for both clusters (-want +got):\n%s", diff)
	}
	for _, v := range []Verb{Read, Secrets, Delete} {
		if d := newGrants([]Assignment{east}).Decide(robot, Access{v, id(redis)}); !d.Allowed || d.Clusters == nil {
			t.Errorf("want %s allowed, but restricted to the cluster", v)
		}
	}
	if d := newGrants([]Assignment{east}).Decide(robot, Access{Discover, id(plane)}); d.Clusters != nil {
		t.Error("Discover is restricted to clusters, want no restriction")
	}
	d = newGrants([]Assignment{east, newAssignment("group:robots", Contributor, group)}).Decide(robot, Access{Write, id(redis)})
	if d.Clusters != nil || d.Role != Contributor {
		t.Errorf("got %+v, want an unrestricted decision as Contributor", d)
	}
}

func TestParseAssignmentNamesTheInvalidProperty(t *testing.T) {
	tests := map[string]struct {
		at, body  string
		scope     string
		errTarget string
	}{
		"group":             {group, `{"principal":{"kind":"user","name":"a"},"role":"Reader"}`, group, ""},
		"plane":             {plane, `{"principal":{"kind":"group","name":"g"},"role":"Owner"}`, plane, ""},
		"below":             {plane, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + group + `"}`, group, ""},
		"above":             {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + plane + `"}`, "", "scope"},
		"beside":            {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + other + `"}`, "", "scope"},
		"longer name":       {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + group + `2"}`, "", "scope"},
		"invalid id":        {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"shop"}`, "", "scope"},
		"role":              {group, `{"principal":{"kind":"user","name":"a"},"role":"Root"}`, "", "role"},
		"anonymous":         {group, `{"principal":{"kind":"user","name":"system:anonymous"},"role":"Reader"}`, "", "principal.name"},
		"unauthenticated":   {group, `{"principal":{"kind":"group","name":"system:unauthenticated"},"role":"Reader"}`, "", "principal.name"},
		"account":           {group, `{"principal":{"kind":"serviceAccount","name":"ci/bot"},"role":"Reader"}`, group, ""},
		"no namespace":      {group, `{"principal":{"kind":"serviceAccount","name":"bot"},"role":"Reader"}`, "", "principal.name"},
		"colon in name":     {group, `{"principal":{"kind":"serviceAccount","name":"a/b:c"},"role":"Reader"}`, "", "principal.name"},
		"controller":        {plane, `{"principal":{"kind":"serviceAccount","name":"r/c"},"role":"Controller","cluster":"east"}`, plane, ""},
		"missing cluster":   {plane, `{"principal":{"kind":"serviceAccount","name":"r/c"},"role":"Controller"}`, "", "cluster"},
		"cluster for Owner": {plane, `{"principal":{"kind":"user","name":"c"},"role":"Owner","cluster":"east"}`, "", "cluster"},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			a, err := parseAssignment(id(tc.at+"/providers/System.Authorization/roleAssignments/x"), []byte(tc.body))
			switch {
			case tc.errTarget == "" && (err != nil || !a.Scope.Equal(id(tc.scope))):
				t.Errorf("got scope %s and error %v, want scope %s", a.Scope, err, tc.scope)
			case tc.errTarget != "" && (err == nil || core.AsError(err).Target != "properties."+tc.errTarget):
				t.Errorf("the error is %v, want one about %s", err, tc.errTarget)
			}
		})
	}
}

func TestAliasOfGovernedTypeRequiresGovern(t *testing.T) {
	h := Authorizer{opts: Options{Canonical: func(name string) (string, bool) {
		return "Applications.Core/environments", strings.EqualFold(name, "Old.Core/environments")
	}}}
	got := h.effectiveAccess(Access{Write, id(group + "/providers/old.core/environments/e")})
	if want := id(group + "/providers/Applications.Core/environments/e"); got.Verb != Govern || !got.ID.Equal(want) {
		t.Errorf("got %s at %s, want govern at %s", got.Verb, got.ID, want)
	}
}

func TestLinksFindsReferencesAndTheirVerbs(t *testing.T) {
	got := Links(map[string]any{
		"environment": group + "/providers/Applications.Core/environments/e",
		"connections": map[string]any{
			"db": map[string]any{"source": other + "/providers/X.Y/dbs/d"}, "url": map[string]any{"source": "http://web"},
		},
		"deep":        []any{map[string]any{"x": other + "/providers/X.Y/dbs/e"}},
		"recipePacks": []any{plane + "/providers/Radius.Core/recipePacks/p"},
		"resources":   []any{map[string]any{"id": "/planes/kubernetes/local/namespaces/n/providers/apps/Deployment/d"}},
		"count":       1.0,
	})
	var descriptions []string
	for _, l := range got {
		descriptions = append(descriptions, l.property+" "+string(l.Verb)+" "+l.ID.Name())
	}
	want := []string{
		"properties.connections secrets d", "properties.deep secrets e", "properties.environment read e", "properties.recipePacks read p",
	}
	if diff := cmp.Diff(want, descriptions); diff != "" {
		t.Error("links differ (-want +got):", diff)
	}
}

func TestANamespaceNeverApproves(t *testing.T) {
	grants, n := indexGrants([]Assignment{newAssignment("namespace:shop", Owner, plane)}), core.Namespace{Cluster: "local", Name: "shop"}
	for verb, allowed := range map[Verb]bool{Govern: true, Approve: false} {
		if err := new(Authorizer).checkAsNamespace(t.Context(), grants, n, Access{verb, id(group)}); (err == nil) != allowed {
			t.Errorf("a namespace with the role Owner got %v for the verb %s, want it allowed: %t", err, verb, allowed)
		}
	}
}
