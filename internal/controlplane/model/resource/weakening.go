package resource

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// LostProtection names a protection against deletion that a write takes from a resource or from a recipe that it registers, or
// returns "". One that cannot be read counts as lost.
func (p *Provider) LostProtection(ctx context.Context, stored, next core.Resource) string {
	loses := func(tag, value string) bool {
		return strings.EqualFold(stored.Tags[tag], value) && !strings.EqualFold(next.Tags[tag], value)
	}

	switch {
	case loses(radapp.TagDeletionPolicy, radapp.DeletionPolicyRetain):
		return "deletion policy"
	case isProtected(stored) && loses(radapp.AnnotationProtect, "true"):
		return "protection (" + radapp.AnnotationProtect + ")"
	case recipe.IsPack(stored.ID.Type()):
		return lostInPack(stored, next)
	case core.IsEnvironment(stored.ID.Type()):
		return p.lostInEnvironment(ctx, stored, next)
	case p.leavesRetainingRecipe(ctx, stored, next):
		return "deletion policy"
	}
	return ""
}

func lostInPack(stored, next core.Resource) string {
	before, _ := jsonvalue.Decode(stored.Properties) // Both were validated.
	after, _ := jsonvalue.Decode(next.Properties)
	retains := func(pack map[string]any, resourceType string) bool {
		return core.StringAt(pack, "recipes", resourceType, "deletionPolicy") == radapp.DeletionPolicyRetain
	}

	recipes, _ := before["recipes"].(map[string]any)
	for _, resourceType := range slices.Sorted(maps.Keys(recipes)) {
		if retains(before, resourceType) && !retains(after, resourceType) {
			return "deletion policy of the recipe for " + resourceType
		}
	}
	return ""
}

// lostInEnvironment compares the recipes that are in effect, so it also covers another pack, and another version of a held one.
func (p *Provider) lostInEnvironment(ctx context.Context, stored, next core.Resource) string {
	before, err := p.policiesIn(ctx, stored)
	if err != nil {
		return "deletion policy of the recipes"
	}
	after, _ := p.policiesIn(ctx, next)

	for _, resourceType := range slices.Sorted(maps.Keys(before.Recipes)) {
		for _, name := range slices.Sorted(maps.Keys(before.Recipes[resourceType])) {
			if p.recipeRetains(before, resourceType, name) && !p.recipeRetains(after, resourceType, name) {
				return fmt.Sprintf("deletion policy of recipe %q for %s", name, resourceType)
			}
		}
	}
	return ""
}

// leavesRetainingRecipe reports whether a write selects a recipe without the policy Retain in the place of one with it.
func (p *Provider) leavesRetainingRecipe(ctx context.Context, stored, next core.Resource) bool {
	before, after := recipeNameOf(stored), recipeNameOf(next)
	if before == after || stored.Environment.IsZero() {
		return false
	}

	env, err := p.readPolicies(ctx, stored.Environment)
	return err != nil || (p.recipeRetains(env, stored.ID.Type(), before) && !p.recipeRetains(env, stored.ID.Type(), after))
}

func recipeNameOf(r core.Resource) string {
	props, _ := jsonvalue.Decode(r.Properties) // They were validated.
	return cmp.Or(core.StringAt(props[PropRecipe], "name"), recipe.DefaultName)
}

func (p *Provider) recipeRetains(env recipe.Environment, resourceType, name string) bool {
	registered, err := env.Lookup(resourceType, name, p.Types.Canonical)
	return err == nil && registered.DeletionPolicy == radapp.DeletionPolicyRetain
}
