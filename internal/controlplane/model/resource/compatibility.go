package resource

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// CheckCompatible returns an error if a resource stored under the current definition of a type version is incompatible
// with the next definition. Defaults are applied first, because the next write fills them in. The sensitivity
// of a stored value must not change: the value would remain in plaintext, or remain sealed with nothing to open
// it.
//
// The error contains schema paths but never values.
func (p *Provider) CheckCompatible(r core.Resource, current, next *manifest.TypeVersion) error {
	props, err := p.Plaintext(r, current)
	if err != nil {
		return err
	}
	return checkProperties(props, current, next)
}

// CheckSwitch returns an error that says how the resource of a Recipe would fail or change if its controller wrote it in another
// version. The error contains the schemas' defaults, but no stored value.
func (p *Provider) CheckSwitch(r core.Resource, current, next *manifest.TypeVersion) error {
	props, err := p.Plaintext(r, current)
	if err != nil {
		return err
	}

	var changes []string
	if current.Inert() != next.Inert() {
		changes = append(changes, "only one of the two versions runs a recipe")
	}
	for _, change := range current.Schema.DropChangedDefaults(current.FormerDefaults, next.Schema, props) {
		changes = append(changes, change.String()+", unless the Recipe sets it")
	}
	if moved := movedParameters(props, current.Schema, next.Schema); len(moved) > 0 {
		changes = append(changes, moved...) // The stored properties are not what the controller would send.
	} else if err := checkProperties(props, current, next); err != nil {
		changes = append(changes, core.AsError(err).Message)
	}
	if len(changes) == 0 {
		return nil
	}
	return core.Errorf(core.CodeInvalidContent, "%s", strings.Join(changes, "; "))
}

// movedParameters describes the parameters of a Recipe that only one of two schemas declares. The controller sends a declared one as a
// property, and any other to the recipe.
func movedParameters(props map[string]any, current, next *schema.Schema) (moved []string) {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		if current.Declares(name) && !next.Declares(name) {
			moved = append(moved, "it sets "+name+", which the new default version does not declare")
		}
	}
	parameters := jsonvalue.Object(jsonvalue.Object(props[PropRecipe])["parameters"])
	for _, name := range slices.Sorted(maps.Keys(parameters)) {
		if next.Declares(name) && !current.Declares(name) {
			moved = append(moved, "its recipe's parameter "+name+" becomes a property")
		}
	}
	return moved
}

// checkProperties is [Provider.CheckCompatible] for opened properties, which it modifies.
func checkProperties(props map[string]any, current, next *manifest.TypeVersion) error {
	before, err := sensitivePaths(props, current)
	if err != nil {
		return err
	}
	after, err := sensitivePaths(props, next)
	if err != nil {
		return err
	}
	if changed := symmetricDifference(before, after); len(changed) > 0 {
		return core.Errorf(core.CodeInvalidContent, "Schema validation failed: cannot change whether properties.%s is sensitive "+
			"while a value is stored", strings.Join(changed, ", properties."))
	}
	if next.Schema == nil {
		return nil
	}
	next.Schema.ApplyDefaults(props)
	return next.Schema.Validate(props)
}

// sensitivePaths returns the schema paths at which props has a sensitive value.
func sensitivePaths(props map[string]any, tv *manifest.TypeVersion) (map[string]bool, error) {
	paths := map[string]bool{}
	if tv == nil || tv.Schema == nil {
		return paths, nil
	}
	err := tv.Schema.WalkSensitive(props, func(path string, v any) (any, error) {
		if v != nil {
			paths[path] = true
		}
		return v, nil
	})
	return paths, err
}

// symmetricDifference returns the sorted keys that are in exactly one of the two sets.
func symmetricDifference(a, b map[string]bool) []string {
	var out []string
	for k := range a {
		if !b[k] {
			out = append(out, k)
		}
	}
	for k := range b {
		if !a[k] {
			out = append(out, k)
		}
	}
	slices.Sort(out)
	return out
}
