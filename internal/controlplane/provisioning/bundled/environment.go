package bundled

import (
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/recipes"
)

// Environment returns the properties of an environment that offers the bundled recipes to every namespace. If volumes is false, its
// databases claim none by default.
func Environment(volumes bool) map[string]any {
	registered := map[string]any{}
	for _, r := range recipes.Local() {
		registered[r.Type] = map[string]any{r.Name: registration(r, volumes)}
	}

	return map[string]any{
		"compute":           map[string]any{"kind": "kubernetes", "namespace": "default"},
		"allowedNamespaces": []any{"*"},
		"recipes":           registered,
	}
}

func registration(r recipes.Recipe, volumes bool) map[string]any {
	entry := map[string]any{"templateKind": "template", "templatePath": Paths()[r.Dir]}
	if r.ConnectionSecrets {
		entry[recipe.FieldConnectionSecrets] = true
	}

	values := map[string]any{}
	maps.Copy(values, r.Parameters())
	if r.Storage && !volumes {
		values["storage"] = ""
	}
	if len(values) > 0 {
		var public []any // radial doctor must see storage to warn of it.
		for _, name := range slices.Sorted(maps.Keys(values)) {
			public = append(public, name)
		}
		entry["parameters"], entry["publicParameters"] = values, public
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
