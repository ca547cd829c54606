package recipe

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/text/document"
)

// reservedProperties maps the properties that spec.parameters must not set to the spec fields that set them.
var reservedProperties = map[string]string{
	"application": "spec.application", "environment": "spec.environment", "recipe": "spec.recipe",
}

// desiredState returns the resource that a Recipe requests. An error means that the spec is invalid.
func desiredState(recipe *radapp.Recipe, cluster string, p pairing.Parents, t client.Type) (pairing.Desired, error) {
	properties := map[string]any{"environment": p.Environment.String()}
	if !p.Application.IsZero() { // A continued resource may have none.
		properties["application"] = p.Application.String()
	}
	params, err := parameters(recipe)
	if err != nil {
		return pairing.Desired{}, err
	}
	extra := map[string]any{}
	var undeclared []string
	for _, name := range slices.Sorted(maps.Keys(params)) {
		if field := reservedProperties[strings.ToLower(name)]; field != "" {
			return pairing.Desired{}, fmt.Errorf("spec.parameters.%s is not allowed; use %s", name, field)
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
		return pairing.Desired{}, fmt.Errorf("spec.parameters has %s, which resource type %s does not declare, "+
			"and the type runs no recipe that could accept it; declared properties: %s",
			strings.Join(undeclared, ", "), t.Name, strings.Join(slices.Sorted(maps.Keys(t.Declared)), ", "))
	}
	if t.Inert && recipe.Spec.Recipe != "" {
		return pairing.Desired{}, fmt.Errorf("spec.recipe is %q, but resource type %s is inert and runs no recipe; remove the field",
			recipe.Spec.Recipe, t.Name)
	}
	if chosen := selectionOf(recipe, extra); len(chosen) > 0 {
		properties["recipe"] = chosen
	}
	owner := ownerOf(recipe, cluster)
	id, continues := p.Group.Resource(recipe.Spec.Type, recipe.Name), recipe.Status.ContinuedResource != ""
	if continues {
		id = resourceID(recipe, cluster)
	}
	return pairing.Desired{
		ID:            id,
		TakesDetached: continues,
		APIVersion:    t.APIVersion,
		RetryOn:       p.ETag,
		Body: arm.Put{
			Resource:        arm.Resource{Location: "global", Tags: tagsOf(recipe), Properties: properties, Owner: &owner},
			ImplicitParents: true,
			Undelete:        isAppliedByFlux(recipe),
			Usage:           &arm.Usage{Release: recipe.Annotations[annotationHelmRelease], ThroughSecret: recipe.Spec.SecretName != ""},
		},
	}, nil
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

// tagsOf returns the tags with the policies of the Recipe's resource, or nil if there are none.
func tagsOf(recipe *radapp.Recipe) map[string]string {
	tags := map[string]string{}
	if allowed := recipe.Spec.AllowedNamespaces; len(allowed) > 0 {
		tags[core.TagAllowedNamespaces] = strings.Join(slices.Sorted(slices.Values(allowed)), ",")
	}
	if hasPolicyRetain(recipe) {
		tags[radapp.TagDeletionPolicy] = radapp.DeletionPolicyRetain
	}
	if isProtected(recipe) {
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

// hasPolicyRetain includes Forget.
func hasPolicyRetain(recipe *radapp.Recipe) bool {
	return radapp.EffectiveDeletionPolicy(recipe.Spec.DeletionPolicy, recipe.Annotations) != radapp.DeletionPolicyDelete
}

func hasPolicyForget(recipe *radapp.Recipe) bool {
	return recipe.Spec.DeletionPolicy == radapp.DeletionPolicyForget
}

// isProtected accepts any value of the annotation but "false", so that a misspelling cannot lose data.
func isProtected(recipe *radapp.Recipe) bool {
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

func ownerOf(recipe *radapp.Recipe, cluster string) arm.Owner {
	return arm.Owner{Cluster: cluster, Namespace: recipe.Namespace, Kind: Kind, Name: recipe.Name, UID: string(recipe.UID)}
}

func reference(recipe *radapp.Recipe, cluster string) pairing.Reference {
	return pairing.Reference{
		Cluster: cluster, Namespace: recipe.Namespace,
		Environment: recipe.Spec.Environment, Application: recipe.Spec.Application, Defaults: recipe.Status.Defaults,
	}
}

// providerID returns the id of the resource provider that changes when a type is registered.
func providerID(resourceType string) core.ID {
	ns, _, _ := strings.Cut(resourceType, "/")
	id, err := core.ParseID("/planes/radius/local/providers/System.Resources/resourceProviders/" + ns)
	if err != nil {
		return core.ID{}
	}
	return id
}

// withCommonProperties declares the properties that every type has, if the Recipe sets them. A value of another form, such as a number of
// connections, stays a parameter of the recipe. They count as composed, because earlier releases passed them to the recipe too.
func withCommonProperties(t client.Type, recipe *radapp.Recipe) client.Type {
	params, _ := parameters(recipe) // The desired state reports the error.
	connections, _ := params["connections"].(map[string]any)
	lacksSource := func(c any) bool { return core.StringAt(c, "source") == "" }
	common := map[string]bool{
		"connections":   len(connections) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(connections)), lacksSource),
		"codeReference": core.StringAt(params, "codeReference") != "",
	}

	for name, isSet := range common {
		if isSet && t.Declared != nil && !t.Declared[name] {
			t.Declared, t.Composed = maps.Clone(t.Declared), append(slices.Clip(t.Composed), name)
			t.Declared[name] = true
		}
	}
	return t
}
