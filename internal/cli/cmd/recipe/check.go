package recipe

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// CheckRecipes has the server check recipes before they are written to an environment or a recipe pack, and prints its
// warnings. It returns a line for the command's result that says how many resources they affect.
func CheckRecipes(ctx context.Context, cp *cmdutil.ControlPlane, catalog core.ID, version string, recipes map[string]any) (string, error) {
	var checks arm.RecipeChecks
	stop := cp.Term.StartSpinner("checking the templates")
	err := cp.API.Action(ctx, catalog, "checkRecipes", version, arm.RecipeCheckRequest{Recipes: recipes}, &checks)
	stop()
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
		return "", nil // An older server has no such action, and the write reports any other cause.
	}
	affected := 0
	for _, c := range checks.Recipes {
		affected += c.AffectedResources
		if c.Warning != "" {
			fmt.Fprintln(cp.Term.Err, ui.Printable(fmt.Sprintf("Warning: recipe %q for %s affects %s, and %s",
				c.Name, c.ResourceType, ui.Pluralize(c.AffectedResources, "resource"), c.Warning)))
		}
	}
	return fmt.Sprintf("\nThis affects %s.", ui.Pluralize(affected, "resource")), err
}

// register checks a recipe and adds it to an environment. It returns the line of [CheckRecipes].
func register(ctx context.Context, cp *cmdutil.ControlPlane, environment core.ID, r setup.Registration) (string, error) {
	alone := &arm.Resource{Properties: map[string]any{}}
	setup.Register(alone, r, true)
	affected, err := CheckRecipes(ctx, cp, environment, setup.CoreVersion, setup.Object(alone.Properties, "recipes"))
	if err != nil {
		return "", err
	}
	return affected, setup.UpdateEnvironment(ctx, cp.API, environment, setup.CoreVersion,
		func(env *arm.Resource) bool { return setup.Register(env, r, true) })
}
