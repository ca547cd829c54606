package drift

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// text describes a report for people.
func text(r arm.DriftReport) string {
	lines := []string{nameOf(r.ID)}
	if id, err := core.ParseID(r.ID); err != nil || id.IsResource() {
		lines[0] += " in group " + ui.GroupFromID(r.ID)
	}
	if r.Mode != "" {
		lines[0] += " (mode " + r.Mode + ")"
	}
	if !r.Detected.IsZero() {
		lines[0] += " has drifted since " + ui.FormatTime(r.Detected)
	}
	for _, o := range r.Objects {
		lines = append(lines, objectLines(o)...)
	}
	if r.Omitted > 0 {
		lines = append(lines, "  and "+ui.Pluralize(r.Omitted, "more object"))
	}
	for _, note := range r.Unchecked {
		lines = append(lines, "  Not checked: "+note)
	}
	if repair := r.Repair; repair != nil && repair.State != arm.RepairRepaired {
		lines = append(lines, strings.TrimSuffix(fmt.Sprintf("  Repair %s: %s", strings.ToLower(repair.State), repair.Reason), ": "))
	} else if repair != nil && r.Summary == "" { // The text has no other sign of it.
		lines = append(lines, "  The drift that was found was repaired at "+ui.FormatTime(repair.Time)+".")
	}
	for i, line := range lines { // Names and values come from whoever changed the object.
		lines[i] = ui.Printable(strings.NewReplacer("\n", " ", "\r", " ").Replace(line))
	}
	return strings.Join(lines, "\n")
}

func objectLines(o arm.DriftedObject) []string {
	name := o.Kind + " " + strings.TrimPrefix(o.Namespace+"/"+o.Name, "/")
	if o.Member != "" {
		name += " of " + nameOf(o.Member)
	}
	lines := []string{"  ~ " + name}
	if o.Change == arm.DriftDeleted {
		lines[0] = "  - " + name + " was deleted; nothing records by whom"
	}
	for _, f := range o.Fields {
		change := fmt.Sprintf("is %s, expected %s", cmp.Or(f.Actual, "absent"), cmp.Or(f.Expected, "absent"))
		if f.Secret {
			change = "differs (values hidden)"
		}
		by := "changed by " + cmp.Or(f.Manager, "an unknown client")
		if !f.Time.IsZero() {
			by += " at " + ui.FormatTime(f.Time)
		}
		lines = append(lines, fmt.Sprintf("      %s %s; %s", f.Path, change, by))
	}
	if o.Omitted > 0 {
		lines = append(lines, "      and "+ui.Pluralize(o.Omitted, "more field"))
	}
	if o.Unrepairable != "" {
		lines = append(lines, "      Cannot be repaired: "+o.Unrepairable)
	} else if o.HoldsData {
		lines = append(lines, "      It may have held data, so only radial drift repair --recreate creates it again.")
	}
	return lines
}
