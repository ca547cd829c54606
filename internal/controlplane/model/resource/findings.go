package resource

import (
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
)

// ReasonStatusUnreadable is the reason of the finding for a resource whose stored status is damaged.
const ReasonStatusUnreadable = "StatusUnreadable"

// Findings returns what needs attention after the runs of a resource, as its status has recorded it. Their subjects are not set.
func Findings(r core.Resource) []arm.Finding {
	s, err := ReadStatus(r)
	if err != nil { // The error may quote the status.
		return []arm.Finding{{
			Reason: ReasonStatusUnreadable, Severity: arm.SeverityError,
			Summary:  "its stored status cannot be read, so it cannot be changed, and deleted data may be kept beyond its recovery window",
			NextStep: "restore Radial's store from a backup (docs/operate/backup.md)",
		}}
	}

	all := []arm.Finding{
		{
			Reason: radapp.ConditionRecipeWarning, Severity: arm.SeverityWarning, Summary: s.recipeWarning(),
			NextStep: "change what the warning names, in the resource's parameters or in its registered recipe",
		},
		{Reason: radapp.ConditionDataReturned, Severity: arm.SeverityNote, Summary: s.returnedNotice()},
	}
	if s.lacksVolume() {
		all = append(all, arm.Finding{Reason: radapp.ConditionNoVolume, Severity: arm.SeverityNote, Summary: noVolume, NextStep: addVolume})
	}
	if !IsRetained(r) { // Nobody requests a change of a retained resource.
		all = append(all, arm.Finding{
			Reason: radapp.ConditionChangeRefused, Severity: arm.SeverityWarning, Summary: s.Refused,
			NextStep: "revert the change, or consent as the message says",
		})
	}
	return slices.DeleteFunc(all, func(f arm.Finding) bool { return f.Summary == "" })
}
