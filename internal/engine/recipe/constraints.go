package recipe

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core/rule"
)

// Constraints are what an environment or the registration of a recipe demands of requests. They are no inputs of recipes.
type Constraints struct {
	Rules []arm.Rule `json:"rules"`
	// LockedParameters names the parameters that a resource may not set.
	LockedParameters []string `json:"lockedParameters"`
	// UnlockedParameters names those whose lock in the template the Owner has lifted. LockedParameters still applies to them.
	UnlockedParameters []string `json:"unlockedParameters"`
}

// environmentConstraints is the wire format of an environment's own constraints.
type environmentConstraints struct {
	Rules []arm.Rule `json:"rules"`
	// LockedParameters is keyed by the selectors of [rule.Selects].
	LockedParameters map[string][]string `json:"lockedParameters"`
}

// Constrains reports whether the environment or one of its recipes has a rule or a lock.
func (e Environment) Constrains() bool {
	for _, byName := range e.Recipes {
		for _, d := range byName {
			if len(d.Constraints.Rules)+len(d.Constraints.LockedParameters) > 0 {
				return true
			}
		}
	}
	return len(e.constraints.Rules)+len(e.constraints.LockedParameters) > 0
}

// ConstraintsFor returns what the environment itself demands of the resources of a type, which must be canonical.
func (e Environment) ConstraintsFor(resourceType string, canonical func(string) (string, bool)) (c Constraints) {
	selects := func(selector string) bool { return rule.Selects(selector, resourceType, canonical) }
	for _, r := range e.constraints.Rules {
		if len(r.ResourceTypes) == 0 || slices.ContainsFunc(r.ResourceTypes, selects) {
			c.Rules = append(c.Rules, r)
		}
	}
	for selector, names := range e.constraints.LockedParameters {
		if selects(selector) {
			c.LockedParameters = append(c.LockedParameters, names...)
		}
	}
	return c
}

// RecipeConstraints returns what the registration of a recipe demands. If a recipe is registered under several spellings of its
// type, any of them may run, so all count.
func (e Environment) RecipeConstraints(resourceType, name string, canonical func(string) (string, bool)) Constraints {
	var own, packed Constraints
	hasOwn := false
	for _, registered := range slices.Sorted(maps.Keys(e.Recipes)) {
		d, ok := e.Recipes[registered][name]
		if !ok || !strings.EqualFold(canonicalType(registered, canonical), resourceType) {
			continue
		}
		into := &packed
		if d.pack == nil {
			into, hasOwn = &own, true
		}
		into.Rules = append(into.Rules, d.Constraints.Rules...)
		into.LockedParameters = append(into.LockedParameters, d.Constraints.LockedParameters...)
	}
	if hasOwn {
		return own
	}
	return packed
}
