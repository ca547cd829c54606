package terraform

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/engine/recipe"
)

// ResultNames implements [recipe.Driver].
func (d *Driver) ResultNames(ctx context.Context, def recipe.Definition) (recipe.ResultNames, error) {
	m, err := d.load(ctx, def)
	if err != nil {
		return recipe.ResultNames{}, err
	}
	if _, found := m.Outputs["result"]; !found {
		return recipe.NamesOf(slices.Collect(maps.Keys(m.Outputs))...), nil
	}
	names := recipe.NamesOf(m.Result.Names...)
	names.Incomplete = !m.Result.Complete
	return names, nil
}
