package recipespec

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// CommonProperties returns the names in spec.parameters that have the form of a property which every type has without declaring it.
// A recipe's parameter of the same name takes precedence over such a property.
func CommonProperties(recipe *radapp.Recipe, t client.Type) (names []string) {
	params, _ := parameters(recipe) // Properties reports the error.
	connections, _ := params["connections"].(map[string]any)
	lacksSource := func(c any) bool { return core.StringAt(c, "source") == "" }
	if len(connections) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(connections)), lacksSource) {
		names = append(names, "connections")
	}
	if core.StringAt(params, "codeReference") != "" {
		names = append(names, "codeReference")
	}
	return slices.DeleteFunc(names, func(name string) bool { return t.Declared == nil || t.Declared[name] })
}

// Server runs the actions of resources. [client.Client] implements it.
type Server interface {
	Action(ctx context.Context, id core.ID, action, apiVersion string, body, out any) error
}

// Environment is an environment with the API version in which to ask it.
type Environment struct {
	ID         core.ID
	APIVersion string
}

// TakesParameter reports whether the recipe that would run for a spec declares a parameter.
func TakesParameter(ctx context.Context, s Server, env Environment, spec radapp.RecipeSpec, t client.Type, name string) (bool, error) {
	if t.Inert || HasValues(spec) {
		return false, nil
	}

	var metadata struct{ Parameters map[string]json.RawMessage }
	request := map[string]string{"resourceType": t.Name, "name": spec.Recipe}
	if err := s.Action(ctx, env.ID, "getMetadata", env.APIVersion, request, &metadata); err != nil {
		return false, err
	}
	for declared := range metadata.Parameters {
		if strings.EqualFold(declared, name) {
			return true, nil
		}
	}
	return false, nil
}
