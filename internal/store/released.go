package store

import (
	"encoding/hex"
	"encoding/json"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/core"
)

// The releases up to 0.3.0 store neither the kind nor the plan of an operation. They read the plan from the operation's ID, and the kind
// from the status of its resource. This file is the only place that does the same, for the operations that they have accepted. Their
// replicas also run the operations of this release, so this release still writes the plan into the ID and the kind into the status.

// planNameLength is the number of hexadecimal digits in the name of a plan.
const planNameLength = 12

// PlannedOperationID returns the ID for a new operation that applies a plan: a UUID of version 8 that ends with the plan's name.
func PlannedOperationID(plan string) string {
	id := uuid.Must(uuid.NewV7())
	id[6] = id[6]&0x0f | 0x80
	_, _ = hex.Decode(id[len(id)-planNameLength/2:], []byte(plan)) // Names are hexadecimal.
	return id.String()
}

// AddReleasedPlan sets the plan of an operation that was stored without a kind.
func AddReleasedPlan(o *core.Operation) {
	const length, versionAt = 36, 14
	if o.Kind == "" && len(o.ID) == length && o.ID[versionAt] == '8' {
		o.Plan = o.ID[length-planNameLength:]
	}
}

// AddReleasedKind sets the kind of a live operation that was stored without one. r is its resource.
func AddReleasedKind(o *core.Operation, r core.Resource) {
	if o.Kind != "" {
		return
	}
	var status struct {
		Refresh struct {
			ETag                  string
			Retries               int
			Revokes, AfterFailure bool
		}
		Drift struct {
			Report struct{ Repair struct{ Operation string } }
		}
	}
	_ = json.Unmarshal(r.Status, &status) // A status without these fields is that of a client's write.
	switch refresh := status.Refresh; {
	case o.Verb == core.VerbDelete:
		o.Kind = core.KindDelete
	case o.ID != "" && o.ID == status.Drift.Report.Repair.Operation:
		o.Kind = core.KindRepair
	case !SameWrite(refresh.ETag, r.ETag):
		o.Kind = core.KindWrite
	case refresh.AfterFailure:
		o.Kind = core.KindRevokeOnly
	case refresh.Revokes:
		o.Kind = core.KindRevoke
	case refresh.Retries > 0:
		o.Kind = core.KindRetry
	default:
		o.Kind = core.KindRefresh
	}
}
