package auth

import (
	"slices"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

func TestRosterGivesAnOriginToTheTeamsOfItsNamespace(t *testing.T) {
	environment := func(name string) core.ID {
		return core.GroupID("default").Resource("Applications.Core/environments", name)
	}
	newTeam := func(name string, p arm.TeamProperties, in string) team.Team {
		p.EnvironmentID = environment(in).String()
		parsed, err := team.Parse(core.GroupID(in+"-"+name).Resource(arm.TeamType, name), p)
		if err != nil {
			t.Fatal(err)
		}
		return parsed
	}
	r := NewRoster(
		newTeam("admin", arm.TeamProperties{Namespace: "shop-admin"}, "production"),
		newTeam("shop", arm.TeamProperties{NamespacePrefix: "shop-"}, "preview"),
		newTeam("search", arm.TeamProperties{NamespacePrefix: "shop-s"}, "staging"),
	)

	for _, c := range []struct{ namespace, environment, want string }{
		{"shop-admin", "production", "admin"},
		{"shop-admin", "default", "admin"},
		{"shop-admin", "staging", ""},
		{"shop-1", "preview", "shop"},
		{"shop-1", "default", "shop"},
		{"shop-1", "production", ""},
		{"shop-s1", "staging", "search"},
		{"shop-s1", "default", ""},
		{"east/shop-admin", "production", ""},
	} {
		n, _ := core.ParseNamespace(c.namespace)
		var got []string
		for _, one := range r.teamsAt(Origin{n, environment(c.environment)}) {
			got = append(got, one.ID.Name())
		}
		if want := slices.DeleteFunc([]string{c.want}, func(name string) bool { return name == "" }); !slices.Equal(got, want) {
			t.Errorf("%s in %s: got the teams %v, want %v", c.namespace, c.environment, got, want)
		}
	}
}

func TestDerivedGroupShowsItsClusterAndEnvironment(t *testing.T) {
	for _, c := range []struct {
		cluster, environment, application string
		want                              bool
	}{
		{"local", "production", "blog", true},
		{"local", "production", "my-blog", true},
		{"local", "production-eu", "blog", false},
		{"local", "staging", "blog", false},
		{"production", "eu", "blog", false},
	} {
		group := core.ImplicitGroup(c.cluster, c.environment, c.application)
		if got := isDerivedGroup(group, "local", "production"); got != c.want {
			t.Errorf("%s: got %t, want %t", group, got, c.want)
		}
	}
}
