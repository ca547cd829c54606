package adoption

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestDecisionWaitsForDataButNotForSlowOperations(t *testing.T) {
	blocked := report{reason: radapp.ReasonRecipeNotReady, blocked: true}
	for name, c := range map[string]struct {
		changes []change
		report  report
		unready time.Duration
		want    decision
	}{
		"complete data is injected":         {held(), report{}, 0, decision{inject: true}},
		"missing data is awaited":           {held(), blocked, 0, decision{grace: unreadyGrace}},
		"a new operation is awaited":        {held(), report{updating: true}, unreadyGrace / 2, decision{grace: unreadyGrace / 2}},
		"a slow operation is not awaited":   {held(), report{updating: true}, unreadyGrace, decision{inject: true}},
		"a failed container does not block": {held(), report{reason: radapp.ReasonContainerFailed}, time.Hour, decision{inject: true}},
		"admission missed the rollout":      {unpaused(), blocked, time.Hour, decision{missedHold: true}},
		"the user's pause needs no hold":    {userPaused(), blocked, time.Hour, decision{}},
	} {
		w := observe(deployment(c.changes...))
		if got := decide(w, workload.ParseIntent(w.Annotations), injection{}, &c.report, c.unready); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
