package drift

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/api/arm"
)

func TestRepairIsMentionedBesideWhatWasNotChecked(t *testing.T) {
	r := arm.DriftReport{ID: "/planes/radius/local/resourceGroups/g", Unchecked: []string{"it has failed"}}
	if got := text(r); strings.Contains(got, "repaired") {
		t.Errorf("got %q without a repair", got)
	}
	r.Repair = &arm.DriftRepair{State: arm.RepairRepaired}
	if got := text(r); !strings.Contains(got, "was repaired") || !strings.Contains(got, "Not checked: it has failed") {
		t.Errorf("got %q, want the repair and what was not checked", got)
	}
}
