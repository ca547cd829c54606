package application

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
)

func TestMembersWhoLeaveANamespaceAreNamed(t *testing.T) {
	group := core.GroupID("default")
	teamOf := func(namespace, members string) core.Resource {
		properties := fmt.Appendf(nil, `{"environmentId":%q,"namespace":%q,"members":[%s]}`,
			group.Resource(TypeEnvironment, "default"), namespace, members)
		return core.Resource{ID: group.Resource(arm.TeamType, "pay"), Properties: properties}
	}
	next, err := team.Read(teamOf("pay", `"user:ann"`))
	if err != nil {
		t.Fatal(err)
	}

	for name, c := range map[string]struct {
		stored core.Resource
		want   string
	}{
		"a new team":        {},
		"an added member":   {stored: teamOf("pay", "")},
		"a removed member":  {teamOf("pay", `"user:ann","user:bob"`), "removing user:bob"},
		"another namespace": {teamOf("money", `"user:ann"`), "removing user:ann"},
	} {
		if got, _, _ := strings.Cut(strings.Join(describeLeavers(c.stored, next), ""), " from team"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
