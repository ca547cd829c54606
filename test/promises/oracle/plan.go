package oracle

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Plans are the plans that somebody has approved for a change, as that person saw them.
type Plans []*Preview

// destroy reports whether a plan lists the loss of an object. Unlike in a preview, an unknown effect on its resource is not enough.
func (plans Plans) destroy(key string, o Object) bool {
	return slices.ContainsFunc(plans, func(p *Preview) bool {
		return p.Actions[key].destroys() || p.Unknown[key] != "" || p.coversChild(key, o, Deleted)
	})
}

func (a Action) destroys() bool { return a == Deleted || a == Replaced }

// CheckLosses returns a violation for each of the lost objects that no plan lists.
func (plans Plans) CheckLosses(before Snapshot, lost map[string]Action) (found []Violation) {
	for _, key := range slices.Sorted(maps.Keys(lost)) {
		if !plans.destroy(key, before.Objects[key]) {
			found = append(found, Violation{Data, key, fmt.Sprintf("was %s although no approved plan listed that", lost[key])})
		}
	}
	return found
}

// CheckOutcome returns where the plans differ from what their request did when it succeeded. Unless they must be complete, a change
// that destroys nothing needs no plan. The excuses have the objects that others change too.
func (plans Plans) CheckOutcome(before, after Snapshot, complete bool, excuses Excuses) (found []Violation) {
	happened := actions(before, after)
	all := &Preview{Actions: map[string]Action{}, Unknown: Excuses{}}
	maps.Copy(all.Unknown, excuses)

	for _, p := range plans {
		maps.Copy(all.Unknown, p.Unknown)
		all.hooks = append(all.hooks, p.hooks...)
		for key, action := range p.Actions {
			if action == happened[key] { // An object can be in several plans, such as those of its creation and of its refresh.
				all.Actions[key] = action
			}
			all.Actions[key] = cmp.Or(all.Actions[key], action)
		}
	}

	for _, v := range all.CheckOutcome(before, after) {
		if complete || all.Actions[v.Subject] != "" || happened[v.Subject].destroys() {
			v.Text = strings.Replace(v.Text, "the preview", "the approved plan", 1)
			found = append(found, v)
		}
	}
	return found
}
