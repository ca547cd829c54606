package bundled

import (
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/recipes"
)

// Environment returns the properties of an environment that offers the bundled recipes to every namespace.
func Environment() map[string]any {
	registered := map[string]any{}
	for _, r := range recipes.Local() {
		registered[r.Type] = map[string]any{r.Name: registration(r)}
	}

	return map[string]any{
		"compute":           map[string]any{"kind": "kubernetes", "namespace": "default"},
		"allowedNamespaces": []any{"*"},
		"recipes":           registered,
	}
}

func registration(r recipes.Recipe) map[string]any {
	entry := map[string]any{"templateKind": "template", "templatePath": recipes.BuiltinPrefix + r.Dir}
	if r.ConnectionSecrets {
		entry[recipe.FieldConnectionSecrets] = true
	}

	var locked []any
	for _, name := range r.LockedParameters() {
		locked = append(locked, name)
	}
	if locked != nil {
		entry["lockedParameters"] = locked
	}
	return entry
}
