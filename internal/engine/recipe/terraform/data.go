package terraform

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
)

// SaveGenerated implements [recipe.Driver].
func (*Driver) SaveGenerated(ctx context.Context, state recipe.StateStore, outputs []core.Output) (map[string][]byte, error) {
	return tfstate.Generated(ctx, state, outputs)
}

// RestoreGenerated implements [recipe.Driver].
func (*Driver) RestoreGenerated(ctx context.Context, state recipe.StateStore, values map[string][]byte) error {
	return tfstate.RestoreGenerated(ctx, state, values)
}
