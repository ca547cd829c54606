package deployment

import (
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/abandonment"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/stack"
)

// endangers says how a request puts the data of a stored stack at risk without deleting anything, or returns "".
func (a *request) endangers(stored core.Resource, changes []change.Change) string {
	before, _, err := readStack(stored)
	if err != nil || a.stack == nil { // The preview has reported an unreadable stack.
		return ""
	}

	// The action of a stack without an owner is an option of each request. That of a DeploymentTemplate is its deletion policy.
	endsRetention := !stored.Owner.IsZero() && before.Unmanage == stack.Detach && a.stack.Unmanage != stack.Detach

	switch moves := (abandonment.State{}).Predict(changes); {
	case endsRetention:
		return "weakens the deletion policy of stack " + a.id.Name()
	case deniesLess(before.Deny, a.stack.Deny):
		return "weakens the deny settings of stack " + a.id.Name()
	case len(moves) > 0:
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
