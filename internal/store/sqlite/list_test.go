package sqlite

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

func TestNameIsFoundInItsIndex(t *testing.T) {
	t.Parallel()
	s := openStore(t, Options{})
	for _, scope := range []core.ID{planeID, core.GroupID("g")} {
		for _, after := range []string{"", core.GroupID("g").Key() + "/x"} {
			q, _ := dialect.SelectPage(store.Query{Scope: scope, Type: "a/b", Name: "n", Limit: 5, After: after, Fields: store.ShownFields})
			plan := strings.Join(queryPlan(t, s, q), "\n")
			if !strings.Contains(plan, "resources_name (<expr>=? AND type=? AND key>? AND key<?)") ||
				strings.Contains(plan, "SCAN") || strings.Contains(plan, "TEMP B-TREE") {
				t.Errorf("%s\nhas the plan\n%s\nwant one search of resources_name, without a scan or a sort", q, plan)
			}
		}
	}
}
