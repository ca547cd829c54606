package adoption

import (
	"testing"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

func TestOnlyTheApprovalOfAnEmptyDatabaseStallsAWorkload(t *testing.T) {
	waiting := waitFor(radapp.ReasonWaitingForApproval, "it waits").cause
	refusal := core.Errorf(core.CodeApprovalRequired, "it waits")
	if needsCorrection(waiting, refusal, nil) {
		t.Error("an ordinary approval stalls the workload")
	}

	refusal.Info = []core.ErrorInfo{{Type: arm.InfoEmptyStart}}
	if !needsCorrection(waiting, refusal, nil) {
		t.Error("a move to an empty database does not stall the workload, so a sync would never end")
	}
}
