package diagnose

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
	"github.com/radial-project/radial/internal/engine/extension"
)

// AddWaiting tells in the next step of an explanation about the plans that wait for approval, if one of its resources is their
// target, or if they list its deletion.
func AddWaiting(e *arm.Explanation, waiting []arm.Plan) {
	for _, p := range waiting {
		step := waitingStep(e.Chain, p)
		isKnown := slices.Contains(e.Plans, p.Name) || slices.ContainsFunc(e.Findings, func(f arm.Finding) bool { return f.Plan == p.Name })
		if step == "" || isKnown {
			continue
		}

		if e.NextStep != "" && !strings.HasSuffix(e.NextStep, ".") && !strings.HasSuffix(e.NextStep, "?") {
			e.NextStep += "."
		}
		show := "radial plan show " + p.Name
		e.NextStep = strings.TrimSpace(fmt.Sprintf("%s %s waits for approval: see `%s`.", e.NextStep, step, show))
		e.Commands, e.Plans = append(e.Commands, show), append(e.Plans, p.Name)
	}
}

// waitingStep describes what a plan does to a chain, or returns "" if it does not concern it.
func waitingStep(chain []arm.Cause, p arm.Plan) string {
	target, _ := core.ParseID(p.Target) // The server has written it.
	for _, c := range chain {
		if strings.EqualFold(c.ID, p.Target) {
			return "A change by " + p.Author
		}
		if c.ID != "" && slices.ContainsFunc(p.Changes, func(planned arm.WhatIfChange) bool {
			return change.ParseChangeType(planned.ChangeType) == change.Delete && strings.EqualFold(changedID(planned, target), c.ID)
		}) {
			return fmt.Sprintf("A change of %s by %s, which deletes %s,", target.Name(), p.Author, Describe(c))
		}
	}
	return ""
}

// changedID returns the id of what a change concerns. The Radius import identifies a resource by its type and its name, in the
// group of its configuration or else in that of the plan's target.
func changedID(c arm.WhatIfChange, target core.ID) string {
	var named struct{ Name string }
	if c.Extension == nil || !extension.ImportsControlPlane(c.Extension.Name) || json.Unmarshal(c.Identifiers, &named) != nil {
		return c.ResourceID
	}
	group, err := core.ParseID(c.Extension.ConfigID)
	if err != nil {
		group = target
	}
	return core.GroupID(group.Group()).Resource(c.ResourceType, named.Name).String()
}
