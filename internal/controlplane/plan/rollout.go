package plan

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/draft"
	"github.com/radial-project/radial/internal/controlplane/whatif"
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
	ctx context.Context, recipeSet change.Change, ref arm.RecipeRef, forecasts []arm.ResourceForecast,
) (v Preview, _ error) {
	v.Recipe, v.Environments = ref, []core.ID{recipeSet.ID}
	var queue []reached
	for _, f := range forecasts {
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
		f := whatif.Changed(ctx, next.forecast)
		for _, dependent := range f.Dependents {
			queue = append(queue, reached{dependent, stored.Environment, false})
		}
		for _, nested := range nestedForecasts(f) {
			queue = append(queue, reached{nested, stored.Environment, true})
		}
		f.Dependents = nil
		v.Rows = append(v.Rows, draft.Row{Resource: stored, Kind: core.KindRefresh, Deleted: f.Effect == arm.EffectDelete})
		if v.Forecasts = append(v.Forecasts, f); changesObjects(f) && !next.nested {
			effects = append(effects, f)
		}
	}
	v.Changes, v.Effects = []change.Change{recipeSet}, func(core.ID) []arm.ResourceForecast { return effects }
	return v, nil
}

// nestedForecasts returns a forecast for each resource of the control plane that a recipe writes or deletes, because each has an
// operation of its own that the plan must cover. The recipe's forecast lists their objects with addresses such as "NAME/ADDRESS".
func nestedForecasts(f arm.ResourceForecast) (all []arm.ResourceForecast) {
	var ids []core.ID
	for _, o := range f.Objects {
		id, _ := core.ParseID(o.ID) // An object without an id is no resource.
		if id = (change.Change{ID: id}).Resource(); id.IsZero() || slices.ContainsFunc(ids, id.Equal) {
			continue
		}
		nested := arm.ResourceForecast{ID: o.ID, Effect: arm.EffectUpdate, DataLoss: f.DataLoss}
		if o.Action == string(change.Delete) {
			nested.Effect = arm.EffectDelete
		} else if isUnknown(o) {
			nested.Effect, nested.Reason = arm.EffectUnknown, cmp.Or(o.Reason, "its values are only known during the run")
		}
		for _, inner := range f.Objects {
			if name, address, _ := strings.Cut(inner.Address, "/"); strings.EqualFold(name, id.Name()) && inner.ID != o.ID {
				inner.Address = address
				nested.Objects = append(nested.Objects, inner)
			}
		}
		ids, all = append(ids, id), append(all, nested)
	}
	return all
}
