package applier

import (
	"cmp"
	"context"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Draft is a control plane that stores nothing. Its reads see its own writes, and it predicts what follows from them.
type Draft interface {
	extension.ResourceAPI
	// Complete predicts the operation of the last write or deletion of a resource.
	Complete(ctx context.Context, id core.ID) error
	// Invalidate records that a resource is written with values that are not known yet.
	Invalidate(ctx context.Context, id core.ID) error
	// Known reports whether reading a resource returns what the deployment would read.
	Known(id core.ID) bool
	// Explain returns a change of a resource with what its properties do not show: that it moves, or that a secret value changes.
	Explain(ctx context.Context, c change.Change) change.Change
}

// previewState is the state of a run that only predicts. It is guarded by Run.mu.
type previewState struct {
	// inexact reports that a real write could do or return more than its dry run. refused reports that a dry run has failed.
	inexact, refused bool
	removals         []change.Change
}

// changes returns the changes of the items, each followed by its consequences, and then those of the removals.
func (r *Run) changes() (all []change.Change) {
	for _, it := range r.source.Items() {
		p := &it.Predicted
		if p.Change == nil || (it.entry != nil && !it.representsEntry()) {
			continue
		}
		after := p.After
		if after == nil {
			after = p.Stated
		}
		all = append(all, it.combinedChange().WithConsequences(it.Ref.ID, p.Before, after)...)
	}
	return append(all, r.previewState.removals...)
}

// NoteInexact records that a real write could do or return more than its dry run.
func (r *Run) NoteInexact() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.previewState.inexact = true
}

// leftovers returns a change for each resource of an earlier deployment that is certainly no longer in the template.
func leftovers(changes []change.Change, previous []Affected) (left []change.Change) {
	planned := map[string]bool{}
	var unidentified []change.Change
	for _, c := range changes {
		planned[c.Affected.Key()] = true
		if c.Unidentified {
			unidentified = append(unidentified, c)
		}
	}

	for _, a := range previous {
		if a.ID != "" && !planned[a.Key()] && !slices.ContainsFunc(unidentified, func(c change.Change) bool { return c.MayBe(a) }) {
			left = append(left, change.Change{
				Affected: a, Action: change.Ignore, Reason: change.Leftover,
				Detail: "created by an earlier deployment with this name; it is no longer in the template and will not be deleted",
			})
		}
	}
	return left
}

// Changes returns the sorted and redacted changes of a finished run whose mode is partial.
func (r *Run) Changes(ctx context.Context) []change.Change {
	changes := r.changes()
	if len(r.req.Previous) > 0 {
		changes = append(changes, leftovers(changes, JournalAffected(r.cloud, r.req.Previous))...)
	}

	slices.SortStableFunc(changes, func(a, b change.Change) int {
		return cmp.Or(CompareIDs(a.Affected, b.Affected), cmp.Compare(a.Affected.Symbol, b.Affected.Symbol))
	})
	for i := range changes {
		redactChange(ctx, &changes[i])
	}
	return changes
}
