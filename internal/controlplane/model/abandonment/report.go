package abandonment

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/dataloss"
)

// Name identifies a switch of a resource.
func (sw Switch) Name(resource core.ID) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Append(nil, resource.Key(), sw.Time.UnixNano(), sw.Summary)))
}

// reword gives a stored summary another verb. Those begin with "moves", and must stay so, because names are hashed from them.
func reword(summary, verb string) string {
	if rest, found := strings.CutPrefix(summary, "moves "); found {
		return verb + " " + rest
	}
	return summary
}

// predicted returns a summary as a preview or a plan shows it.
func predicted(summary string) string { return reword(summary, "switches") }

// MadeBy describes the switches that a write adds to a resource. next is the new row, which has this state.
func (s State) MadeBy(stored, next core.Resource) (summaries []string) {
	written := next.SystemData.LastModifiedAt
	if written.Equal(stored.SystemData.LastModifiedAt) {
		return nil
	}

	for _, sw := range s.switches {
		if sw.Time.Equal(written) {
			summaries = append(summaries, predicted(sw.Summary))
		}
	}
	return summaries
}

// Reported returns the switches that r, which has this state, reports. Nobody requests a retained resource, so it reports only a hold,
// because workloads still reach it while its deletion is pending.
func (s State) Reported(r core.Resource) []Switch {
	isRetained := r.Tags[radapp.TagRetained] != ""
	return slices.DeleteFunc(s.Switches(), func(sw Switch) bool { return sw.Consented || (isRetained && !sw.Held) })
}

// Shown returns the reported switches as the API shows them.
func (s State) Shown(r core.Resource) (all []arm.Abandonment) {
	for _, sw := range s.Reported(r) {
		all = append(all, sw.Shown(r))
	}
	return all
}

// Shown returns a switch of a resource as the API shows it.
func (sw Switch) Shown(r core.Resource) arm.Abandonment {
	f := sw.Finding(r)
	return arm.Abandonment{
		Name: f.Token, ResourceID: r.ID.String(), Connection: sw.Connection, From: sw.From.String(), Time: sw.Time, Lost: sw.Lost, Held: sw.Held,
		Summary: f.Summary, Message: f.Summary + ". " + f.NextStep,
	}
}

// Finding returns a switch of a resource as a finding, whose subject is not set.
func (sw Switch) Finding(r core.Resource) arm.Finding {
	name := sw.Name(r.ID)
	accept := "run `radial recovery acknowledge " + name + "`"
	if r.Owner.Kind == "Recipe" {
		accept += ", or " + dataloss.ConsentStep(r, name)
	}
	goal := "accept the switch"
	if sw.Held {
		goal = "start empty instead"
	}

	step, command := sw.wayBack(r)
	return arm.Finding{
		Reason: radapp.ConditionDataAbandoned, Severity: arm.SeverityWarning, Time: sw.Time, Token: name,
		Summary: r.ID.Name() + " " + reword(sw.Summary, "has switched"), NextStep: step + ". To " + goal + ", " + accept, Command: command,
	}
}

// wayBack says how the earlier data returns, and with which command that begins.
func (sw Switch) wayBack(r core.Resource) (step, command string) {
	const list = "radial recovery list"
	const undelete = "If `" + list + "` then still has the earlier data, run `radial recovery undelete ENTRY`"
	switch {
	case sw.Held:
		backups := "the backups in its bucket"
		if !sw.LastBackup.IsZero() {
			backups += " (the last known one is from " + sw.LastBackup.Format(time.RFC3339) + ")"
		}
		return "Its earlier data is now only in " + backups + ", so new clients wait until you run `" + restoreAll(r) + "`", restoreAll(r)
	case sw.Lost && len(sw.Left) > 0:
		return "Its earlier data is gone: " + RestoreAdvice(r), restoreInPlace(r)
	case sw.Lost:
		return "Its earlier data is gone: restore it from a backup", ""
	case sw.Displaced:
		return "What was written in the meantime is kept: see `" + list + "`", list
	case sw.Database != "":
		return "To go back, revert the change", ""
	case sw.replacesVolumes():
		return "If `" + list + "` still has the earlier data, run `radial recovery undelete ENTRY`. Otherwise " + RestoreAdvice(r), list
	case len(sw.Left) > 0:
		return "Revert the change that caused this, if any. " + undelete, list
	case sw.From.IsZero():
		return "No data was copied. To go back, give it the values of that server again", ""
	case r.Owner.IsZero():
		return "To go back, revert the change. " + undelete, list
	}
	return "To go back, revert the change. " + undelete + ". A Recipe keeps its data under another name with spec.continues", list
}

// RestoreAdvice says how a resource whose volumes are gone gets its data back.
func RestoreAdvice(r core.Resource) string {
	advice := "restore it from a backup with `" + restoreInPlace(r) + "`"
	if !r.Environment.IsZero() {
		advice += ", or fill all empty databases with `" + restoreAll(r) + "`"
	}
	return advice
}

func restoreInPlace(r core.Resource) string {
	return "radial backup restore " + r.ID.String() + " --in-place"
}

func restoreAll(r core.Resource) string {
	return "radial backup restore --all -e " + r.Environment.Name()
}

// describe names a resource that may have a namesake in another group.
func describe(id core.ID) string {
	if id.Group() == "" {
		return id.Name()
	}
	return id.Name() + " in group " + id.Group()
}
