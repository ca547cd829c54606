package backupmonitor

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
	"github.com/radial-project/radial/internal/core"
)

// Findings implements [finding.Source].List.
func (s *Service) Findings(ctx context.Context, q finding.Query) (found []arm.Finding, _ error) {
	all, err := s.statuses.Get(ctx)
	if err != nil {
		return nil, err
	}

	reads := auth.Viewer(ctx)
	for _, b := range all {
		if !b.Status.HasProblem() {
			continue
		}
		id, _ := core.ParseID(b.ResourceID) // The cache has formatted it.
		if !q.MayCover(id) || !reads(id) {
			continue
		}
		stored, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}

		problem := b.Status.Problem
		found = append(found, arm.Finding{
			Subject: finding.SubjectOf(stored), Reason: problem.Reason, Severity: arm.SeverityWarning,
			Summary: "its backups have a problem: " + b.Status.Summary(), NextStep: problem.NextStep, Command: problem.Command,
		})
	}
	return found, nil
}
