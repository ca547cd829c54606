package resolve

import (
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestOnlyARecipeAndItsOwnWorkloadAreOneDatabase(t *testing.T) {
	resource := func(group, resourceType, kind, uses string) Resource {
		source := workload.Connection{Recipe: workload.UsesWorkload + uses}.WorkloadURL()
		properties := map[string]any{"connections": map[string]any{"server": map[string]any{"source": source}}}
		id := core.GroupID(group).Resource(resourceType, "db")
		return Resource{Resource: &arm.Resource{ID: id.String(), Properties: properties, Owner: &arm.Owner{Kind: kind}}, ParsedID: id}
	}
	server := func(group string) Resource { return resource(group, workloadType, "Deployment", "other") }
	recipe := func(group, uses string) Resource {
		return resource(group, "Radius.Data/postgreSqlDatabases", "Recipe", uses)
	}
	provisioned := recipe("shop", "db")
	provisioned.Properties["status"] = map[string]any{"recipe": map[string]any{}}

	for name, c := range map[string]struct {
		namesakes []Resource
		want      string
	}{
		"an adopted database":          {[]Resource{server("shop"), recipe("shop", "db")}, "Recipe"},
		"a Recipe of another workload": {[]Resource{server("shop"), recipe("shop", "other")}, "Deployment Recipe"},
		"a Recipe in another group":    {[]Resource{server("shop"), recipe("bank", "db")}, "Deployment Recipe"},
		"a provisioned database":       {[]Resource{server("shop"), provisioned}, "Deployment Recipe"},
		"two adopted databases":        {[]Resource{server("a"), recipe("a", "db"), server("b"), recipe("b", "db")}, "Recipe Recipe"},
	} {
		var got []string
		for _, r := range withoutServers(c.namesakes) {
			got = append(got, r.Owner.Kind)
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %q, want %s", name, got, c.want)
		}
	}
}
