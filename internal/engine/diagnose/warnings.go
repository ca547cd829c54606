package diagnose

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// maxWarnings limits the entries of [arm.Explanation.Warnings].
const maxWarnings = 10

// warningsOf returns what endangers the data of a resource, although it may be ready.
func warningsOf(r *arm.Resource) (all []arm.Cause) {
	for _, w := range []struct{ field, reason string }{
		{"noVolume", radapp.ConditionNoVolume}, {"refused", radapp.ConditionChangeRefused}, {"recipeWarning", radapp.ConditionRecipeWarning},
	} {
		if message := core.StringAt(r.Properties, "status", w.field); message != "" {
			c := causeOf(r)
			c.Reason, c.Message = w.reason, message
			all = append(all, c)
		}
	}
	return all
}

// noteWarnings collects the warnings of everything that is examined, because what is ready appears in no chain.
func (q *inquiry) noteWarnings(causes []arm.Cause) {
	q.mu.Lock()
	defer q.mu.Unlock()

	for _, c := range causes {
		q.warnings = append(q.warnings, boundCause(c))
	}
	slices.SortFunc(q.warnings, func(a, b arm.Cause) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Reason, b.Reason)) })
	q.warnings = slices.Compact(q.warnings)
	q.warnings = q.warnings[:min(len(q.warnings), maxWarnings)]
}
