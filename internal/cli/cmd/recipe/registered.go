package recipe

import (
	"context"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
)

// recipes returns the selected environment and its recipes. It warns of packs that it cannot read.
func (o *recipeOptions) recipes(ctx context.Context, cp *cmdutil.ControlPlane) (resolve.Resource, []recipeset.Registered, error) {
	env, err := o.environment(ctx, cp.Names)
	if err != nil {
		return env, nil, err
	}
	all, unread, err := recipeset.InEffect(ctx, cp.Names, env)
	for _, problem := range unread {
		cp.Term.PrintLine(ui.Printable("Warning: " + problem.Error()))
	}
	return env, all, err
}
