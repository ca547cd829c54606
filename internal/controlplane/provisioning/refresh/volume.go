package refresh

import (
	"context"

	"github.com/radial-project/radial/internal/core"
)

// CheckVolume fails with [core.CodeUndeletionRefused] if a refresh would start a database empty while its volume is kept. Nobody who
// knows that database has asked for the refresh, so it waits for the undeletion in every environment.
func (s *Service) CheckVolume(ctx context.Context, r core.Resource) error {
	if s.controller.KeptVolume == nil {
		return nil
	}
	if advice := s.controller.KeptVolume(ctx, r); advice != "" {
		return core.Errorf(core.CodeUndeletionRefused, "%s", advice)
	}
	return nil
}
