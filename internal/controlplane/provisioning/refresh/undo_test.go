package refresh

import (
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

var undoTime = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

// ended returns an attempt that has ended some time before undoTime.
func ended(kind core.OperationKind, state core.State, ago time.Duration) attempt {
	return attempt{Operation: core.Operation{ID: "last", Kind: kind, State: state, Ended: undoTime.Add(-ago)}}
}

func (a attempt) withRollout() attempt {
	a.usedRollout = true
	return a
}

func TestOnlyRunsThatARefreshCanFinishAreSuperseded(t *testing.T) {
	for kind, want := range map[core.OperationKind]bool{
		core.KindWrite: true, core.KindRefresh: true, core.KindRetry: true,
		core.KindDelete: false, core.KindUndelete: false, core.KindPurge: false, core.KindRevoke: false,
	} {
		if got := maySupersede(core.Operation{Kind: kind}); got != want {
			t.Errorf("%s: got %t, want %t", kind, got, want)
		}
	}
	for _, step := range []core.ChangeType{arm.RotationPrepare, arm.RotationApply, arm.RotationFinish, arm.RotationUndo} {
		if maySupersede(core.Operation{Kind: core.KindRefresh, Request: core.Request{ChangeType: step}}) {
			t.Errorf("the step %s of a rotation may be superseded", step)
		}
	}
}

func TestUndoRepeatsWhatTheRolloutHasStranded(t *testing.T) {
	for name, c := range map[string]struct {
		last attempt
		want bool
	}{
		"a write that was superseded":           {ended(core.KindWrite, core.StateCanceled, 0).withRollout(), true},
		"a write that failed with the change":   {ended(core.KindWrite, core.StateFailed, time.Hour).withRollout(), true},
		"a write that failed without it":        {ended(core.KindWrite, core.StateFailed, time.Hour), false},
		"a write that its author canceled":      {ended(core.KindWrite, core.StateCanceled, time.Hour), false},
		"a refresh that a request is replacing": {ended(core.KindRefresh, core.StateCanceled, 0), false},
		"a refresh that nothing has replaced":   {ended(core.KindRefresh, core.StateCanceled, repeatCanceledAfter), true},
		"a refresh that failed without it":      {ended(core.KindRefresh, core.StateFailed, time.Hour), false},
		"a run that succeeded with the change":  {ended(core.KindRefresh, core.StateSucceeded, 0).withRollout(), false},
		"no operation":                          {attempt{}, false},
	} {
		if got := c.last.mustBeRepeated(undoTime); got != c.want {
			t.Errorf("%s: got %t, want %t", name, got, c.want)
		}
	}
}

func TestUndoNeitherSkipsNorFailsAResourceWrongly(t *testing.T) {
	succeeded := ended(core.KindRefresh, core.StateSucceeded, time.Hour)
	for name, c := range map[string]struct {
		last       attempt
		seen, want ProgressState
	}{
		"it is back":                          {succeeded, ProgressUpdated, ProgressUpdated},
		"a retry has replaced the refresh":    {ended(core.KindRefresh, core.StateCanceled, 0), ProgressFailed, ProgressPending},
		"a newer change follows the write":    {ended(core.KindWrite, core.StateCanceled, 0), ProgressSkipped, ProgressPending},
		"nothing has followed the write":      {ended(core.KindWrite, core.StateCanceled, failCanceledAfter), ProgressSkipped, ProgressFailed},
		"the registered recipe has failed":    {ended(core.KindRefresh, core.StateFailed, 0), ProgressFailed, ProgressFailed},
		"it is down and awaits a write":       {ended(core.KindWrite, core.StateFailed, 0), ProgressSkipped, ProgressFailed},
		"it cannot lose the change":           {succeeded.withRollout(), ProgressSkipped, ProgressFailed},
		"it works and has never had a change": {succeeded, ProgressSkipped, ProgressSkipped},
	} {
		got := c.last.verdict(Progress{State: c.seen, Message: map[bool]string{true: "broken"}[c.seen == ProgressFailed]}, c.last.State, undoTime)
		if got.State != c.want || got.Recheck != (c.want == ProgressPending) || (got.Message != "") != (c.want == ProgressFailed) {
			t.Errorf("%s: got %+v, want the state %d", name, got, c.want)
		}
	}
}

func TestUndoOfAPackWaitsForTheApprovalOnlyOfAResourceThatIsDown(t *testing.T) {
	for state, mayFollow := range map[core.State]bool{core.StateSucceeded: true, core.StateFailed: false} {
		got := ended(core.KindRefresh, state, 0).withRollout().verdict(Progress{State: ProgressPending, Unapproved: true}, state, undoTime)
		if got.State != ProgressPending || got.Unapproved != mayFollow {
			t.Errorf("%s: got %+v, want it pending, with Unapproved %t", state, got, mayFollow)
		}
	}
}
