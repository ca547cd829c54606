package preview

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
)

// Name describes a resource that a template for a group changes, by its symbolic name if the id is not known yet.
func Name(id, group, resourceType string, diff arm.ResourceDiff) string {
	return cmp.Or(ui.Describe(id, group), fmt.Sprintf("%s (%s)", diff.SymbolicName, resourceType))
}

// ObjectText describes what happens to an object of a recipe.
func ObjectText(o arm.ObjectForecast) string {
	return objectText(o, cmp.Or(ui.NameAndType(o.ID), o.Address))
}

func objectText(o arm.ObjectForecast, name string) string {
	text := strings.ToLower(o.Action) + " " + name
	if len(o.Paths) > 0 {
		text += ": " + strings.Join(o.Paths, ", ")
	}
	if o.Reason != "" {
		text += " (" + o.Reason + ")"
	}
	if o.Undo != nil {
		text += "; this " + ui.UndoText(*o.Undo)
	}
	return ui.OneLine(text)
}

// WithdrawalText names the connection data that workloads lose.
func WithdrawalText(f arm.ResourceForecast) string {
	return "withdraws values that workloads receive: " + ui.OneLine(strings.Join(f.Withdrawn, ", "))
}

// objectActions lists the actions on objects in the order of their totals.
var objectActions = []string{"create", "update", "replace", "delete", "retain", "unknown"}

var objectSigns = map[string]string{"create": "+", "update": "~", "replace": "-", "delete": "-", "retain": ">", "unknown": "?"}

// Effects writes what follows from the changes of a what-if, and counts it. The zero value is ready for use.
type Effects struct{ counts map[string]int }

// Write writes the effects of one change below its line.
func (e *Effects) Write(b *strings.Builder, effects []arm.ResourceForecast) {
	if e.counts == nil {
		e.counts = map[string]int{}
	}
	for _, f := range effects {
		ui.Layoutf(b, "    %s:\n", heading(f))
		for _, o := range f.Objects {
			action := strings.ToLower(o.Action)
			e.counts[action]++
			ui.Layoutf(b, "      %s %s\n", cmp.Or(objectSigns[action], "?"), objectText(o, objectName(o)))
		}
		if len(f.Outputs) > 0 {
			ui.Layoutf(b, "      ~ outputs change: %s\n", ui.OneLine(strings.Join(f.Outputs, ", ")))
		}
		if len(f.Withdrawn) > 0 {
			ui.Layoutf(b, "      - %s\n", WithdrawalText(f))
		}
		for _, move := range f.Abandons {
			ui.Layoutf(b, "      - abandons data: it %s\n", ui.OneLine(move))
		}
		if action, text := remainder(f); text != "" {
			e.counts[action]++
			ui.Layoutf(b, "      %s %s\n", objectSigns[action], text)
		}
	}
}

// Total returns a sentence with the number of objects for each action, or "" if there are none.
func (e *Effects) Total() string {
	if sums := sumsOf(e.counts, objectActions); sums != "" {
		return " In recipes and containers: " + sums + "."
	}
	return ""
}

func heading(f arm.ResourceForecast) string {
	switch {
	case f.ID == "":
		return "for a resource that you may not read"
	case f.Effect == arm.EffectDelete:
		return "with the deletion of " + ui.NameAndType(f.ID)
	}
	return "for " + ui.NameAndType(f.ID) + " in group " + ui.GroupFromID(f.ID)
}

// remainder describes the part of an effect that none of its objects shows.
func remainder(f arm.ResourceForecast) (action, text string) {
	switch {
	case f.Reason != "":
		return "unknown", "unknown: " + ui.OneLine(f.Reason)
	case f.ID != "":
		return "", ""
	case f.DataLoss:
		return "delete", "objects are deleted or replaced"
	case f.Effect == arm.EffectUnknown:
		return "unknown", "unknown"
	}
	return "update", "objects change"
}

// objectName includes the namespace, because an object that moves is deleted and created under one name.
func objectName(o arm.ObjectForecast) string {
	return cmp.Or(ui.Describe(o.ID, ui.GroupFromID(o.ID)), o.Address)
}

// LineColor returns the color of a line of a what-if. The lines of effects are indented by six spaces.
func LineColor(line string) ui.Color { return ui.DifferenceColor(strings.TrimPrefix(line, "      ")) }
