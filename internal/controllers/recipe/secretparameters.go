package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// addSecretParameters adds the values of spec.parametersFrom to the request. Nothing is requested unless all of them are there.
func (p *pass) addSecretParameters(ctx context.Context, t client.Type) error {
	if len(p.recipe.Spec.ParametersFrom) == 0 {
		return nil
	}
	if p.desired.Body.Existing != nil {
		return &stalledError{radapp.ReasonInvalidSpec, "a Recipe with spec.values or spec.valuesFrom runs no recipe; remove spec.parametersFrom"}
	}

	version, err := p.readSources(ctx)
	if err != nil {
		return err
	}

	full, err := withSecretParameters(p.desired.Body, t, p.sourceValues)
	if err != nil {
		return &stalledError{radapp.ReasonInvalidSpec, err.Error()}
	}
	p.desired.WithSecrets, p.desired.SecretsVersion = &full, version
	return nil
}

// refuseEmpty returns an error for an empty value. Recipes take that for none, and would keep or generate a password that the Secret lacks.
func refuseEmpty(from radapp.ValuesSource, values map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] == "" {
			return &waitingError{reason: radapp.ReasonValuesUnavailable, failed: true, message: fmt.Sprintf(
				"Secret %s has no value in key %q; provide one, or choose only the others with the field keys of spec.parametersFrom",
				from.SecretName, cmp.Or(from.Keys[name], name))}
		}
	}
	return nil
}

// withSecretParameters returns a request with values that the server will seal. The dots in their names select fields.
func withSecretParameters(body arm.Put, t client.Type, values map[string]any) (arm.Put, error) {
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

// readsSecret reports whether a Recipe takes values or parameters from a Secret.
func readsSecret(spec radapp.RecipeSpec, name string) bool {
	named := func(from radapp.ValuesSource) bool { return from.SecretName == name }
	return (spec.ValuesFrom != nil && named(*spec.ValuesFrom)) || slices.ContainsFunc(spec.ParametersFrom, named)
}
