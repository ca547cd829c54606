package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/recipespec"
)

// addSecretParameters adds the values of spec.parametersFrom to the request. Nothing is requested unless all of them are there.
func (p *pass) addSecretParameters(ctx context.Context, t client.Type) error {
	if len(p.recipe.Spec.ParametersFrom) == 0 {
		return nil
	}

	version, err := p.readSources(ctx)
	if err != nil {
		return err
	}

	full, err := recipespec.WithSecretParameters(p.desired.Body, t, p.sourceValues)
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
