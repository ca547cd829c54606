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

	effective, err := recipeset.InEffect(ctx, cp.Names, env.Resource)
	for _, problem := range effective.Unread {
		cp.Term.PrintLine(ui.Printable("Warning: " + problem.Error()))
	}
	if effective.Warning != "" {
		cp.Term.PrintLine(ui.Printable("Warning: " + effective.Warning))
	}
	return env, effective.Recipes, err
}

// packText names the pack that supplies a recipe, if one does.
func packText(r recipeset.Registered) string {
	if r.HeldVersion != "" {
		return ui.NameFromID(r.Pack) + " (held)"
	}
	return ui.NameFromID(r.Pack)
}
