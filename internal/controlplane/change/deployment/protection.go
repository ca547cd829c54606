package deployment

import (
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/stack"
)

// weakens says which protection of a stored stack a request weakens, or returns "".
func (a *request) weakens(stored core.Resource) string {
	before, _, err := readStack(stored)
	if err != nil || a.stack == nil { // The preview has reported an unreadable stack.
		return ""
	}

	// The action of a stack without an owner is an option of each request. That of a DeploymentTemplate is its deletion policy.
	endsRetention := !stored.Owner.IsZero() && before.Unmanage == stack.Detach && a.stack.Unmanage != stack.Detach

	switch {
	case endsRetention:
		return "weakens the deletion policy of stack " + a.id.Name()
	case deniesLess(before.Deny, a.stack.Deny):
		return "weakens the deny settings of stack " + a.id.Name()
	}
	return ""
}

// abandons describes the move of a stored stack to empty volumes, or returns "".
func (a *request) abandons(changes []change.Change) string {
	if moves := (abandonment.State{}).Predict(changes); a.stack != nil && len(moves) > 0 {
		return "abandons data: stack " + a.id.Name() + " " + moves[0]
	}
	return ""
}

// deniesLess reports whether deny settings get a weaker mode or another exception.
func deniesLess(before, after stack.DenySettings) bool {
	modes := []arm.DenyMode{stack.DenyDelete, stack.DenyWriteAndDelete}
	if !slices.Contains(modes, before.Mode) {
		return false
	}

	adds := func(old, next []string) bool {
		return slices.ContainsFunc(next, func(exception string) bool { return !slices.Contains(old, exception) })
	}
	return slices.Index(modes, after.Mode) < slices.Index(modes, before.Mode) ||
		adds(before.Principals, after.Principals) || adds(before.Actions, after.Actions)
}
