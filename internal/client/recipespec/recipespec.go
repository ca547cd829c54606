// Package recipespec turns the spec of a Recipe into a request to the control plane, and the answer into the keys of a Secret. The
// controller and radial validate share it, so that both read a spec alike. Its errors mean that the spec is invalid.
package recipespec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// reservedProperties maps the properties that spec.parameters must not set to the spec fields that set them.
var reservedProperties = map[string]string{
	"application": "spec.application", "environment": "spec.environment", "recipe": "spec.recipe",
}

// Properties returns the properties of a Recipe's resource, without its environment and its application.
func Properties(recipe *radapp.Recipe, t client.Type) (map[string]any, error) {
	params, err := parameters(recipe)
	if err != nil {
		return nil, err
	}

	properties, extra := map[string]any{}, map[string]any{}
	var undeclared []string
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if field := reservedProperties[strings.ToLower(name)]; field != "" {
			return nil, fmt.Errorf("spec.parameters.%s is not allowed; use %s", name, field)
		}
		switch {
		case t.Declared[name], t.Inert && t.Declared == nil:
			properties[name] = params[name]
		case t.Inert:
			undeclared = append(undeclared, name)
		default:
			extra[name] = params[name]
		}
	}
	if len(undeclared) > 0 {
		return nil, fmt.Errorf("spec.parameters has %s, which resource type %s does not declare, "+
			"and the type runs no recipe that could accept it; declared properties: %s",
			strings.Join(undeclared, ", "), t.Name, strings.Join(slices.Sorted(maps.Keys(t.Declared)), ", "))
	}
	if t.Inert && recipe.Spec.Recipe != "" {
		return nil, fmt.Errorf("spec.recipe is %q, but resource type %s is inert and runs no recipe; remove the field",
			recipe.Spec.Recipe, t.Name)
	}
	if chosen := selectionOf(recipe, extra); len(chosen) > 0 {
		properties["recipe"] = chosen
	}
	return properties, nil
}

// selectionOf returns the property recipe. extra has the parameters that are no properties.
func selectionOf(recipe *radapp.Recipe, extra map[string]any) map[string]any {
	chosen := map[string]any{}
	if recipe.Spec.Recipe != "" {
		chosen["name"] = recipe.Spec.Recipe
	}
	if len(extra) > 0 {
		chosen["parameters"] = extra
	}
	return chosen
}

// Tags returns the tags with the policies of the Recipe's resource, or nil if there are none.
func Tags(recipe *radapp.Recipe) map[string]string {
	tags := map[string]string{}
	if allowed := recipe.Spec.AllowedNamespaces; len(allowed) > 0 {
		tags[core.TagAllowedNamespaces] = strings.Join(slices.Sorted(slices.Values(allowed)), ",")
	}
	if HasPolicyRetain(recipe) {
		tags[radapp.TagDeletionPolicy] = radapp.DeletionPolicyRetain
	}
	if IsProtected(recipe) {
		tags[radapp.AnnotationProtect] = "true"
	}
	if token := recipe.Spec.AllowDataLoss; token != "" {
		tags[radapp.TagAllowDataLoss] = token
	}
	for _, key := range []string{radapp.AnnotationDrift, radapp.AnnotationDriftIgnore, radapp.AnnotationForceConflicts} {
		if value, ok := recipe.Annotations[key]; ok {
			tags[key] = value
		}
	}
	if len(tags) == 0 {
		return nil
	}
	return tags
}

// HasPolicyRetain includes Forget.
func HasPolicyRetain(recipe *radapp.Recipe) bool {
	return radapp.EffectiveDeletionPolicy(recipe.Spec.DeletionPolicy, recipe.Annotations) != radapp.DeletionPolicyDelete
}

// IsProtected accepts any value of the annotation but "false", so that a misspelling cannot lose data.
func IsProtected(recipe *radapp.Recipe) bool {
	value, ok := recipe.Annotations[radapp.AnnotationProtect]
	return ok && !strings.EqualFold(value, "false")
}

func parameters(recipe *radapp.Recipe) (map[string]any, error) {
	if recipe.Spec.Parameters == nil || len(recipe.Spec.Parameters.Raw) == 0 {
		return nil, nil
	}
	var params map[string]any
	if err := document.Unmarshal(recipe.Spec.Parameters.Raw, &params); err != nil {
		return nil, fmt.Errorf("spec.parameters is not a JSON object")
	}
	return params, nil
}
