package recipespec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// WithSecretParameters returns a request with values that the server will seal. The dots in their names select fields.
func WithSecretParameters(body arm.Put, t client.Type, values map[string]any) (arm.Put, error) {
	body.Properties = jsonvalue.Clone(body.Properties)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		path := strings.Split(name, ".")
		switch first := path[0]; {
		case slices.Contains(path, ""), reservedProperties[strings.ToLower(first)] != "":
			return body, fmt.Errorf("spec.parametersFrom cannot set %q; choose the parameters with its field keys", name)
		case t.Sensitive[first]:
		case t.Declared[first], t.Inert:
			return body, fmt.Errorf("resource type %s does not treat %s as a secret; set it in spec.parameters, "+
				"and choose the others with the field keys of spec.parametersFrom", t.Name, first)
		default:
			path = append([]string{"recipe", "parameters"}, path...)
			body.SecretParameters = append(body.SecretParameters, name)
		}
		setField(body.Properties, path, values[name])
	}
	return body, nil
}

func setField(object map[string]any, path []string, value any) {
	for _, name := range path[:len(path)-1] {
		child, ok := object[name].(map[string]any)
		if !ok {
			child = map[string]any{}
			object[name] = child
		}
		object = child
	}
	object[path[len(path)-1]] = value
}

// ReadsSecret reports whether a Recipe takes values or parameters from a Secret.
func ReadsSecret(spec radapp.RecipeSpec, name string) bool {
	named := func(from radapp.ValuesSource) bool { return from.SecretName == name }
	return (spec.ValuesFrom != nil && named(*spec.ValuesFrom)) || slices.ContainsFunc(spec.ParametersFrom, named)
}
