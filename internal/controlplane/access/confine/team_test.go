package confine

import (
	"fmt"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/engine/extension"
)

func TestTeamCountsOnlyIfItsAuthorHadRightsOverItsNamespace(t *testing.T) {
	type write struct{ author, namespace string }
	for name, c := range map[string]struct {
		writes     []write
		unrecorded bool
		want       bool
	}{
		"root":                            {writes: []write{{"root", "shop"}}, want: true},
		"a tenant":                        {writes: []write{{"ann", "shop"}}},
		"a tenant with the namespace":     {writes: []write{{"ann", "named"}}, want: true},
		"root changes a tenant's members": {writes: []write{{"ann", "shop"}, {"root", "shop"}}},
		"a tenant changes root's members": {writes: []write{{"root", "shop"}, {"ann", "shop"}}, want: true},
		"a tenant changes the namespace":  {writes: []write{{"root", "shop"}, {"ann", "bank"}}},
		"root with 0.5.0":                 {writes: []write{{"root", "shop"}}, unrecorded: true, want: true},
		"a tenant with 0.5.0":             {writes: []write{{"root", "shop"}, {"ann", "bank"}}, unrecorded: true},
	} {
		w, id := newWorld(t), core.GroupID("team").Resource(arm.TeamType, "t")
		w.rows[teamEnvironment.Key()] = core.Resource{ID: teamEnvironment, Properties: []byte(`{"allowedNamespaces":["*","named"]}`)}
		for _, one := range c.writes {
			next := core.Resource{
				ID: id, Properties: fmt.Appendf(nil, `{"environmentId":%q,"namespace":%q}`, teamEnvironment, one.namespace),
				SystemData: core.SystemData{CreatedBy: c.writes[0].author, LastModifiedBy: one.author},
			}
			recorded, err := w.policy.RecordAs(t.Context(), &auth.Identity{Name: one.author}, resource.Change{Stored: w.rows[id.Key()], Next: next})
			if err == nil && !c.unrecorded {
				next.Status, err = resource.Status{Authorship: recorded}.Encode()
			}
			if err != nil {
				t.Fatal(err)
			}
			w.rows[id.Key()] = next
		}

		stored, _ := team.Read(w.rows[id.Key()])
		if got, err := w.policy.IsApproved(t.Context(), stored); got != c.want || err != nil {
			t.Errorf("%s: got %t and %v, want %t", name, got, err, c.want)
		}
	}
}

func TestMemberInspectsOnlyTheNamespaceOfTheTeam(t *testing.T) {
	g := &memberGuard{extension.Unrestricted, []team.Team{{Namespace: core.Namespace{Name: "shop"}}}}
	for _, c := range []struct {
		cluster, namespace string
		want               bool
	}{{"local", "shop", true}, {"local", "production", false}, {"east", "shop", false}, {"local", "", false}} {
		if err := g.Check(t.Context(), extension.Access{Cluster: c.cluster, Namespace: c.namespace}); (err == nil) != c.want {
			t.Errorf("%s/%s: got %v, want it allowed: %t", c.cluster, c.namespace, err, c.want)
		}
	}
}
