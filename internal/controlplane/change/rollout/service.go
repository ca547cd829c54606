// Package rollout changes a registered recipe in stages, and serves the actions that check, preview and plan such a change. The
// recipe set of a recipe is the environment or the recipe pack in which it is registered.
//
// The package decides for all the resources that use a recipe: their order, the stages, and when to stop. Package refresh does
// the work for one resource, and package registration stores the rollouts.
package rollout

import (
	"context"
	"log/slog"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/registration"
	"github.com/radial-project/radial/internal/controlplane/provisioning/refresh"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/changefeed"
)

// Registrations stores recipes and their rollouts. It is implemented by [registration.Registrations], which documents the methods.
type Registrations interface {
	Propose(ctx context.Context, recipeSet core.ID, change arm.RecipeChange) (registration.Proposal, error)
	UsersOf(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) ([]core.ID, error)
	LoadRollout(ctx context.Context, recipeSet core.ID, ref arm.RecipeRef) (*registration.LoadedRollout, error)
	ProposalOf(r *registration.LoadedRollout) (registration.Proposal, error)
	SaveRollout(ctx context.Context, r *registration.LoadedRollout) error
	CompleteRollout(ctx context.Context, r *registration.LoadedRollout) (refusal string, err error)
}

// Resources starts the refresh of one resource. It is implemented by [refresh.Rollouts], which documents the methods.
type Resources interface {
	CatchUp(ctx context.Context, id core.ID, recipeName string) (refresh.Progress, error)
	Revert(ctx context.Context, id core.ID, recipeName string) (refresh.Progress, error)
	RetryFailed(ctx context.Context, id core.ID) error
}

// Service rolls out changes of recipes. All fields but Metrics are required. It is safe for concurrent use.
type Service struct {
	Registrations Registrations
	Resources     Resources
	Previews      *preview.Service
	Store         store.Reader
	Feed          *changefeed.Broker
	Types         *manifest.Registry
	Log           *slog.Logger
	Metrics       *telemetry.Metrics

	plan, request string
}

// forRequest returns a service that marks the rollouts that it changes with the id of a request.
func (s Service) forRequest(id string) *Service {
	s.request = id
	return &s
}

// WithPlan returns a service whose rollouts are started and undone under the named plan, if the name is not empty.
func (s Service) WithPlan(name string) *Service {
	s.plan = name
	return &s
}
