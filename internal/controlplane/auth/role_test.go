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

func given(principal string, role Role, scope string) Assignment {
	kind, name, _ := strings.Cut(principal, ":")
	a := Assignment{Principal: Principal{PrincipalKind(kind), name}, Role: role, Scope: id(scope)}
	if role == Controller {
		a.Cluster = "east"
	}
	return a
}

// TestDecide is the table of roles: a role allows its verbs at and below its
// scope and nothing else.
func TestDecide(t *testing.T) {
	alice := Identity{Name: "alice", Groups: []string{"team", "system:authenticated"}}
	robot := Identity{Name: "system:serviceaccount:radial-system:radial-controller"}
	tests := map[string]struct {
		reason string
		who    Identity
		given  []Assignment
		verb   Verb
		id     string
		want   bool
	}{
		"no role":                    {"nothing is allowed by itself", alice, nil, Read, redis, false},
		"reader reads":               {"", alice, []Assignment{given("user:alice", Reader, group)}, Read, redis, true},
		"reader reads the group":     {"a scope covers itself", alice, []Assignment{given("user:alice", Reader, group)}, Read, group, true},
		"reader has no secrets":      {"listSecrets needs more than Reader", alice, []Assignment{given("user:alice", Reader, plane)}, Secrets, redis, false},
		"reader does not write":      {"", alice, []Assignment{given("user:alice", Reader, plane)}, Write, redis, false},
		"reader elsewhere":           {"a scope is no other scope", alice, []Assignment{given("user:alice", Reader, other)}, Read, redis, false},
		"scope is no prefix of text": {"shop is not above shop2", alice, []Assignment{given("user:alice", Owner, group)}, Read, group + "2", false},
		"scope without case":         {"ids compare without case", alice, []Assignment{given("user:alice", Reader, strings.ToUpper(group[:8])+group[8:])}, Read, strings.ToLower(redis), true},
		"contributor writes":         {"", alice, []Assignment{given("user:alice", Contributor, group)}, Write, redis, true},
		"contributor has secrets":    {"", alice, []Assignment{given("user:alice", Contributor, group)}, Secrets, redis, true},
		"contributor deletes":        {"", alice, []Assignment{given("user:alice", Contributor, group)}, Delete, redis, true},
		"contributor does not rule":  {"roles and environments are Owner's", alice, []Assignment{given("user:alice", Contributor, plane)}, Govern, assign, false},
		"owner rules":                {"", alice, []Assignment{given("user:alice", Owner, group)}, Govern, assign, true},
		"owner not above":            {"", alice, []Assignment{given("user:alice", Owner, group)}, Govern, plane, false},
		"owner is not root":          {"", alice, []Assignment{given("user:alice", Owner, plane)}, Administer, "", false},
		"by group":                   {"groups of the caller count", alice, []Assignment{given("group:team", Contributor, plane)}, Write, redis, true},
		"group is no user":           {"", Identity{Name: "team"}, []Assignment{given("group:team", Contributor, plane)}, Write, redis, false},
		"user is no group":           {"", alice, []Assignment{given("user:team", Contributor, plane)}, Write, redis, false},
		"names keep their case":      {"", alice, []Assignment{given("user:Alice", Reader, plane)}, Read, redis, false},
		"by ServiceAccount":          {"", robot, []Assignment{given("serviceAccount:radial-system/radial-controller", Controller, plane)}, Write, redis, true},
		"ServiceAccount elsewhere":   {"", robot, []Assignment{given("serviceAccount:default/radial-controller", Controller, plane)}, Write, redis, false},
		"controller does not rule":   {"", robot, []Assignment{given("serviceAccount:radial-system/radial-controller", Controller, plane)}, Govern, assign, false},
		"role at a resource":         {"a scope may be a resource", alice, []Assignment{given("user:alice", Contributor, redis)}, Secrets, redis, true},
		"role at another resource":   {"", alice, []Assignment{given("user:alice", Contributor, app)}, Secrets, redis, false},
		"discover from below":        {"who has a role in a group sees the plane", alice, []Assignment{given("user:alice", Reader, group)}, Discover, plane, true},
		"discover planes":            {"", alice, []Assignment{given("user:alice", Reader, group)}, Discover, "", true},
		"discover another group":     {"", alice, []Assignment{given("user:alice", Reader, group)}, Discover, other, false},
		"discover without a role":    {"", alice, nil, Discover, "", false},
		"reading is not discovering": {"", alice, []Assignment{given("user:alice", Reader, group)}, Read, plane, false},
		"unknown role":               {"a role of a newer release gives nothing", alice, []Assignment{given("user:alice", "Emperor", plane)}, Read, redis, false},
	}
	for name, tc := range tests {
		t.Run("D-46 "+name, func(t *testing.T) {
			d := NewGrants(tc.given).Decide(tc.who, Access{tc.verb, id(tc.id)})
			if d.Allowed != tc.want {
				t.Errorf("%s: allowed is %v (%s)", tc.reason, d.Allowed, d.Reason)
			}
			if d.Reason == "" {
				t.Error("no reason")
			}
		})
	}
}

func TestDenialSaysWhatToAskFor(t *testing.T) {
	robot := Identity{Name: "system:serviceaccount:ci:deployer"}
	d := NewGrants(nil).Decide(robot, Access{Write, id(redis)})
	for _, part := range []string{"serviceAccount:ci/deployer", "role Contributor", "scope " + group, redis} {
		if !strings.Contains(d.Reason, part) {
			t.Errorf("the reason %q does not say %q", d.Reason, part)
		}
	}
}

