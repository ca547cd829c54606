package recovery

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// terminating holds the databases that still run on deleted PVCs. Their volumes are in use, so the list of entries lacks them.
type terminating []arm.Finding

// listTerminating warns of a cluster that does not answer, because nothing can be undeleted there either. Any other gap is an error.
func listTerminating(ctx context.Context, cp *cmdutil.ControlPlane) (terminating, error) {
	list, err := cp.API.Findings(ctx, arm.SourceTerminatingPVCs)
	if err != nil {
		return nil, err
	}
	for _, u := range list.Unanswered {
		if u.Cluster == "" {
			return nil, core.Errorf(core.CodeUnavailable, "cannot find out which databases run on deleted PVCs: %s", u.Message)
		}
		cp.Term.PrintLine(ui.Printable("Warning: databases that run on deleted PVCs may be left out: " + u.Message + "."))
	}
	return list.Value, nil
}

// describeTerminating says what has happened and what to do, in two sentences.
func describeTerminating(t arm.Finding) string { return t.Summary + ". " + ui.Capitalize(t.NextStep) }

func entryOf(t arm.Finding) arm.DeletedResource {
	return arm.DeletedResource{Name: t.Entry, ResourceID: t.Subject.ID, Environment: t.Subject.Environment, Exists: true}
}

// addTo adds an entry for each database that an undeletion would restart.
func (all terminating) addTo(entries []arm.DeletedResource) []arm.DeletedResource {
	for _, t := range all {
		if t.Entry != "" && !slices.ContainsFunc(entries, func(e arm.DeletedResource) bool { return e.Name == t.Entry }) {
			entries = append(entries, entryOf(t))
		}
	}
	return entries
}

// restarts reports whether the undeletion of an entry restarts a database on the volumes that it has.
func (all terminating) restarts(e arm.DeletedResource) bool {
	return slices.ContainsFunc(all, func(t arm.Finding) bool { return t.Entry == e.Name })
}

// outranks reports whether the name of an entry's resource means its running database instead of that entry.
func (all terminating) outranks(e arm.DeletedResource) bool {
	return !all.restarts(e) &&
		slices.ContainsFunc(all, func(t arm.Finding) bool {
			return t.Entry != "" && strings.EqualFold(t.Subject.ID, e.ResourceID)
		})
}

// notFound returns the error for a name without an entry. It has the advice for a deleted PVC that no undeletion mends.
func (s filter) notFound(ref resolve.Ref, restricted bool) error {
	for _, t := range s.terminating {
		if t.Entry == "" && ref.Matches(t.Subject.ID) && s.Allows(locate(entryOf(t))) {
			return core.Errorf(core.CodeNotFound, "%s has nothing to undelete, and was not restarted: %s",
				resourceOf(entryOf(t)), describeTerminating(t))
		}
	}
	if restricted {
		return core.Errorf(core.CodeNotFound, "nothing named %q can be recovered, or you may not see it. %s", ref.Name, askAnOwner)
	}
	return core.Errorf(core.CodeNotFound, "nothing named %q can be recovered, or you may not see it: see `radial recovery list`", ref.Name)
}

// warnOfTerminating names the selected databases that run on deleted PVCs.
func (s filter) warnOfTerminating(ctx context.Context, cp *cmdutil.ControlPlane) error {
	all, err := listTerminating(ctx, cp)
	for _, t := range all {
		if s.Allows(locate(entryOf(t))) {
			cp.Term.PrintLine(ui.Printable("Warning: " + resourceOf(entryOf(t)) + ": " + describeTerminating(t) + "."))
		}
	}
	return err
}

// restart undeletes the PVCs of a running database.
func restart(ctx context.Context, cp *cmdutil.ControlPlane, e arm.DeletedResource, yes bool) error {
	cp.Term.PrintLine(ui.Printable(resourceOf(e) + " still runs on a deleted PVC. To get a new PVC for the same volume, the database " +
		"restarts, and is unavailable until its pods are ready again."))
	if cp.Term.Interactive { // It loses nothing, so a script needs no flag.
		if err := cp.Term.Confirm(yes, "Restart it?"); err != nil {
			return err
		}
	}

	if err := bringBack(ctx, cp, e, nil); err != nil {
		return err
	}
	return cp.Term.ShowNamed(e.ResourceID, e, "Restarted %s with its data and its passwords.", resourceOf(e))
}
