package team

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	teams "github.com/radial-project/radial/internal/core/team"
)

type marks = map[string]string

func environmentID(name string) core.ID {
	return core.GroupID("default").Resource("Applications.Core/environments", name)
}

// environment returns one whose namespace and default group have its name.
func environment(name string, tags marks, allowed ...any) arm.Resource {
	return arm.Resource{ID: environmentID(name).String(), Name: name, Tags: tags, Properties: map[string]any{
		"compute": map[string]any{"namespace": name}, "defaultGroup": name, "allowedNamespaces": allowed,
	}}
}

// billing returns the team billing in the environment production.
func billing(t *testing.T, o options) team {
	t.Helper()
	source := environment("production", nil)
	o.members = []string{"user:ann"}
	team, err := o.team("billing", resolve.Resource{Resource: &source, ParsedID: environmentID("production")}, core.LocalCluster)
	if err != nil {
		t.Fatal(err)
	}
	return team
}

func checkError(t *testing.T, name string, err error, want string) {
	t.Helper()
	if err == nil && want != "" || err != nil && !strings.Contains(err.Error(), cmp.Or(want, "\x00")) {
		t.Errorf("%s: got the error %v, want %q", name, err, want)
	}
}

func TestTeamUsesOnlyWhatIsItsOwn(t *testing.T) {
	namespace := func(labels, annotations marks) existing {
		return existing{storedNamespace: &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Labels: labels, Annotations: annotations}}}
	}
	environments := func(all ...arm.Resource) existing { return existing{environments: all} }
	in := func(name string) (o options) {
		o.cluster.Namespace, o.useExisting = name, true
		return o
	}
	ours, theirs := marks{access.TeamKey: "billing"}, marks{access.TeamKey: "shop"}
	vouched, own := options{useExisting: true}, options{own: true}
	for name, c := range map[string]struct {
		options  options
		existing existing
		want     string
	}{
		"nothing exists":               {},
		"its namespace":                {existing: namespace(ours, marks{radapp.AnnotationFixedEnvironment: "production"})},
		"an unlabelled namespace":      {existing: namespace(nil, nil), want: "--use-existing"},
		"the same, vouched for":        {vouched, namespace(nil, nil), ""},
		"another team's namespace":     {vouched, namespace(theirs, nil), `belongs to team "shop"`},
		"a namespace of another group": {vouched, namespace(nil, marks{envsettings.GroupsAnnotation: "default, shop"}), "granted to group shop"},
		"its namespace for staging":    {vouched, namespace(ours, marks{radapp.AnnotationFixedEnvironment: "staging"}), "pinned to"},
		"the platform's namespace":     {in("kube-system"), existing{}, "belongs to the platform"},
		"the provider's namespace":     {in("ankka-cloud-provider"), existing{}, "belongs to the platform"},
		"an environment's namespace":   {in("production"), environments(environment("production", nil)), "is that of environment"},
		"a name that has a role": {want: "which the team would get", existing: existing{
			assigned: []access.Grant{{Kind: "namespace", Principal: "billing", Role: "Owner", Scope: core.GroupID("shop")}},
		}},
		"an untagged group":          {existing: existing{storedGroup: &arm.Resource{}}, want: "group production-billing exists"},
		"another team's group":       {vouched, existing{storedGroup: &arm.Resource{Tags: theirs}}, `belongs to team "shop"`},
		"an environment's group":     {vouched, environments(environment("production-billing", nil)), "is that of environment"},
		"another team's environment": {vouched, environments(environment("production", theirs)), `belongs to team "shop"`},
		"its own copy":               {own, environments(environment("billing-production", ours)), ""},
		"a copy of somebody else":    {own, environments(environment("billing-production", nil)), "--use-existing"},
	} {
		team := billing(t, c.options)
		checkError(t, name, team.checkOwnership(c.existing), c.want)
	}
}

