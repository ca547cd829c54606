package subject

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestOnlyARecipeAndItsOwnWorkloadAreOneDatabase(t *testing.T) {
	resource := func(group, resourceType, uses string) resolve.Resource {
		source := workload.Connection{Recipe: workload.UsesWorkload + uses}.WorkloadURL()
		properties := map[string]any{"connections": map[string]any{"server": map[string]any{"source": source}}}
		return resolve.Resource{
			Resource: &arm.Resource{Type: resourceType, Properties: properties}, ParsedID: core.GroupID(group).Resource(resourceType, "db"),
		}
	}
	const containers, databases = "Applications.Core/containers", "Radius.Data/postgreSqlDatabases"
	server, recipe := resource("shop", containers, "other"), resource("shop", databases, "db")

	for name, c := range map[string]struct {
		namesakes []resolve.Resource
		want      bool
	}{
		"the Recipe comes first":       {[]resolve.Resource{recipe, server}, true},
		"the workload comes first":     {[]resolve.Resource{server, recipe}, true},
		"a Recipe of another workload": {[]resolve.Resource{server, resource("shop", databases, "other")}, false},
		"a Recipe in another group":    {[]resolve.Resource{server, resource("bank", databases, "db")}, false},
		"a third namesake":             {[]resolve.Resource{server, recipe, resource("bank", databases, "db")}, false},
		"no namesakes":                 {nil, false},
	} {
		gotRecipe, gotServer, ok := adoptedDatabase(c.namesakes)
		if ok != c.want || (ok && !(gotRecipe.Equal(recipe.ParsedID) && gotServer.Equal(server.ParsedID))) {
			t.Errorf("%s: got %s, %s and %t, want one database: %t", name, gotRecipe, gotServer, ok, c.want)
		}
	}
}
