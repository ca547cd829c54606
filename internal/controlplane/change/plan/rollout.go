package plan

import (
	"context"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/change/preview"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/change"
)

// reached is a resource that a rollout changes.
type reached struct {
	forecast arm.ResourceForecast
	// environment is that of the resource which leads to this one. A new resource is expected there.
	environment core.ID
	// nested means that another resource's recipe declares this one, so that resource's forecast already shows these changes.
	nested bool
}

// PreviewRollout returns the preview of a rollout from the change of its recipe set and the forecasts of the recipe's resources.
func (s *Service) PreviewRollout(
	ctx context.Context, recipeSet change.Change, ref arm.RecipeRef, forecasts preview.Page,
) (v Preview, _ error) {
	v.Recipe, v.Environments = ref, []core.ID{recipeSet.ID}
	if forecasts.Unfinished {
		v.Unfinished = core.Errorf(core.CodeUnavailable, "a recipe was not previewed in time")
	}
	var queue []reached
	for _, f := range forecasts.Resources {
		queue = append(queue, reached{forecast: f})
	}
	var effects []arm.ResourceForecast
	for seen := map[string]bool{}; len(queue) > 0; queue = queue[1:] {
		next := queue[0]
		id, err := core.ParseID(next.forecast.ID)
		if err != nil || seen[id.Key()] {
			continue
		}
		seen[id.Key()] = true
		stored, _, err := s.o.Store.Get(ctx, id)
		if core.IsCode(err, core.CodeNotFound) {
			stored = core.Resource{ID: id, Environment: next.environment}
		} else if err != nil {
			return v, err
		}
		f := preview.Changed(ctx, next.forecast)
		for _, dependent := range f.Dependents {
			queue = append(queue, reached{dependent, stored.Environment, false})
		}
		for _, nested := range forecasts.Nested[f.ID] {
			queue = append(queue, reached{nested, stored.Environment, true})
		}
		f.Dependents = nil
		v.Rows = append(v.Rows, preview.Row{Resource: stored, Kind: core.KindRefresh, Deleted: f.Effect == arm.EffectDelete})
		if v.Forecasts = append(v.Forecasts, f); changesObjects(f) && !next.nested {
			effects = append(effects, f)
		}
	}
	v.Changes, v.Effects = []change.Change{recipeSet}, func(core.ID) []arm.ResourceForecast { return effects }
	return v, nil
}
