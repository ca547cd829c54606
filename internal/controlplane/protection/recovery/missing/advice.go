package missing

import (
	"fmt"
	"path"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/core"
)

// facts holds what the advice for a missing object depends on.
type facts struct {
	Object
	resource core.ID
	// retained means that the owner of the resource has gone.
	retained bool
	// maySeeEntry is false for a caller who must not learn whether a volume is kept.
	maySeeEntry bool
	// expires is when the first kept volume does, or zero.
	expires time.Time
}

// describe says what has been deleted, and how to get the data back. No step starts a server while its data is elsewhere.
func (f facts) describe() arm.MissingData {
	name := f.resource.Name() + " -g " + f.resource.Group()
	server := "its " + path.Base(f.ID.Type()) + " " + record.RefOf(f.ID).String() + " has been deleted"
	if !f.HasLostClaim() {
		d := arm.MissingData{Reason: arm.ReasonServerDeleted, Message: server + ", but not its PVCs"}
		d.NextStep = "run `radial resource reconcile " + name + "`, which starts it with its data"
		if f.retained {
			d.NextStep = "roll back or declare it again, which starts it with its data"
		}
		return d
	}

	d := arm.MissingData{Reason: arm.ReasonPVCDeleted, Message: "its PVC " + f.Claim.String() + " has been deleted, so it would start empty"}
	if f.Deleted && !f.ID.Equal(record.ClaimID(f.Claim)) {
		d.Reason, d.Message = arm.ReasonServerDeleted, server+", and so has PVC "+f.Claim.String()
	}
	switch {
	case !f.maySeeEntry:
		d.NextStep = "before you start it, ask an Owner of its environment to undelete its volume, if `radial recovery list` has that"
	case len(f.Kept) == 0:
		d.Message += ". Radial keeps no volume of it"
		d.NextStep = "restore a backup before its clients start: see `radial backup list " + name + "` (docs/guides/database-backups.md)"
	default:
		d.Message += ". Its volume is kept"
		if !f.expires.IsZero() {
			d.Message += " until " + f.expires.UTC().Format(time.RFC3339)
		}
		d.Entry = f.From.Name
		d.NextStep = fmt.Sprintf("before you start it, run `radial recovery undelete %s`, which brings its data back", d.Entry)
	}
	return d
}
