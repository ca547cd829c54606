package arm

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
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
