package refresh

import (
	"context"
	"maps"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/provisioning/provision"
	"github.com/radial-project/radial/internal/core"
)

// Outlook reports whether a refresh of an idle resource is due, and says what would keep one from starting or succeeding. That names no
// other resource.
func (s *Service) Outlook(ctx context.Context, r *resource.Opened) (due bool, obstacle string, _ error) {
	switch {
	case r.State != core.StateSucceeded:
		return false, "its last operation did not succeed", nil
	case r.Tags[radapp.TagRetained] != "":
		return false, "it is retained", nil
	case !s.controller.ComparesInputs() || r.Decoded.Inputs == nil:
		return false, "the inputs of its last run are not known", nil
	}

	inputs, dependencies, err := s.currentInputs(ctx, r)
	if err == nil {
		err = s.provider.CheckPlace(ctx, r.Resource, r.Type, r.Plaintext)
	}
	switch {
	case core.IsCode(err, core.CodeUnavailable):
		return false, "", err
	case err != nil:
		return false, "its recipe, its environment or a connection is no longer available to it", nil
	case provision.CheckLocation(r.Decoded.Inputs, inputs) != nil, s.controller.CheckAzureScope(ctx, r.ID, r.Decoded, inputs) != nil:
		return false, "its next run would move its objects", nil
	}
	return !s.Settled(dependencies) || !maps.Equal(r.Decoded.Inputs.Hashes, inputs.Hashes), "", nil
}
