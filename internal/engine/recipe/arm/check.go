package arm

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	lang "github.com/radial-project/radial/internal/engine/template"
	"github.com/radial-project/radial/internal/runtime/budget"
)

// CheckValues implements [recipe.Driver]. It skips values with context expressions, which differ by resource.
func (d *Driver) CheckValues(ctx context.Context, def recipe.Definition) error {
	if len(def.Parameters) == 0 {
		return nil
	}
	t, _, err := d.load(ctx, def)
	if err != nil {
		return err
	}
	for _, name := range slices.Sorted(maps.Keys(def.Parameters)) {
		value := def.Parameters[name]
		if text, _ := json.Marshal(value); value == nil || bytes.Contains(text, []byte("{{")) {
			continue
		}
		if err := t.CheckValue(name, value); err != nil {
			return core.Errorf(core.CodeRecipeInvalid, "%w", err).WithTarget("parameters." + name)
		}
	}
	return nil
}

// RoleKinds implements [recipe.Driver]. It knows of none, because the conditions of a template need a resource.
func (*Driver) RoleKinds(context.Context, recipe.Definition) ([]string, error) { return nil, nil }

// PredictRefusal implements [recipe.Driver]. It finds the calls of fail() that depend on no live object. Any other error of the
// evaluation may come from what only a run has, and is left to the run.
func (d *Driver) PredictRefusal(ctx context.Context, run recipe.Run, unknown []string) (string, error) {
	t, _, err := d.load(ctx, run.Definition)
	if err != nil {
		return "", err
	}
	params, err := parameters(t, run)
	if err != nil {
		return "", nil
	}
	for _, name := range unknown {
		if t.Declares(name) {
			params[name] = lang.Unknown
		}
	}

	expansion, err := t.Expand(lang.Options{
		Parameters: params, Deployment: "recipe", Scope: run.Owner.Scope(), Namespace: run.Scope.Namespace,
		Now: d.o.Now(), NewGUID: d.o.NewGUID, Partial: true, Hold: budget.From(ctx).Charge,
	})
	if err == nil {
		err = expansion.Predict(func(lang.Prediction) map[string]any { return nil })
	}
	if refusal, ok := errors.AsType[*lang.Refusal](err); ok {
		return refusal.Text, nil
	}
	return "", budget.From(ctx).Refusal()
}
