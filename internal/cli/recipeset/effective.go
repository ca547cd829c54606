package recipeset

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// InEffect returns the recipes that run in an environment, sorted by type and name: its own, and those of its packs with
// its recipeParameters. unread has an error for each pack that is missing or that the user may not read.
func InEffect(ctx context.Context, res *resolve.Resolver, env resolve.Resource) (all []Registered, unread []error, err error) {
	own := Registrations(env.Resource)
	for i := range own {
		own[i].In = env
	}
	all = slices.Clone(own)
	overrides, _ := env.Properties["recipeParameters"].(map[string]any)
	for _, id := range PackIDs(env.Resource) {
		pack, err := ReadPack(ctx, res, id)
		if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
			unread = append(unread, fmt.Errorf("cannot read recipe pack %q of environment %q: %w", id.Name(), env.Name, err))
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		for _, r := range PackRecipes(pack) {
			for resourceType, v := range overrides {
				if values, _ := v.(map[string]any); sameType(resourceType, r.ResourceType) {
					r.Parameters = recipe.MergeParameters(r.Kind, r.Parameters, values)
				}
			}
			if !slices.ContainsFunc(own, func(o Registered) bool { return o.Name == r.Name && sameType(o.ResourceType, r.ResourceType) }) {
				all = append(all, r)
			}
		}
	}
	slices.SortStableFunc(all, byTypeAndName)
	return all, unread, nil
}

// sameType reports whether two names mean one type. The server lists no aliases, so only those in Applications.Link are known.
func sameType(a, b string) bool {
	a, b = strings.ToLower(a), strings.ToLower(b)
	isAlias := func(alias, of string) bool {
		name, ok := strings.CutPrefix(alias, "applications.link/")
		return ok && strings.HasPrefix(of, "applications.") && strings.HasSuffix(of, "/"+name)
	}
	return a == b || isAlias(a, b) || isAlias(b, a)
}

// UsesChart reports whether an environment is known to provision a type with a Helm chart. name may be empty for the default recipe.
func UsesChart(ctx context.Context, res *resolve.Resolver, env resolve.Resource, resourceType, name string) bool {
	all, _, _ := InEffect(ctx, res, env) // A user who may not read a pack may still use it.
	return slices.ContainsFunc(all, func(r Registered) bool {
		return r.Name == cmp.Or(name, recipe.DefaultName) && sameType(r.ResourceType, resourceType) && recipe.IsChart(r.Kind)
	})
}
