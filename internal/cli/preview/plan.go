package preview

import (
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core/workload"
)

var changeSigns = map[string]string{
	"Create": "+", "Delete": "-", "Modify": "~", "NoChange": "=", "Ignore": "*", "Deploy": "~", "Unsupported": "?", "Detach": ">",
}

// MayModify is the text for the change type Deploy: the resource is written again, and it or its objects may change.
const MayModify = "May modify"

// WriteChanges writes the changes of a deployment's preview or of a plan, and counts them by their kinds.
func WriteChanges(b *strings.Builder, changes []arm.WhatIfChange, group string) (counts map[string]int, effects Effects) {
	counts = map[string]int{}
	for _, c := range changes {
		kind := c.ChangeType
		if kind == "Unsupported" && c.ResourceID == "" {
			kind = "Unknown"
		} else if kind == "Deploy" {
			kind = MayModify
		}
		counts[kind]++
		name := "a resource that you may not read"
		if c.ResourceID != "" || c.ResourceType != "" || c.SymbolicName != "" {
			name = Name(c.ResourceID, group, c.ResourceType, c.ResourceDiff)
		}
		ui.Layoutf(b, "%s %s  %s", changeSigns[c.ChangeType], kind, name)
		if at := ScopeText(c.Scope); at != "" {
			ui.Layoutf(b, "  (in %s)", at)
		}
		b.WriteByte('\n')
		if c.Reason != "" {
			ui.Layoutf(b, "    %s\n", ui.OneLine(ui.WithNames(c.Reason, group)))
		}
		WriteUndo(b, c.Undo)
		PropertiesText(b, c.Delta, "    ")
		effects.Write(b, c.Effects)
	}
	return counts, effects
}

// WriteUndo writes below the line of a change whether it can be undone, if it deletes data.
func WriteUndo(b *strings.Builder, undo *arm.Undo) {
	if undo != nil {
		ui.Layoutf(b, "    this %s\n", ui.UndoText(*undo))
	}
}

// Changed returns the id of a change, and reports whether it changes or may change its resource.
func Changed(c arm.WhatIfChange) (string, bool) {
	return c.ResourceID, c.ChangeType != "NoChange" && c.ChangeType != "Ignore"
}

// ShowPlan prints a plan with its changes. With exitCode, it returns exit.ErrChanges if there are any.
func ShowPlan(term *ui.Terminal, p arm.Plan, exitCode bool) error {
	v := ui.View{Data: p, Text: planText(p), LineColor: LineColor}
	return Show(term, v, []arm.Plan{p}, func(p arm.Plan) (string, bool) {
		changes := !exitCode // The name is printed in any case, unless the exit code says that there is nothing to apply.
		for _, c := range p.Changes {
			_, changed := Changed(c)
			changes = changes || changed
		}
		return p.Name, changes
	}, exitCode)
}

// PlanSummary returns what an approver must know of a plan: its request, its state and its effects.
func PlanSummary(p arm.Plan) string {
	author, decision := p.Author, ""
	if o := p.Owner; o != nil {
		author += fmt.Sprintf(" for %s %s/%s", o.Kind, o.Namespace, o.Name)
	}
	if d := p.Decision; d != nil {
		verb := map[bool]string{true: "approved", false: "rejected"}[d.Approved]
		decision = strings.TrimSuffix(fmt.Sprintf("%s by %s at %s: %s", verb, d.By, ui.FormatTime(d.At), d.Comment), ": ")
	}
	target := ui.Describe(p.Target, "")
	if o := p.Owner; o != nil && workload.KindNamed(o.Kind) != nil {
		target = o.Kind + " " + o.Namespace + "/" + o.Name
	}

	timeLabel, at := "Expires", p.ExpiresAt
	if p.AppliedAt != nil {
		timeLabel, at = "Applied", *p.AppliedAt
	}

	var b strings.Builder
	b.WriteString(ui.Fields(
		"Plan", p.Name, "For", p.Kind+" of "+target, "State", p.State, "Reason", p.Reason, "Author", author,
		timeLabel, ui.FormatTime(at), "Decision", decision, "Operation", p.Operation, "Changes", p.Summary,
	))
	if len(p.Effects) > 0 {
		b.WriteString("\n" + effectsHeading(p.State) + "\n")
	}
	for _, text := range p.Effects {
		ui.Layoutf(&b, "  * %s\n", ui.OneLine(text))
	}
	return b.String()
}

func effectsHeading(state string) string {
	switch state {
	case arm.PlanReady, arm.PlanWaiting, arm.PlanApproved:
		return "When it is applied, it:"
	case arm.PlanApplied:
		return "It has been applied. Its preview said that it:"
	}
	return "It has not been applied. Its preview said that it:"
}

func planText(p arm.Plan) string {
	var b strings.Builder
	b.WriteString(PlanSummary(p) + "\n")
	WriteChanges(&b, p.Changes, ui.GroupFromID(p.Target))
	if len(p.Unknown) > 0 {
		b.WriteString("\nKnown only during the run, and not bound by the plan:\n")
	}
	for _, text := range p.Unknown {
		ui.Layoutf(&b, "  %s\n", ui.OneLine(text))
	}
	switch {
	case p.State == arm.PlanWaiting:
		ui.Layoutf(&b, "\nNothing was changed. A second person approves it with: radial plan approve %s", p.Name)
	case p.State == arm.PlanApproved && p.Kind == arm.PlanOfRotation:
		ui.Layoutf(&b, "\nNothing was changed. Its author applies it with: radial resource rotate-password %s", p.Target)
	case p.Author == arm.PlanAuthorServer:
	case (p.State == arm.PlanReady || p.State == arm.PlanApproved) && p.Owner == nil && p.Kind != arm.PlanOfRefresh:
		ui.Layoutf(&b, "\nNothing was changed. Its author applies it with: radial plan apply %s", p.Name)
	}
	return b.String()
}
