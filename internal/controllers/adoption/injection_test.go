package adoption

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/workload"
)

func TestWritesWaitForDataButNotForSlowOperations(t *testing.T) {
	blocked := report{reason: radapp.ReasonRecipeNotReady}
	for name, c := range map[string]struct {
		changes []change
		report  report
		unready time.Duration
		want    writePlan
	}{
		"complete data is injected":         {held(), report{}, 0, writePlan{inject: true}},
		"missing data is awaited":           {held(), blocked, 0, writePlan{grace: unreadyGrace}},
		"a new operation is awaited":        {held(), report{updating: true}, unreadyGrace / 2, writePlan{grace: unreadyGrace / 2}},
		"a slow operation is not awaited":   {held(), report{updating: true}, unreadyGrace, writePlan{inject: true}},
		"a failed container does not block": {held(), report{reason: radapp.ReasonContainerFailed}, time.Hour, writePlan{inject: true}},
		"admission missed the rollout":      {unpaused(), blocked, time.Hour, writePlan{missedHold: true}},
		"the user's pause needs no hold":    {userPaused(), blocked, time.Hour, writePlan{}},
	} {
		w := observe(deployment(c.changes...))
		d := decision{action: actionRelease}
		if c.report.reason == blocked.reason {
			d.action = actionWait
		}
		if got := planWrites(d, w, workload.ParseIntent(w.Annotations), injection{}, &c.report, c.unready); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
