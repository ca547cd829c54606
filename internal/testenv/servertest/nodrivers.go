package servertest

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// NoDrivers is the [recipe.Recoverer] of fake recipes, which keep no state.
type NoDrivers struct{}

// SaveGenerated implements [recipe.Recoverer].
func (NoDrivers) SaveGenerated(context.Context, core.ID, recipe.StateStore, []core.Output) (recipe.Generated, error) {
	return nil, nil
}

// RestoreGenerated implements [recipe.Recoverer].
func (NoDrivers) RestoreGenerated(context.Context, core.ID, recipe.StateStore, recipe.Generated) error {
	return nil
}

// OutsideData implements [recipe.Recoverer].
func (NoDrivers) OutsideData(context.Context, recipe.Request) ([]recipe.OutsideData, error) {
	return nil, nil
}

// Continues implements [recipe.Recoverer].
func (NoDrivers) Continues(context.Context, recipe.Request, recipe.OutsideData) (bool, error) {
	return false, nil
}
