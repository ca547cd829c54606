package topology

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestGraphNamesARoleFromARecipe(t *testing.T) {
	const prefix = "/planes/identity/local/resourceGroups/g/providers/Radial.Core/"
	const account, role = prefix + "identities/web", prefix + "roles/r"
	r := core.Resource{ID: core.GroupID("g").Resource("Applications.Core/containers", "web")}
	r.Status, _ = json.Marshal(storedStatus{
		Identity: &arm.WorkloadIdentity{Output: account, Grants: []arm.ConnectionGrant{{Role: "s3-read", Output: role}}},
	})

	outputs := []core.Output{{ID: core.MustParseID(account)}, {ID: core.MustParseID(role), Managed: true}}
	if l := newRecord(r, outputs, nil, false).linkTo(role); l == nil || !l.isGrant() || l.part.name != "s3-read" {
		t.Errorf("got the link %+v, want the grant s3-read", l)
	}
}
