package offer

import (
	"context"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// constraints returns the rules and the locked parameters that apply to an example.
func (s Source) constraints(ctx context.Context, e *example) (rules []arm.RuleSummary, locked []string) {
	if !e.version.RulesInactive {
		rules = s.outline(e).Rules()
	}
	env, _ := recipe.ReadEnvironment(ctx, e.environment, s.readPack) // The catalog has a warning for a pack that it cannot read.
	add := func(source string, c recipe.Constraints) {
		for _, r := range c.Rules {
			rules = append(rules, arm.RuleSummary{Source: source, Rule: r.Rule, Message: r.Message})
		}
		if e.recipe != "" {
			locked = append(locked, c.LockedParameters...)
		}
	}
	add("environment", env.ConstraintsFor(e.version.Type, s.Types.Canonical))
	add("recipe", env.RecipeConstraints(e.version.Type, e.recipe, s.Types.Canonical))
	slices.Sort(locked)
	return rules, slices.Compact(locked)
}

// readPack reads a recipe pack, which is empty for a caller who may not read it.
func (s Source) readPack(ctx context.Context, id core.ID) (core.Resource, error) {
	if !s.MayRead(id) {
		return recipe.NoPacks(ctx, id)
	}
	pack, _, err := s.Store.Get(ctx, id)
	return pack, err
}
