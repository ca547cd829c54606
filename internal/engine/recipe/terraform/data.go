package terraform

import (
	"context"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/engine/recipe/terraform/tfstate"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// disposable matches the resource types that hold no data and can only be changed by replacement.
var disposable = lazyregexp.New(`^(terraform_data|null_resource|kubernetes_(job|pod)(_v1)?)$`)

// stateless matches the address of a resource whose type has no data outside Kubernetes. Unlike a disposable one, it may be a
// password or own a claim, so a deletion policy still retains it.
var stateless = lazyregexp.New(`^(module\.[^.\[]+(\[(\d+|"(\\.|[^"\\])*")\])?\.)*` +
	`((kubernetes|kubectl|helm|random|tls|time|null)_|terraform_data\.)`)

// HoldsData implements [recipe.Driver].
func (*Driver) HoldsData(id core.ID, address string) bool {
	if id.IsZero() {
		return !stateless().MatchString(address)
	}
	return !tfstate.IsWorkspace(id)
}

// SaveGenerated implements [recipe.Driver].
func (*Driver) SaveGenerated(ctx context.Context, state recipe.StateStore, outputs []core.Output) (map[string][]byte, error) {
	return tfstate.Generated(ctx, state, outputs)
}

// RestoreGenerated implements [recipe.Driver].
func (*Driver) RestoreGenerated(ctx context.Context, state recipe.StateStore, values map[string][]byte) error {
	return tfstate.RestoreGenerated(ctx, state, values)
}
