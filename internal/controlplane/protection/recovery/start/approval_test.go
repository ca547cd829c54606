package start

import "testing"

func TestAnEmptyStartNeedsApprovalOnlyForExistingDataOfItsTenant(t *testing.T) {
	for name, c := range map[string]struct {
		left Left
		want bool
	}{
		"a database that runs":              {Left{Used: true, SameEnvironment: true}, true},
		"one in another environment":        {Left{Used: true}, true},
		"one that nothing has used":         {Left{SameEnvironment: true}, false},
		"one of an earlier team":            {Left{Used: true, SameEnvironment: true, LaterTeam: true}, false},
		"a recreated namespace":             {Left{Used: true, SameEnvironment: true, NamespaceGone: true, Kept: true}, true},
		"a rebuilt cluster, or purged data": {Left{Used: true, SameEnvironment: true, NamespaceGone: true}, false},
		"a name that another has reused":    {Left{Used: true, NamespaceGone: true, Kept: true}, false},
	} {
		if got := c.left.NeedsApproval(); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}
