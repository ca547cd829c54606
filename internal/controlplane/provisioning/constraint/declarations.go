package constraint

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/text/document"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// declarations holds the rules and the selectors of types in an environment or a recipe pack, by their paths.
type declarations struct {
	rules     map[string]arm.Rule
	selectors map[string]string
}

func readDeclarations(r core.Resource) (declarations, error) {
	d := declarations{map[string]arm.Rule{}, map[string]string{}}
	props, err := jsonvalue.Decode(r.Properties)
	if err != nil {
		return d, err
	}
	holders := map[string]any{"": props}
	recipes, _ := props["recipes"].(map[string]any)
	for resourceType, v := range recipes {
		if byName, _ := v.(map[string]any); recipe.IsPack(r.ID.Type()) {
			holders[schema.Path("recipes", resourceType)] = v
		} else {
			for name, registration := range byName {
				holders[schema.Path("recipes", resourceType, name)] = registration
			}
		}
	}
	for path, holder := range holders {
		fields, _ := holder.(map[string]any)
		raw, _ := jsonvalue.Encode(fields["rules"]) // It was decoded from JSON.
		var rules []arm.Rule
		if err := document.Unmarshal(raw, &rules); err != nil {
			return d, err
		}
		for i, one := range rules {
			at := fmt.Sprintf("%s[%d]", schema.JoinPath(path, "rules"), i)
			d.rules[at] = one
			for j, selector := range one.ResourceTypes {
				d.selectors[fmt.Sprintf("%s.resourceTypes[%d]", at, j)] = selector
			}
		}
	}
	locks, _ := props["lockedParameters"].(map[string]any)
	for selector := range locks {
		d.selectors[schema.Path("lockedParameters", selector)] = selector
	}
	return d, nil
}

// checkDeclaredRules refuses an environment or a recipe pack with a new rule that cannot run, or with a new selector that would
// silently apply to nothing. It does nothing for other resources.
func (c *Checker) checkDeclaredRules(ctx context.Context, stored, next core.Resource) error {
	if t := next.ID.Type(); !core.IsEnvironment(t) && !recipe.IsPack(t) || !mentions(next, `"rules"`, `"lockedParameters"`) {
		return nil
	}
	before, _ := readDeclarations(stored) // What cannot be read counts as new.
	after, err := readDeclarations(next)
	if err != nil {
		return err
	}
	for _, path := range slices.Sorted(maps.Keys(after.rules)) {
		if reflect.DeepEqual(before.rules[path], after.rules[path]) {
			continue
		}
		if err := c.evaluator.CheckRule(ctx, after.rules[path]); err != nil {
			return core.Errorf(core.CodeOf(err), "properties.%s: %w", path, err).WithTarget("properties." + path)
		}
	}
	known := map[string]bool{}
	for _, selector := range before.selectors {
		known[selector] = true
	}
	for _, path := range slices.Sorted(maps.Keys(after.selectors)) {
		if selector := after.selectors[path]; !known[selector] && !c.selectsSomeType(selector) {
			return core.Errorf(core.CodeInvalidContent, "properties.%s: %.200q selects no registered type: use a type from "+
				"radial resource-type list, NAMESPACE/* or *", path, selector).WithTarget("properties." + path)
		}
	}
	return nil
}

func (c *Checker) selectsSomeType(selector string) bool {
	if namespace, ok := strings.CutSuffix(selector, "/*"); ok {
		_, ok = c.provider.Types.Manifest(namespace)
		return ok
	}
	return selector == "*" || c.provider.Serves(selector)
}
