package diagnose

import (
	"cmp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// maxAbandoned limits the entries of [arm.Explanation.Abandoned].
const maxAbandoned = 10

// abandonedBy returns the moves to empty volumes in the status of a resource.
func abandonedBy(id core.ID, r *arm.Resource) (causes []arm.Cause) {
	status, _ := r.Properties["status"].(map[string]any)
	moves, _ := status["abandoned"].([]any)
	for _, m := range moves {
		causes = append(causes, abandonmentCause(id, core.StringAt(m, "message")))
	}
	return causes
}

// noteAbandoned collects the moves of everything that is examined, because what is ready appears in no chain.
func (q *inquiry) noteAbandoned(causes []arm.Cause) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.abandoned = withAbandoned(q.abandoned, causes...)
}

// AddAbandoned adds the moves of the members of an application or an environment to its explanation.
func AddAbandoned(e *arm.Explanation, subject core.ID, moves []arm.Abandonment) {
	for _, a := range moves {
		if strings.EqualFold(a.Application, subject.String()) || strings.EqualFold(a.Environment, subject.String()) {
			id, _ := core.ParseID(a.ResourceID) // The server has written it.
			e.Abandoned = withAbandoned(e.Abandoned, abandonmentCause(id, a.Message))
		}
	}
}

func abandonmentCause(id core.ID, message string) arm.Cause {
	return arm.Cause{ID: id.String(), Kind: id.Type(), Name: id.Name(), Reason: radapp.ConditionDataAbandoned, Message: message}
}

func withAbandoned(all []arm.Cause, more ...arm.Cause) []arm.Cause {
	for _, c := range more {
		all = append(all, boundCause(c))
	}
	slices.SortFunc(all, func(a, b arm.Cause) int { return cmp.Compare(a.Message, b.Message) })
	all = slices.CompactFunc(all, func(a, b arm.Cause) bool { return a.Message == b.Message })
	return all[:min(len(all), maxAbandoned)]
}
