package recipeset

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// Predict runs the server's own [recipe.Effective] where the server cannot be asked: it is older than that route, or env has changes
// that are not stored yet. The content of a held pack cannot be read in this way, so the result warns of one.
func Predict(ctx context.Context, res *resolve.Resolver, env *arm.Resource) (Effective, error) {
	types, err := res.Types(ctx)
	if err != nil {
		return Effective{}, err
	}
	canonical := func(name string) (string, bool) {
		for _, t := range types {
			if sameType(name, t.Name) {
				return t.Name, true
			}
		}
		return "", false
	}

	load := func(ctx context.Context, id core.ID) (core.Resource, error) {
		pack, err := ReadPack(ctx, res, id)
		if err != nil {
			return core.Resource{}, err
		}
		return asStored(pack.Resource, PackRecipes(pack)), nil
	}
	report, err := recipe.Effective(ctx, asStored(env, Registrations(env)), canonical, load)
	if err != nil {
		return Effective{}, err
	}

	if jsonvalue.Object(env.Properties["status"])["heldPacks"] != nil {
		report.Warning = fmt.Sprintf("environment %q holds an earlier version of a recipe pack, but this server shows only the newest: "+
			"see radial plan list, or upgrade the server", env.Name)
	}
	return effectiveOf(report), nil
}

// asStored converts an environment or a recipe pack with its recipes to the form that package recipe reads.
func asStored(recipeSet *arm.Resource, recipes []Registered) core.Resource {
	askers := recipe.Askers{}
	for _, r := range recipes {
		if r.ConnectionSecrets != nil {
			askers[recipe.AskerKey(r.ResourceType, r.Name)] = r.Path
		}
	}

	id, _ := core.ParseID(recipeSet.ID) // The server has returned it.
	return core.Resource{
		ID:         id,
		Properties: jsonvalue.MustEncode(recipeSet.Properties),
		Status:     jsonvalue.MustEncode(map[string]any{recipe.FieldConnectionSecrets: askers}),
	}
}
