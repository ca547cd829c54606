package missing

import (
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
func (f facts) describe() arm.Finding {
	name := f.resource.Name() + " -g " + f.resource.Group()
	server := "its " + path.Base(f.ID.Type()) + " " + record.RefOf(f.ID).String() + " has been deleted"
	d := arm.Finding{Reason: arm.ReasonServerDeleted, Severity: arm.SeverityError}
	if f.retained { // Nobody expects it to run.
		d.Severity = arm.SeverityWarning
	}

	switch {
	case !f.HasLostClaim() && f.retained:
		d.Summary, d.NextStep = server+", but not its PVCs", "roll back or declare it again, which starts it with its data"
		return d
	case !f.HasLostClaim():
		d.Summary, d.Command = server+", but not its PVCs", "radial resource reconcile "+name
		d.NextStep = "run `" + d.Command + "`, which starts it with its data"
		return d
	case f.Deleted && !f.ID.Equal(record.ClaimID(f.Claim)):
		d.Summary = server + ", and so has PVC " + f.Claim.String()
	default: // The server is stopped, so nothing fails yet.
		d.Reason, d.Severity = arm.ReasonPVCDeleted, arm.SeverityWarning
		d.Summary = "its PVC " + f.Claim.String() + " has been deleted, so it would start empty"
	}

	switch {
	case !f.maySeeEntry:
		d.NextStep = "before you start it, ask an Owner of its environment to undelete its volume, if `radial recovery list` has that"
	case len(f.Kept) == 0:
		d.Summary += ". Radial keeps no volume of it"
		d.Command = "radial backup list " + name
		d.NextStep = "restore a backup before its clients start: see `" + d.Command + "` (docs/guides/database-backups.md)"
	default:
		d.Summary += ". Its volume is kept"
		if !f.expires.IsZero() {
			d.Summary += " until " + f.expires.UTC().Format(time.RFC3339)
		}
		d.Entry, d.Command = f.From.Name, "radial recovery undelete "+f.From.Name
		d.NextStep = "before you start it, run `" + d.Command + "`, which brings its data back"
	}
	return d
}
