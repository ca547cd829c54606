package diagnose

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/backupstate"
)

// maxBackups limits the entries of [arm.Explanation.Backups].
const maxBackups = 10

// noteBackups collects the backups of everything that is examined, because they are the cause of nothing.
func (q *inquiry) noteBackups(more ...arm.ResourceBackups) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.backups = withBackups(q.backups, more)
}

// AddBackups adds the backups of the members of an application or an environment to its explanation.
func AddBackups(e *arm.Explanation, subject core.ID, all []arm.ResourceBackups) {
	e.Backups = withBackups(e.Backups, BackupsWithin(subject.String(), all))
}

// BackupsWithin selects the members of the application or the environment with an id.
func BackupsWithin(id string, all []arm.ResourceBackups) []arm.ResourceBackups {
	return slices.DeleteFunc(slices.Clone(all), func(b arm.ResourceBackups) bool {
		return !strings.EqualFold(b.Application, id) && !strings.EqualFold(b.Environment, id)
	})
}

// withBackups puts the problems first, so that the limit drops the others.
func withBackups(all, more []arm.ResourceBackups) []arm.ResourceBackups {
	all = slices.DeleteFunc(slices.Concat(all, more), func(b arm.ResourceBackups) bool { return b.Status == arm.BackupStatus{} })
	slices.SortFunc(all, func(a, b arm.ResourceBackups) int {
		return cmp.Or(cmp.Compare(b.Status.Problem.Reason, a.Status.Problem.Reason), cmp.Compare(a.ResourceID, b.ResourceID))
	})
	all = slices.CompactFunc(all, func(a, b arm.ResourceBackups) bool { return a.ResourceID == b.ResourceID })
	return all[:min(len(all), maxBackups)]
}

// BackupsText formats the last backups of some resources for a terminal. It leaves out those with a problem, which is a finding.
func BackupsText(all []arm.ResourceBackups) string {
	var text strings.Builder
	for _, b := range all {
		if !b.Status.HasProblem() {
			id, _ := core.ParseID(b.ResourceID) // The server has written it.
			fmt.Fprintf(&text, "\nBackups of %s: %s\n", id.Name(), b.Status.Summary())
		}
	}
	return text.String()
}

// withoutSideWork turns the failures of a recipe's backups and of its other scheduled Jobs into warnings, because no client needs those.
// It takes the links of a resource's outputs in their order, and returns the remaining ones. Until the resource is provisioned, its
// operation may wait for the objects of backups, but never for their Jobs.
func (q *inquiry) withoutSideWork(r *arm.Resource, outputs []*link, provisioned bool) (needed []*link) {
	ids := backupstate.OutputsOf(r)
	hasRecipe := core.StringAt(r.Properties, "status", "recipe", "templateKind") != ""
	for i, l := range outputs {
		if !l.failing() || !hasRecipe || l.Reason == reasonStateUnknown {
			needed = append(needed, l)
			continue
		}

		forBackups := provisioned && backupstate.ServesOnlyBackups(ids[i], ids)
		switch {
		case forBackups && arm.BackupStatusOf(r).HasProblem(): // That is a finding.
		case forBackups, l.Reason == reasonJobNotReady:
			warning := l.Cause
			if root := l.root(); root != l {
				warning.Message += ": " + Describe(root.Cause) + ": " + root.Message
			}
			q.noteWarnings([]arm.Cause{warning})
		default:
			needed = append(needed, l)
		}
	}
	return needed
}
