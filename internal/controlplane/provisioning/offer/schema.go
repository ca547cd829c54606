package offer

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/recipeschema"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/budget"
)

type schema = recipeschema.Schema

// Schema returns the JSON Schema of the Recipes for a query. Their parameters must fit each environment that offers their recipe.
func (s Source) Schema(ctx context.Context, q Query) (schema, error) {
	b := schemaBuilder{Source: s, cases: map[string]schema{}, offered: map[string][]string{}}
	types := slices.DeleteFunc(s.Types.Types(), func(name string) bool {
		return (q.Type != "" && !strings.EqualFold(name, q.Type)) || (!s.isOffered(name) && !auth.RecipeMayRequest(name))
	})
	var environments []core.Resource
	if err := s.visitEnvironments(ctx, q.Environment, func(r core.Resource) error {
		environments = append(environments, r)
		return budget.From(ctx).Charge(len(r.Properties))
	}); err != nil {
		return nil, err
	}
	for _, environment := range environments {
		if err := b.addEnvironment(ctx, environment, types); err != nil {
			return nil, err
		}
	}
	for _, name := range types {
		if err := b.addType(ctx, name); err != nil {
			return nil, err
		}
	}
	if len(b.offered) == 0 {
		return nil, core.Errorf(core.CodeNotFound, "nothing is offered, so no Recipe would match the schema: see radial catalog")
	}

	var all []schema
	if q.Type == "" {
		offered := slices.Sorted(maps.Keys(b.offered))
		all = append(all, schema{"if": hasValues(), "then": field("type", schema{"enum": types}), "else": field("type", schema{"enum": offered})})
	}
	for _, key := range slices.Sorted(maps.Keys(b.cases)) {
		all = append(all, b.cases[key])
	}
	return recipeschema.Document(all...)
}

// schemaBuilder collects the conditions on the spec of a Recipe.
type schemaBuilder struct {
	Source
	// cases is keyed by their JSON, because most environments have the same recipes.
	cases map[string]schema
	// offered has the names of the recipes of each type.
	offered map[string][]string
}

func field(name string, s schema) schema { return schema{"properties": schema{name: s}} }

func has(name string) schema { return schema{"required": []string{name}} }

func hasValues() schema { return schema{"anyOf": []schema{has("values"), has("valuesFrom")}} }

// add demands something of the specs of a type that meet the conditions.
func (b schemaBuilder) add(ctx context.Context, resourceType string, then schema, conditions ...schema) error {
	all := append([]schema{has("type"), field("type", schema{"const": resourceType})}, conditions...)
	c := schema{"if": schema{"allOf": all}, "then": then}
	key, err := json.Marshal(c)
	if err != nil || b.cases[string(key)] != nil {
		return err
	}
	b.cases[string(key)] = c
	return budget.From(ctx).Charge(budget.OfJSON(key))
}

// addType adds what does not depend on one recipe.
func (b schemaBuilder) addType(ctx context.Context, name string) error {
	if names := slices.Compact(slices.Sorted(slices.Values(b.offered[name]))); len(names) > 0 {
		then := field("recipe", schema{"enum": append(names, "")})
		if !slices.Contains(names, recipe.DefaultName) {
			maps.Copy(then, has("recipe"))
		}
		return b.add(ctx, name, then, schema{"not": hasValues()})
	}

	version, err := b.Types.Default(name)
	if err != nil || !version.Inert() { // A type without an API version cannot be requested.
		return nil
	}
	b.offered[name] = nil
	return b.add(ctx, name, specSchema(b.outline(&example{version: version}), recipe.Description{}, nil), schema{"not": hasValues()})
}

func (b schemaBuilder) addEnvironment(ctx context.Context, environment core.Resource, types []string) error {
	recipes, _, err := b.recipesOf(ctx, environment) // The catalog has the warning.
	if err != nil {
		return err
	}
	for _, resourceType := range types {
		for _, name := range recipes[resourceType] {
			if err := b.addRecipe(ctx, environment, resourceType, name); err != nil {
				return fmt.Errorf("cannot describe recipe %q for %s in environment %q: %w", name, resourceType, environment.ID.Name(), err)
			}
		}
	}
	return nil
}

func (b schemaBuilder) addRecipe(ctx context.Context, environment core.Resource, resourceType, name string) error {
	version, err := b.Types.Default(resourceType)
	if err != nil {
		return err
	}
	b.offered[resourceType] = append(b.offered[resourceType], name)

	chosen := field("recipe", schema{"enum": []string{name, ""}})
	if name != recipe.DefaultName {
		chosen = schema{"allOf": []schema{has("recipe"), field("recipe", schema{"const": name})}}
	}

	e := &example{version: version, environment: environment, recipe: name}
	d := b.describe(ctx, e)
	if d.Kind == "" { // One unreadable recipe must neither pass unchecked nor keep the others from being exported.
		unread := forbidden("its recipe could not be read when the schema was exported: see radial catalog " + resourceType)
		return b.add(ctx, resourceType, field("type", unread), chosen, schema{"not": hasValues()})
	}
	_, locks := b.constraints(ctx, e)
	return b.add(ctx, resourceType, specSchema(b.outline(e), d, locks), chosen, schema{"not": hasValues()})
}

// forbidden matches no value. The last two keywords are those of the YAML language server.
func forbidden(reason string) schema {
	return schema{"not": schema{}, "description": reason, "deprecationMessage": reason, "doNotSuggest": true}
}

// specSchema returns what the spec of a Recipe must match for a type and one of its recipes.
func specSchema(o outline.Outline, d recipe.Description, locks []string) schema {
	properties := schema{"connections": schema{"type": "object"}, "codeReference": schema{"type": "string"}}
	for name := range declarationsOf(d) {
		properties[name] = forbidden(recipe.LockedMessage)
	}
	for name, p := range o.Properties {
		if p.ReadOnly { // The server ignores it.
			properties[name] = schema{"doNotSuggest": true}
		}
	}

	var required []string
	for _, p := range parametersOf(o, d, locks) {
		properties[p.Name] = p.schema
		if p.Required {
			required = append(required, p.Name)
		}
	}

	// A chart may read values that it does not declare.
	spec := field("parameters", schema{"properties": properties, "additionalProperties": recipe.IsChart(d.Kind)})
	if len(required) > 0 {
		spec["if"] = has("parametersFrom")
		spec["else"] = schema{"allOf": []schema{has("parameters"), field("parameters", schema{"type": "object", "required": required})}}
	}
	return spec
}
