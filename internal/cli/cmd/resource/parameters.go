package resource

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
)

func setsParameter(assignment string) bool {
	return strings.HasPrefix(assignment, "recipe.parameters.")
}

// assignParameters applies the values of --set that are parameters of the resource's recipe. Those of a chart are read as Helm does.
func assignParameters(ctx context.Context, cp *cmdutil.ControlPlane, resourceType string, properties map[string]any, set []string) error {
	if set = slices.DeleteFunc(slices.Clone(set), func(one string) bool { return !setsParameter(one) }); len(set) == 0 {
		return nil
	}
	if usesChart(ctx, cp, resourceType, properties) {
		return input.AssignValues("set", properties, set)
	}
	return input.Assign("set", properties, set)
}

// usesChart is false if the resource's environment cannot be read. The write reports one that is missing.
func usesChart(ctx context.Context, cp *cmdutil.ControlPlane, resourceType string, properties map[string]any) bool {
	environment := core.StringAt(properties, "environment")
	if application := core.StringAt(properties, "application"); environment == "" && application != "" {
		if r, err := cp.Names.FindKind(ctx, resolve.Application, resolve.AnyGroup, application); err == nil {
			environment = core.StringAt(r.Properties, "environment")
		}
	}
	if environment == "" {
		return false
	}
	env, err := cp.Names.FindEnvironment(ctx, "", environment)
	if err != nil {
		return false
	}

	effective, _ := recipeset.InEffect(ctx, cp.Names, env.Resource) // A user who may not read a pack may still use it.
	return effective.UsesChart(resourceType, core.StringAt(properties, "recipe", "name"))
}