// TestController: a Controller's writes are bound to its clusters, unless
// another role allows them anyway.
func TestController(t *testing.T) {
	robot := Identity{Name: "r", Groups: []string{"robots"}}
	east, west := given("user:r", Controller, plane), given("user:r", Controller, group)
	west.Cluster = "west"
	d := NewGrants([]Assignment{east, west}).Decide(robot, Access{Write, id(redis)})
	if diff := cmp.Diff([]string{"east", "west"}, d.Clusters); diff != "" || !d.Allowed {
		t.Errorf("D-46: %s", diff)
	}
	for _, v := range []Verb{Read, Secrets, Delete} {
		if d := NewGrants([]Assignment{east}).Decide(robot, Access{v, id(redis)}); !d.Allowed || d.Clusters == nil {
			t.Errorf("to %s is not bound to the objects of the cluster", v)
		}
	}
	if d := NewGrants([]Assignment{east}).Decide(robot, Access{Discover, id(plane)}); d.Clusters != nil {
		t.Error("that types exist is bound to owners")
	}
	d = NewGrants([]Assignment{east, given("group:robots", Contributor, group)}).Decide(robot, Access{Write, id(redis)})
	if d.Clusters != nil || d.Role != Contributor {
		t.Errorf("Contributor is bound: %+v", d)
	}
}

func TestParseAssignment(t *testing.T) {
	tests := map[string]struct {
		at, body string
		scope    string
		fault    string
	}{
		"group":           {group, `{"principal":{"kind":"user","name":"a"},"role":"Reader"}`, group, ""},
		"plane":           {plane, `{"principal":{"kind":"group","name":"g"},"role":"Owner"}`, plane, ""},
		"below":           {plane, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + group + `"}`, group, ""},
		"above":           {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + plane + `"}`, "", "scope"},
		"beside":          {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + other + `"}`, "", "scope"},
		"longer name":     {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"` + group + `2"}`, "", "scope"},
		"no id":           {group, `{"principal":{"kind":"user","name":"a"},"role":"Owner","scope":"shop"}`, "", "scope"},
		"role":            {group, `{"principal":{"kind":"user","name":"a"},"role":"Root"}`, "", "role"},
		"anonymous":       {group, `{"principal":{"kind":"user","name":"system:anonymous"},"role":"Reader"}`, "", "principal.name"},
		"unauthenticated": {group, `{"principal":{"kind":"group","name":"system:unauthenticated"},"role":"Reader"}`, "", "principal.name"},
		"account":         {group, `{"principal":{"kind":"serviceAccount","name":"ci/bot"},"role":"Reader"}`, group, ""},
		"half an account": {group, `{"principal":{"kind":"serviceAccount","name":"bot"},"role":"Reader"}`, "", "principal.name"},
		"odd account":     {group, `{"principal":{"kind":"serviceAccount","name":"a/b:c"},"role":"Reader"}`, "", "principal.name"},
		"controller":      {plane, `{"principal":{"kind":"serviceAccount","name":"r/c"},"role":"Controller","cluster":"east"}`, plane, ""},
		"whose cluster":   {plane, `{"principal":{"kind":"serviceAccount","name":"r/c"},"role":"Controller"}`, "", "cluster"},
		"no controller":   {plane, `{"principal":{"kind":"user","name":"c"},"role":"Owner","cluster":"east"}`, "", "cluster"},
	}
	for name, tc := range tests {
		t.Run("D-46 "+name, func(t *testing.T) {
			a, err := ParseAssignment(id(tc.at+"/providers/System.Authorization/roleAssignments/x"), []byte(tc.body))
			switch {
			case tc.fault == "" && (err != nil || !a.Scope.Equal(id(tc.scope))):
				t.Errorf("scope %s, %v", a.Scope, err)
			case tc.fault != "" && (err == nil || core.AsError(err).Target != "properties."+tc.fault):
				t.Errorf("the error is %v, want one about %s", err, tc.fault)
			}
		})
	}
}

func TestAliasOfAGovernedTypeTakesGovern(t *testing.T) {
	h := Authorizer{o: Options{Canonical: func(name string) (string, bool) {
		return "Applications.Core/environments", strings.EqualFold(name, "Old.Core/environments")
	}}}
	got := h.effective(Access{Write, id(group + "/providers/old.core/environments/e")})
	if want := id(group + "/providers/Applications.Core/environments/e"); got.Verb != Govern || !got.ID.Equal(want) {
		t.Errorf("it takes %s at %s, want govern at %s", got.Verb, got.ID, want)
	}
}

func TestLinks(t *testing.T) {
	got := Links(map[string]any{
		"environment": group + "/providers/Applications.Core/environments/e",
		"connections": map[string]any{"db": map[string]any{"source": other + "/providers/X.Y/dbs/d"}, "url": map[string]any{"source": "http://web"}},
		"deep":        []any{map[string]any{"x": other + "/providers/X.Y/dbs/e"}},
		"recipePacks": []any{plane + "/providers/Radius.Core/recipePacks/p"},
		"resources":   []any{map[string]any{"id": "/planes/kubernetes/local/namespaces/n/providers/apps/Deployment/d"}},
		"count":       1.0,
	})
	var said []string
	for _, l := range got {
		said = append(said, l.at+" "+string(l.Verb)+" "+l.ID.Name())
	}
	want := []string{"properties.connections secrets d", "properties.deep secrets e", "properties.environment read e", "properties.recipePacks read p"}
	if diff := cmp.Diff(want, said); diff != "" {
		t.Error("D-46:", diff)
	}
}
