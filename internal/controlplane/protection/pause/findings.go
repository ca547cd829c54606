package pause

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/view/finding"
)

// Findings implements [finding.Source].List. Every user may know of a pause.
func (s *Service) Findings(ctx context.Context, _ finding.Query) ([]arm.Finding, error) {
	status, err := s.Status(ctx)
	if err != nil {
		return nil, err
	}
	if !status.Paused {
		return nil, nil
	}
	return []arm.Finding{{
		Reason: radapp.ReasonStoreMismatch, Severity: arm.SeverityError, Time: status.Since,
		Summary: status.Message, NextStep: arm.PauseNextStep, Command: arm.PauseCommand,
	}}, nil
}
