package refresh

import (
	"context"
	"maps"

	"github.com/radial-project/radial/internal/controlplane/model/grant"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// hasOutdatedBinding reports whether the recipe for identities has returned other values since a container last ran.
func (s *Service) hasOutdatedBinding(ctx context.Context, r *resource.Opened) (bool, error) {
	id := r.Decoded.Identity
	if id == nil || id.Kind != identity.GrantRecipe || r.State != core.StateSucceeded {
		return false, nil
	}
	stored, err := s.loadIdle(ctx, grant.IdentityID(r.Environment, id.Cluster, id.Namespace, id.ServiceAccount))
	if stored == nil || err != nil {
		return false, err
	}

	status, err := resource.ReadStatus(*stored)
	now, invalid := recipe.BindingOf(status.ComputedValues)
	return invalid == nil && (now.Principal != id.ID || !maps.Equal(now.Annotations, id.Annotations)), err
}
