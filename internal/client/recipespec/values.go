package recipespec

import (
	"errors"
	"fmt"
	"maps"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core/connection"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/text/document"
)

// HasValues reports whether a Recipe represents something that already exists, and so runs no recipe.
func HasValues(spec radapp.RecipeSpec) bool { return spec.Values != nil || spec.ValuesFrom != nil }

// OnlyHasValues reports whether a resource represents something that already exists, and has no object that a recipe has created.
func OnlyHasValues(r *arm.Resource) bool {
	status, _ := r.Properties["status"].(map[string]any)
	outputs, _ := status["outputResources"].([]any)
	replaced, _ := status["replacedOutputs"].([]any)
	return r.Properties["resourceProvisioning"] == "manual" && len(outputs)+len(replaced) == 0
}

// AddValues makes a request represent something that already exists, if the Recipe has values.
func AddValues(body *arm.Put, recipe *radapp.Recipe, t client.Type) error {
	spec := recipe.Spec
	switch {
	case !HasValues(spec):
		return nil
	case body.Properties["recipe"] != nil:
		return errors.New("a Recipe with spec.values or spec.valuesFrom runs no recipe; " +
			"remove spec.recipe, and the parameters that resource type " + t.Name + " does not declare")
	case len(spec.ParametersFrom) > 0:
		return errors.New("a Recipe with spec.values or spec.valuesFrom runs no recipe; remove spec.parametersFrom")
	}

	var values map[string]any
	if spec.Values != nil && document.Unmarshal(spec.Values.Raw, &values) != nil {
		return errors.New("spec.values is not a JSON object")
	}
	body.Properties["resourceProvisioning"], body.Existing = "manual", &arm.Existing{Values: values}
	addServers(body.Properties, recipe)
	for _, name := range t.Required {
		if body.Properties[name] == nil && values[name] != nil {
			body.Properties[name] = values[name]
		}
	}
	return nil
}

// addServers connects the resource to the workloads that the Recipe's radapp.io/uses- annotations name. The graph resolves
// such a URL by the container's name. Connections in spec.parameters take precedence.
func addServers(properties map[string]any, recipe *radapp.Recipe) {
	connections := map[string]any{}
	for _, c := range workload.ParseIntent(recipe.Annotations).Uses {
		if url := c.WorkloadURL(); url != "" {
			connections[c.Name] = map[string]any{"source": url}
		}
	}
	declared, isMap := properties["connections"].(map[string]any)
	if len(connections) > 0 && (isMap || properties["connections"] == nil) {
		maps.Copy(connections, declared)
		properties["connections"] = connections
	}
}

// WithSecretValues returns the request of [AddValues] with the values of spec.valuesFrom.
func WithSecretValues(body arm.Put, t client.Type, secrets map[string]any) (arm.Put, error) {
	body.Properties, body.Existing = maps.Clone(body.Properties), &arm.Existing{Values: body.Existing.Values, Secrets: secrets}
	for _, name := range t.Required {
		if body.Properties[name] != nil || secrets[name] == nil {
			continue
		}
		if !t.Sensitive[name] {
			return body, fmt.Errorf("resource type %s requires %s and does not treat it as a secret; add it to spec.values", t.Name, name)
		}
		body.Properties[name] = secrets[name]
	}
	return body, nil
}

// ValuesWarning says in which variables an existing database differs from a provisioned one, or returns "".
func ValuesWarning(spec radapp.RecipeSpec, body arm.Put, t client.Type) string {
	if body.Existing == nil || !strings.HasPrefix(strings.ToLower(t.Name), "radius.data/") {
		return ""
	}
	given := map[string]bool{}
	for name := range connection.Values(body.Properties, body.Existing.Values, body.Existing.Secrets) {
		given[strings.ToLower(name)] = true
	}
	if !given["host"] { // Its clients do not put an address together from its parts.
		return ""
	}

	var warnings []string
	if t.Declared["database"] && !given["database"] {
		warnings = append(warnings, "The values name no database, so workloads get the type's default: add database to spec.values.")
	}
	if !given["url"] && !given["connectionstring"] && spec.SecretKeys == nil {
		warnings = append(warnings, "The values have no url, and Radial composes none for an existing server: "+
			"if a workload reads CONNECTION_<NAME>_URL, add url to spec.valuesFrom.")
	}
	return strings.Join(warnings, " ")
}
