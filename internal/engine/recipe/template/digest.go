package template

import (
	"context"

	"github.com/radial-project/radial/internal/engine/recipe"
)

// Digest implements [recipe.Digester].
func (d *Driver) Digest(ctx context.Context, def recipe.Definition) (string, error) {
	_, digest, err := d.load(ctx, def)
	return digest, err
}
