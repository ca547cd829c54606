package resourceapi

import (
	"context"

	"github.com/radial-project/radial/internal/controlplane/application"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// replaceUntouchedDefault lets a request that may only create a resource replace the environment that a new installation starts
// with, if nobody has changed or used that. Installations up to 0.4.0 started without it, so their scripts create it.
func (s *API) replaceUntouchedDefault(ctx context.Context, req *resource.Request) error {
	onlyCreates := req.Preconditions == armhttp.Preconditions{IfNoneMatch: "*"}
	if !onlyCreates || !core.IsEnvironment(req.ID.Type()) {
		return nil
	}

	stored, _, err := s.Store.Get(ctx, req.ID)
	if core.IsCode(err, core.CodeNotFound) {
		return nil
	}
	if err != nil {
		return err
	}

	untouched, err := s.isUntouchedDefault(ctx, stored)
	if err != nil {
		return err
	}
	if untouched {
		req.Preconditions = armhttp.Preconditions{IfMatch: stored.ETag}
	}
	return nil
}

func (s *API) isUntouchedDefault(ctx context.Context, environment core.Resource) (bool, error) {
	status, err := resource.ReadStatus(environment)
	if err != nil {
		return false, err
	}

	// Only the server itself writes as root without a name. The requests of developer mode have neither.
	written := environment.SystemData
	byServer := status.Authorship.Writers == resource.WritersRoot && written.CreatedBy == ""
	if !byServer || !written.LastModifiedAt.Equal(written.CreatedAt) {
		return false, nil
	}

	dependents, err := s.Store.Dependents(ctx, store.DependentsQuery{Of: environment.ID, Limit: 1})
	if err != nil {
		return false, err
	}
	teams, err := application.Teams(ctx, s.Store, environment.ID) // A team is no dependent of its environment.
	if err != nil {
		return false, err
	}
	if dependents.Count > 0 || len(teams) > 0 {
		return false, nil
	}

	// Other settings could end the recovery window of what has been deleted.
	hasData, err := s.HasRecoverableData(ctx, environment.ID)
	return !hasData, err
}
