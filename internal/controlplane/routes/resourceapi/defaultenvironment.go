package resourceapi

import (
	"context"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// untouchedDefault returns the entity tag of the environment that a new installation starts with, if the request lets that count as
// missing and nobody has changed or used it. Otherwise it returns "". Installations up to 0.4.0 started without that environment, so
// their scripts create it.
func (s *API) untouchedDefault(r *armhttp.Request, id core.ID) (etag string, _ error) {
	if !core.IsEnvironment(id.Type()) || !strings.EqualFold(r.Query("replaceDefault"), "true") {
		return "", nil
	}

	stored, _, err := s.Store.Get(r.Context(), id)
	if core.IsCode(err, core.CodeNotFound) {
		return "", nil
	}
	if err != nil {
		return "", err
	}

	untouched, err := s.isUntouchedDefault(r.Context(), stored)
	if err != nil || !untouched {
		return "", err
	}
	return stored.ETag, nil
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
