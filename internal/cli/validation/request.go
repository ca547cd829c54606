package validation

import (
	"cmp"
	"context"
	"maps"
	"path"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/recipespec"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/rule"
)

// secretPlaceholder takes the place of a value from a Secret, which is never read.
const secretPlaceholder = "ValueFromASecret0123456789"

// checkRequest has the server check the request that the controller would send for a Recipe.
func (c *checker) checkRequest(ctx context.Context, o Object, recipe *radapp.Recipe) error {
	api := c.Server.names.API
	t, err := api.Type(ctx, recipe.Spec.Type)
	if core.IsCode(err, core.CodeInvalidResourceType) || core.IsCode(err, core.CodeInvalidAPIVersion) {
		c.fail(o, "spec.type", err.Error())
		return nil
	} else if err != nil {
		return err
	}
	c.defaults[strings.ToLower(recipe.Spec.Type)] = t.Defaults
	places, err := c.placesOf(ctx, o, "spec.environment", recipe.Spec.Environment)
	if err != nil {
		return err
	}

	secrets, complete := secretsOf(recipe.Spec, t)
	for _, at := range places {
		body, err := requestOf(recipe, c.withCommonProperties(ctx, recipe, t, at), at, secrets)
		if err != nil {
			c.fail(o, "spec", err.Error())
			continue
		}
		if warning := recipespec.ValuesWarning(recipe.Spec, body, t); warning != "" && complete {
			c.warn(o, "spec.values", warning)
		}

		mistakes, err := api.ValidateRequest(ctx, at.environment.ID, body)
		if err != nil {
			return err
		}
		for _, m := range mistakes {
			field, message := locate(m, recipe.Spec)
			mayBeInSecret := m.Code == rule.ReasonRequired || m.Code == string(core.CodeRecipeDeployment)
			if secrets[m.Target] != nil || (!complete && mayBeInSecret) {
				c.warn(o, field, "the check is incomplete, because it reads no Secret: "+message)
			} else {
				c.fail(o, field, message)
			}
		}
	}
	return nil
}

func (c *checker) withCommonProperties(ctx context.Context, recipe *radapp.Recipe, t client.Type, at place) client.Type {
	env := recipespec.Environment{ID: at.environment.ParsedID, APIVersion: at.environment.APIVersion}
	t.Declared = maps.Clone(t.Declared)
	for _, name := range recipespec.CommonProperties(recipe, t) {
		// The validation reports a recipe that cannot be read.
		isParameter, _ := recipespec.TakesParameter(ctx, c.Server.names.API, env, recipe.Spec, t, name)
		t.Declared[name] = !isParameter
	}
	return t
}

// secretsOf returns a placeholder for each value that a Recipe takes from Secrets. complete is false if it takes all keys of one, which
// is then assumed to have the secrets that the type requires.
func secretsOf(spec radapp.RecipeSpec, t client.Type) (secrets map[string]any, complete bool) {
	sources := spec.ParametersFrom
	if spec.ValuesFrom != nil {
		sources = []radapp.ValuesSource{*spec.ValuesFrom}
	}

	secrets, complete = map[string]any{}, true
	for _, from := range sources {
		complete = complete && len(from.Keys) > 0
		for name := range from.Keys {
			secrets[name] = secretPlaceholder
		}
	}
	for _, name := range t.Required {
		if !complete && t.Sensitive[name] {
			secrets[name] = secretPlaceholder
		}
	}
	return secrets, complete
}

func requestOf(recipe *radapp.Recipe, t client.Type, at place, secrets map[string]any) (body arm.Put, err error) {
	if body.Properties, err = recipespec.Properties(recipe, t); err != nil {
		return body, err
	}

	namespace := cmp.Or(at.namespace, resolve.NamespaceOf(*at.environment.Resource), setup.DefaultName)
	application := path.Base(cmp.Or(recipe.Spec.Application, namespace))
	group := core.GroupID(core.ImplicitGroup("", at.environment.Name, application))
	body.ID, body.Tags = group.Resource(t.Name, recipe.Name).String(), recipespec.Tags(recipe)
	body.Owner = &arm.Owner{Namespace: namespace, Kind: recipe.Kind, Name: recipe.Name}
	body.Properties["application"] = group.Resource(at.environment.ParsedID.Provider+"/applications", application).String()

	if err := recipespec.AddValues(&body, recipe, t); err != nil {
		return body, err
	}
	if body.Existing != nil {
		return recipespec.WithSecretValues(body, t, secrets)
	}
	return recipespec.WithSecretParameters(body, t, secrets)
}

// locate returns the field of a Recipe for a mistake in its resource, and the message without a repetition of that field.
func locate(m arm.Error, spec radapp.RecipeSpec) (field, message string) {
	switch core.Code(m.Code) {
	case core.CodeInvalidResourceType:
		return "spec.type", m.Message
	case core.CodeRecipeNotFound, core.CodeRecipeDownload:
		return "spec.recipe", m.Message
	}

	message = strings.TrimPrefix(m.Message, m.Target+": ")
	switch parameter, isParameter := strings.CutPrefix(m.Target, "recipe.parameters"); {
	case m.Target == "":
		return "spec", message
	case m.Target == "existing":
		return "spec.values", message
	case isParameter:
		return "spec.parameters" + parameter, message
	case recipespec.HasValues(spec) && spec.Parameters == nil:
		return "spec.values." + m.Target, message
	}
	return "spec.parameters." + m.Target, message
}
