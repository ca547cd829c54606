package recovery

import (
	"context"
	"net/http"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/application"
	"github.com/radial-project/radial/internal/controlplane/protection/recovery/record"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/team"
	"github.com/radial-project/radial/internal/store"
)

// serveTeam answers the request of [arm.PlacementsPath] for the team of a namespace.
func (s *Service) serveTeam(ctx context.Context, w http.ResponseWriter, n core.Namespace) error {
	found, err := s.teamOf(ctx, n)
	if err == nil && found != nil {
		found.UsesDefault, err = s.usesDefault(ctx, n)
	}
	if err != nil {
		return err
	}

	w.Header().Set("Cache-Control", "no-store")
	return armhttp.WriteJSON(w, http.StatusOK, arm.PlacementList{Value: []arm.Placement{}, Team: found})
}

// teamOf returns the team that names a namespace. It is nil if there is none, or if the team uses the default environment there.
func (s *Service) teamOf(ctx context.Context, n core.Namespace) (found *arm.NamespaceTeam, _ error) {
	for stored, err := range store.All(ctx, s.o.Store, store.Query{Type: arm.TeamType}) {
		if err != nil {
			return nil, err
		}
		t, err := team.Read(stored)
		if err != nil || !t.Namespace.Contains(n) || !auth.OperationViewer(ctx)(core.Operation{ResourceID: t.ID, Owner: n}) {
			continue
		}

		counts, err := s.teamCounts(ctx, t)
		switch {
		case err != nil:
			return nil, err
		case !counts:
			continue
		case team.IsDefaultEnvironment(t.Environment):
			return nil, nil
		case found == nil:
			found = &arm.NamespaceTeam{Name: t.ID.Name()}
		}
		if !slices.Contains(found.Environments, t.Environment.String()) {
			found.Environments = append(found.Environments, t.Environment.String())
		}
	}
	return found, nil
}

// teamCounts reports whether a team may keep its namespace out of the default environment.
func (s *Service) teamCounts(ctx context.Context, t team.Team) (bool, error) {
	if s.o.Confine != nil {
		return s.o.Confine.IsApproved(ctx, t)
	}
	environment, err := s.Records.Resource(ctx, t.Environment)
	return !environment.ID.IsZero(), err
}

// usesDefault returns the value of [arm.NamespaceTeam].UsesDefault. Workloads do not count, because those of a new chart can arrive
// before its Recipes.
func (s *Service) usesDefault(ctx context.Context, n core.Namespace) (bool, error) {
	isRecipe := func(owner core.Owner) bool { return owner.Kind == "Recipe" && n.Contains(owner.ClusterNamespace()) }
	for _, environmentType := range []string{application.TypeEnvironment, application.TypeEnvironmentNext} {
		q := store.Query{Environment: core.GroupID("default").Resource(environmentType, "default")}
		for stored, err := range store.All(ctx, s.o.Store, q) {
			if err != nil || isRecipe(stored.Owner) {
				return err == nil, err
			}
		}
	}

	kept, err := s.keptPlacements(ctx, func(r *record.Record) bool { return isRecipe(r.Owner) && team.IsDefaultEnvironment(r.Environment.ID) })
	return len(kept) > 0, err
}
