package core

import "testing"

func TestFailureIsNilOnlyAfterSuccess(t *testing.T) {
	cause := Errorf(CodeConflict, "why")
	for _, c := range []struct {
		o    Operation
		want string
	}{
		{Operation{State: StateSucceeded}, ""},
		{Operation{State: StateSucceeded, Error: cause}, ""},
		{Operation{State: StateFailed, Error: cause}, cause.Error()},
		{Operation{State: StateCanceled}, Errorf(CodeInternal, "the deletion finished with status Canceled").Error()},
	} {
		got := ""
		if err := c.o.Failure("the deletion"); err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("state %s with error %v: Failure() = %q, want %q", c.o.State, c.o.Error, got, c.want)
		}
	}
}

func TestOnlyKnownKindsSkipApprovalOrYield(t *testing.T) {
	for kind, want := range map[OperationKind]struct{ approval, yields, shows bool }{
		KindWrite: {true, false, true}, KindDelete: {true, false, true},
		KindRefresh: {true, true, true}, KindRetry: {true, true, true},
		KindRevoke: {false, true, true}, KindRevokeOnly: {false, true, true},
		KindRepair: {false, true, false},
		"":         {true, false, true}, "Later": {true, false, true},
	} {
		if kind.NeedsApproval() != want.approval || kind.Yields() != want.yields || kind.ShowsAsState() != want.shows {
			t.Errorf("kind %q needs approval: %t, yields: %t, shows: %t; want %+v", kind, kind.NeedsApproval(), kind.Yields(),
				kind.ShowsAsState(), want)
		}
	}
}
