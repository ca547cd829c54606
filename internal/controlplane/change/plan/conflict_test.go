package plan

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func TestConflictIsNamedInsteadOfADeletion(t *testing.T) {
	id := core.GroupID("shop").Resource("Radius.Compute/containers", "web")
	f := arm.ResourceForecast{Effect: arm.EffectUnknown, Conflict: true, Reason: "field image: conflict with kubectl"}
	c := &content{Rows: map[string]row{id.Key(): {ID: id, Before: hashes{}}}, Forecasts: map[string]arm.ResourceForecast{id.Key(): f}}

	if got := reasonOf(c.effects(func(core.ID) bool { return true }), "prod"); !strings.Contains(got, "--force-conflicts") {
		t.Errorf("the reason for an approval is %q, want it to name --force-conflicts", got)
	}
	if err := c.conflict(); err != nil {
		t.Errorf("a conflict of a resource that is only refreshed refuses the request: %v", err)
	}

	c.Changes = []entry{{Resource: id}}
	if err := c.conflict(); !core.IsCode(err, core.CodeConflict) || !strings.Contains(err.Error(), f.Reason) {
		t.Errorf("the write is refused with %v, want a conflict that names the field", err)
	}
}