func TestTeamGetsNoWayIntoAnotherNamespace(t *testing.T) {
	production, copied := environment("production", nil, "shop", "billing"), environment("billing-production", nil)
	has := func(user, name string, scope core.ID) access.Grant {
		return access.Grant{Kind: "user", Principal: user, Role: name, Scope: scope}
	}
	shared, elsewhere := environmentID("production"), core.GroupID("elsewhere")
	deploys := []access.Grant{has("bob", "Reader", shared), has("bob", "Contributor", elsewhere)}
	for name, c := range map[string]struct {
		own           bool
		assigned      []access.Grant
		want, warning string
	}{
		"a new member who shares":            {},
		"a new member with a copy":           {own: true},
		"a Contributor who would share":      {assigned: []access.Grant{has("ann", "Contributor", elsewhere)}, want: "could run pods"},
		"a Reader who would be Contributor":  {own: true, assigned: []access.Grant{has("ann", "Reader", shared)}, want: "could run pods"},
		"a member who already reaches all":   {assigned: []access.Grant{has("ann", "Owner", resolve.Plane)}},
		"another Owner of the plane":         {assigned: []access.Grant{has("bob", "Owner", resolve.Plane)}},
		"another team that only reads":       {assigned: []access.Grant{has("bob", "Reader", shared), has("bob", "Reader", elsewhere)}},
		"another team that deploys there":    {assigned: deploys, warning: "user:bob"},
		"the same, but the team has its own": {own: true, assigned: deploys},
	} {
		team, after := billing(t, options{own: c.own}), production
		if c.own {
			after = copied
		}
		warnings, err := team.checkIsolation(existing{environments: []arm.Resource{production}, assigned: c.assigned}, after)
		checkError(t, name, err, c.want)
		if got := strings.Join(warnings, "\n"); !strings.Contains(got, c.warning) || c.warning == "" && got != "" {
			t.Errorf("%s: got the warnings %q, want %q", name, got, c.warning)
		}
	}
}

func TestNamespaceIsListedOnlyIfNoEntryCoversIt(t *testing.T) {
	for entry, want := range map[string]bool{
		"*": false, "east/*": false, "east/billing": false, "billing": true, "west/*": true, "east/shop": true,
		"east/bill*": false, "bill*": true,
	} {
		e := environment("production", nil, entry)
		if got := allow(&e, core.Namespace{Cluster: "east", Name: "billing"}); got != want {
			t.Errorf("with the entry %s, east/billing is added: %t, want %t", entry, got, want)
		}
	}
}

func TestMemberIsSomebodyWhomKubernetesKnowsToo(t *testing.T) {
	for word, want := range map[string]string{
		"group:corp:billing": "", "sa:billing/ci": "", "ann": "not a member", "namespace:shop": "not a member", "sa:ci": "not a member",
		"user: ann": "not a member", "group:system:authenticated": "cannot be a member",
	} {
		_, _, err := parseMember(word)
		checkError(t, word, err, want)
	}
}

func TestPrefixOverlapsNoOtherTeam(t *testing.T) {
	var o options
	o.cluster.Namespace = "pr-*"
	wanted := billing(t, o)
	for _, c := range []struct{ environment, namespace, want string }{
		{"production", "pr-a*", "overlaps"}, {"production", "p*", "overlaps"}, {"staging", "pr-shop", "overlaps"},
		{"production", "prod", ""}, {"staging", "pr-*", ""},
	} {
		other := team{name: "shop", environment: environmentID(c.environment), namespace: core.Namespace{Name: c.namespace}}
		checkError(t, c.namespace, wanted.checkPrefix(existing{teams: []teams.Team{other.resource()}}), c.want)
	}
}

func TestLeaverTakesOnlyItsOwnSubjects(t *testing.T) {
	bound := team{aliases: access.Aliases{"user:k-bob": {"user:bob"}, "user:k-ann": {"user:ann"}, "user:both": {"user:ann", "user:bob"}}}
	for _, name := range []string{"bob", "k-bob", "k-ann", "both", "guest"} {
		bound.subjects = append(bound.subjects, subjectOf("user", name))
	}
	want := slices.Clone(bound.subjects[2:])

	binding := bound.newBinding(access.EditBinding)
	undecided := access.Unbind(binding, "user:bob", []string{"user:ann"})
	if !slices.Equal(binding.Subjects, want) || !slices.Equal(undecided, []string{"user:both"}) {
		t.Errorf("got the subjects %v, of which %v are undecided", binding.Subjects, undecided)
	}
}
