package diagnose

import (
	"cmp"
	"slices"

	"github.com/radial-project/radial/api/arm"
)

// maxWarnings limits the entries of [arm.Explanation.Warnings].
const maxWarnings = 10

// noteWarnings collects the warnings of everything that is examined, because what is ready appears in no chain.
func (q *inquiry) noteWarnings(causes []arm.Cause) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.warnings = withWarnings(q.warnings, causes...)
}

// warningsBeside returns the collected warnings that no finding repeats.
func (q *inquiry) warningsBeside(findings []arm.Finding) []arm.Cause {
	return slices.DeleteFunc(slices.Clone(q.warnings), func(c arm.Cause) bool {
		return slices.ContainsFunc(findings, func(f arm.Finding) bool { return isAbout(f, c) })
	})
}

func withWarnings(all []arm.Cause, more ...arm.Cause) []arm.Cause {
	for _, c := range more {
		all = append(all, boundCause(c))
	}
	slices.SortFunc(all, func(a, b arm.Cause) int { return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(a.Reason, b.Reason)) })
	all = slices.Compact(all)
	return all[:min(len(all), maxWarnings)]
}
