package drift

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	attention "github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
)

// Findings implements [attention.Source].List. The drifted fields, and what could not be compared, are in the reports.
func (s API) Findings(ctx context.Context, q attention.Query) (found []arm.Finding, _ error) {
	reports, err := s.reports(ctx, Question{Show: s.driftShower(ctx)})
	if err != nil {
		return nil, err
	}

	for _, report := range reports {
		id, _ := core.ParseID(report.ID) // The index has formatted it.
		if report.Summary == "" || !q.MayCover(id) {
			continue
		}
		stored, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		found = append(found, findingOf(stored, report))
	}
	return found, nil
}

func findingOf(r core.Resource, report arm.DriftReport) arm.Finding {
	command, undo := "radial drift "+report.ID, "radial drift repair "+report.ID
	f := arm.Finding{
		Subject: attention.SubjectOf(r), Reason: "Drifted", Severity: arm.SeverityWarning, Time: report.Detected,
		Summary:  "it was changed outside Radial: " + report.Summary,
		NextStep: "see the changes with `" + command + "`; then put them into your files, or undo them with `" + undo + "`",
		Command:  command,
	}
	f.Subject.Environment = report.Environment // The row of a stack does not have it.
	if repair := report.Repair; repair != nil && repair.State == arm.RepairStopped {
		f.Reason = "RepairStopped"
		f.Summary += "; its repair has stopped: " + repair.Reason
	}
	return f
}
