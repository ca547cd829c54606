package resource

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

// at returns a position from the names of an environment and an application. A name may start with a group and a slash.
func at(environment, application string) position {
	id := func(kind, name string) core.ID {
		if name == "" {
			return core.ID{}
		}
		group, name, ok := strings.Cut(name, "/")
		if !ok {
			group, name = "default", group
		}
		return core.GroupID(group).Resource("Applications.Core/"+kind, name)
	}
	return position{environment: id("environments", environment), application: id("applications", application)}
}

func TestOnlyRequestedMovesAreAllowed(t *testing.T) {
	shop, moved := at("staging", "shop"), at("production", "shop")
	here, there := position{location: "local/a"}, position{location: "local/b"}
	for name, c := range map[string]struct {
		move move
		req  Request
		want bool
	}{
		"no change":                     {move{shop, shop}, Request{}, true},
		"another letter case":           {move{shop, at("Staging", "SHOP")}, Request{}, true},
		"another environment":           {move{shop, moved}, Request{}, false},
		"a namesake in another group":   {move{shop, at("team/staging", "shop")}, Request{}, false},
		"another application":           {move{shop, at("staging", "blog")}, Request{}, false},
		"a dropped application":         {move{shop, at("staging", "")}, Request{}, false},
		"an added application":          {move{at("staging", ""), shop}, Request{}, false},
		"on request":                    {move{shop, moved}, Request{Move: true}, true},
		"an empty patch":                {move{shop, moved}, Request{relocates: true}, false},
		"with the recipe's resource":    {move{at("staging", ""), at("production", "")}, Request{leader: &moved}, true},
		"away from the recipe's":        {move{shop, moved}, Request{leader: &shop}, false},
		"another namespace":             {move{here, there}, Request{Rerun: true, leader: &shop}, false},
		"another namespace, on request": {move{here, there}, Request{relocates: true}, true},
	} {
		if got := c.req.allows(c.move); got != c.want {
			t.Errorf("%s: allowed = %t, want %t", name, got, c.want)
		}
	}
}

func TestMoveNamesOnlyWhatTheCallerMayRead(t *testing.T) {
	inDefault := func(id core.ID) bool { return id.Group() == "default" }
	hidden, other := at("team/secret", ""), at("team/secret", "")
	hidden.location, other.location = "local/a", "local/b"
	for _, c := range []struct {
		move move
		want string
	}{
		{move{at("a", ""), at("b", "")}, `from environment "a" to environment "b"`},
		{move{at("a", "shop"), at("a", "")}, `from application "shop" in environment "a" to no application in environment "a"`},
		{move{at("team/secret", ""), at("b", "")}, `from an environment that you may not read to environment "b"`},
		{move{hidden, other}, "to another namespace"},
	} {
		if got := c.move.describe(inDefault); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
