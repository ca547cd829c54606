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
