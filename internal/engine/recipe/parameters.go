package recipe

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
)

// IsPack reports whether resourceType is the type of recipe packs.
func IsPack(resourceType string) bool {
	return strings.EqualFold(resourceType, "radius.core/recipepacks")
}

// ParameterSet is an object in a resource's properties that holds parameter values for one recipe.
type ParameterSet struct {
	// Path lists the property names that lead to the object.
	Path []string
	// Values is the object itself: changing it changes the properties.
	Values map[string]any

	// resourceType and name select the recipe in an environment, unless the
	// values are part of a registration, which names its template itself.
	resourceType, name string
	registration       map[string]any
	// outputs means that the values are no parameters, but the registration's mapping of secrets.
	outputs bool
}

// SealedField is set to true in the registration of a recipe when a pack's sealed parameters for it are opened. It is never stored.
const SealedField = "$hasSecrets"

// MarkSealed sets [SealedField] in the registration to which the values belong.
func (s ParameterSet) MarkSealed() {
	if s.registration != nil {
		s.registration[SealedField] = true
	}
}

// ParameterSets finds all values for recipe parameters in the properties of a
// resource: those for its own recipe, and those that environments and recipe
// packs hold for the recipes of others. The mapping of a chart's secrets counts
// as such a set, because its entries can be constants.
func ParameterSets(resourceType string, props map[string]any) []ParameterSet {
	var sets []ParameterSet
	find := func(pattern ...string) []ParameterSet { return matchSets(nil, props, pattern) }
	var registrations []ParameterSet
	switch strings.ToLower(resourceType) {
	case "applications.core/environments":
		registrations = find("recipes", "*", "*")
	case "radius.core/recipepacks":
		registrations = find("recipes", "*")
	}
	for _, r := range registrations {
		sets = append(sets, matchSets(r.Path, r.Values, []string{"parameters"})...)
		for _, set := range matchSets(r.Path, r.Values, []string{"outputs", "secrets"}) {
			sets = append(sets, ParameterSet{Path: set.Path, Values: set.Values, registration: r.Values, outputs: true})
		}
	}
	if core.IsEnvironment(resourceType) {
		for _, set := range find("recipeParameters", "*") {
			sets = append(sets, ParameterSet{Path: set.Path, Values: set.Values, resourceType: set.Path[1]})
		}
	}
	for _, set := range find("recipe", "parameters") {
		own := ParameterSet{Path: set.Path, Values: set.Values}
		if slices.Equal(set.Path, []string{"recipe", "parameters"}) { // Another spelling selects no recipe.
			own.resourceType, own.name = resourceType, readSelection(props).Name
		}
		sets = append(sets, own)
	}
	return sets
}

// matchSets returns the objects below parent whose path matches pattern, each
// with the object that holds it as its registration. Names match in any case,
// and "*" matches every name.
func matchSets(path []string, parent map[string]any, pattern []string) (sets []ParameterSet) {
	for name, v := range parent {
		object, _ := v.(map[string]any)
		if len(object) == 0 || pattern[0] != "*" && !strings.EqualFold(name, pattern[0]) {
			continue
		}
		at := append(slices.Clip(path), name)
		if len(pattern) == 1 {
			sets = append(sets, ParameterSet{Path: at, Values: object, registration: parent})
		} else {
			sets = append(sets, matchSets(at, object, pattern[1:])...)
		}
	}
	return sets
}

// definition returns the recipe of the registration to which the values belong, without its parameters.
func (s ParameterSet) definition() Definition {
	text := func(names ...string) string {
		for _, name := range names {
			if s, _ := s.registration[name].(string); s != "" {
				return s
			}
		}
		return ""
	}
	def := Definition{
		Kind: text("templateKind", "kind", "recipeKind"), Path: text("templatePath", "source", "recipeLocation"),
		Version: text("templateVersion"), PlainHTTP: s.registration["plainHttp"] == true,
	}
	raw, _ := json.Marshal(map[string]any{ // They were decoded from JSON.
		"secretParameters": s.registration["secretParameters"], "publicParameters": s.registration["publicParameters"],
	})
	_ = json.Unmarshal(raw, &def.Marks) // The schema has checked them.
	return def
}

// environment reads the environment of a request and its recipe packs, with
// their sealed parameters opened.
func (e *Engine) environment(ctx context.Context, r Request) (Environment, error) {
	if r.Load == nil {
		r.Load = e.o.Load
	}
	if r.OpenParameters == nil {
		return ReadEnvironment(ctx, r.Environment, r.Load)
	}
	opened, err := r.OpenParameters(ctx, r.Environment)
	if err != nil {
		return Environment{}, err
	}
	return ReadEnvironment(ctx, opened, func(ctx context.Context, id core.ID) (core.Resource, error) {
		pack, err := r.Load(ctx, id)
		if err != nil {
			return pack, err
		}
		return r.OpenParameters(ctx, pack)
	})
}
