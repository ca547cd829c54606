package resolve

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestEachPartOfAFilterSelectsTheMovesOfDeletedResources(t *testing.T) {
	const providers = "/planes/radius/local/resourceGroups/shop/providers/"
	move := arm.Abandonment{
		ResourceID: providers + "Radius.Data/postgreSqlDatabases/db", Namespace: "orders",
		Application: providers + "Applications.Core/applications/web", Environment: providers + "Applications.Core/environments/production",
	}
	for filter, want := range map[Filter]bool{
		{Environment: "production"}: true,
		{Environment: "staging"}:    false,
		{Group: "shop"}:             true,
		{Group: "bank"}:             false,
		{Application: "web"}:        true,
		{Application: "api"}:        false,
		{Namespace: "orders"}:       true,
		{Namespace: "billing"}:      false,
	} {
		if got := filter.AllowsMove(move); got != want {
			t.Errorf("%#v: got %t, want %t", filter, got, want)
		}
	}
}
