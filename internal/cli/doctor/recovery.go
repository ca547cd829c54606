package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/diagnose"
)

// checkRecovery warns of environments in which no deletion can be undone, unless their operator has chosen that, and of those
// that keep more than their size limit.
func (e *examination) checkRecovery(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*requestTimeout) // The server asks each cluster.
	defer cancel()
	settings, err := e.api.RecoverySettings(ctx)
	for _, env := range settings.Environments {
		name := ui.NameFromID(env.ID)
		object := Object{Kind: "Environment", Name: name}
		for _, id := range env.Refused { // An Owner of the environment learns of those in all namespaces, and of those that she may not read.
			if e.isListed(id, radapp.ConditionChangeRefused) {
				continue
			}
			e.add(Finding{Severity: Warning, Reason: radapp.ConditionChangeRefused, Object: object,
				Cause:    ui.Describe(id, "") + " stays as it is, because its registered recipe would lose data",
				NextStep: "take the change of the registration back, or see radial resource show " + id + " for the step of consent"})
		}
		if env.OverLimit != nil {
			e.add(Finding{Severity: Warning, Reason: "RecoveryOverLimit", Object: object, Cause: describeExcess(*env.OverLimit),
				NextStep: "run radial recovery purge ENTRY for the data that nobody needs, or raise the environment's --recovery-max-size"})
		}

		switch {
		case env.Seconds == 0 && env.Inherited:
			e.add(Finding{Severity: Warning, Reason: "RecoveryOff", Object: object,
				Cause: "its recovery window is off, so the deletion of a volume cannot be undone",
				NextStep: "run radial env update " + name + " -g " + ui.GroupFromID(env.ID) + " --recovery-window 7d (or off, to keep it so), " +
					"or set the chart value recovery.window=7d for all environments"})
		case len(env.Unpermitted) > 0:
			e.add(Finding{Severity: Warning, Reason: "RecoveryNotPermitted", Object: object,
				Cause:    "a deletion cannot be undone, because Radial may not change volumes in cluster " + strings.Join(env.Unpermitted, ", "),
				NextStep: "upgrade the chart in that cluster with recovery.enabled=true, or turn the window off with --recovery-window off"})
		}
	}
	return err
}

// coversEnvironment reports whether the report is about the environment with an id.
func (e *examination) coversEnvironment(id string) bool {
	return e.Environment == nil || strings.EqualFold(ui.NameFromID(id), e.Environment.Name)
}

// checkExpiring announces the used data that is destroyed within a day. Radial cannot tell its deletion from a move that it has not
// seen, such as one into another namespace.
func (e *examination) checkExpiring(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 3*requestTimeout) // The server asks each cluster.
	defer cancel()
	deleted, err := e.api.Deleted(ctx, core.ID{})
	for _, cluster := range deleted.Unreachable {
		e.skip("expiring data", "cluster "+cluster+" does not answer")
	}
	for _, entry := range deleted.Value {
		e.announceExpiry(entry)
	}
	return err
}

// announceExpiry warns of an entry on its last day. Where data is not kept, that is a note, because scripts there delete data all the time.
func (e *examination) announceExpiry(entry arm.DeletedResource) {
	awaited := slices.ContainsFunc(e.listed, func(f arm.Finding) bool { return f.Entry == entry.Name })
	switch f := expiryFinding(entry, awaited); {
	case e.Namespace != "" && entry.Owner != nil && entry.Owner.Namespace != e.Namespace:
	case entry.Expiring:
		e.add(f)
	case entry.ExpiresSoon && e.coversEnvironment(entry.Environment):
		e.report.Notes = append(e.report.Notes, diagnose.Clean(fmt.Sprintf("%s: %s; %s", f.Object, f.Cause, f.NextStep)))
	}
}

// expiryFinding describes an entry. awaited means that its database still exists, and has no other data.
func expiryFinding(entry arm.DeletedResource, awaited bool) Finding {
	whose := ui.Describe(entry.ResourceID, "")
	if entry.Owner != nil {
		whose = Object{Kind: entry.Owner.Kind, Namespace: entry.Owner.Namespace, Name: entry.Owner.Name}.String()
	}
	if entry.Environment != "" {
		whose += " in environment " + ui.NameFromID(entry.Environment)
	}

	step := "if an application now runs without this data, run radial recovery undelete " + entry.Name +
		"; if nobody needs it, let it expire or run radial recovery purge " + entry.Name
	if awaited {
		step = "run radial recovery undelete " + entry.Name + ", because that database still exists and has no other data"
	}
	return Finding{Severity: Warning, Reason: "DataExpiring", Object: Object{Kind: "RecoveryEntry", Name: entry.Name},
		Cause: "it has the deleted data of " + whose + ", which is destroyed permanently at " + ui.FormatTime(entry.PurgeTime), NextStep: step}
}

// noteKeepData names the environments that have turned off the rule that no edit destroys data.
func (e *examination) noteKeepData() {
	const maxNamed = 10

	var names []string
	for _, env := range e.environments {
		if !envsettings.KeepsData(env) {
			names = append(names, env.Name)
		}
	}
	if len(names) == 0 || e.Production { // The checklist has a finding for each.
		return
	}

	slices.Sort(names)
	count := ui.Pluralize(len(names), "environment")
	if len(names) > maxNamed {
		names = append(names[:maxNamed], "...")
	}
	e.report.Notes = append(e.report.Notes, fmt.Sprintf("keepData is false in %s (%s), so an edit can destroy data, and none returns "+
		"by itself: unless you want that, run radial env update NAME --keep-data", count, strings.Join(names, ", ")))
}

// describeExcess says how much an environment keeps, and for whom.
func describeExcess(excess arm.RecoveryExcess) string {
	text := fmt.Sprintf("its kept volumes have %s, which exceeds the limit of %s",
		ui.FormatBytes(excess.Bytes), ui.FormatBytes(excess.MaxBytes))
	for _, entry := range excess.Largest {
		text += fmt.Sprintf("; deleted data %s has %s of %s", entry.Name, ui.FormatBytes(entry.Bytes), ui.Describe(entry.ResourceID, ""))
	}
	return text
}
