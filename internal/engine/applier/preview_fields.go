package applier

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// This file selects the fields of an object that a preview shows and compares.

// predictableFields returns an object without the values that a preview cannot predict.
func predictableFields(object map[string]any, a *extension.PreviewMetadata) map[string]any {
	object = OmitServerFields(object)
	if a != nil {
		object = OmitPaths(object, slices.Concat(a.ReadOnly, a.Unknown, a.Calculated, a.Unevaluated)...)
	}
	return object
}

// writableFields returns a control plane resource without its server-managed fields and defaults.
func writableFields(full map[string]any) map[string]any {
	out := map[string]any{}
	for _, name := range ControlPlaneFields {
		if v, ok := full[name]; ok && v != nil {
			out[name] = v
		}
	}

	if out["location"] == "global" { // the default
		delete(out, "location")
	}
	if tags, ok := out["tags"].(map[string]any); ok && len(tags) == 0 {
		delete(out, "tags")
	}

	props, ok := out["properties"].(map[string]any)
	if !ok {
		return out
	}

	writable := OmitPaths(props, "/provisioningState", "/status", "/recipe/recipeStatus")
	if recipe, ok := writable["recipe"].(map[string]any); ok {
		if recipe["name"] == "default" {
			delete(recipe, "name") // omitPaths has copied it.
		}
		if len(recipe) == 0 {
			delete(writable, "recipe")
		}
	}
	out["properties"] = writable
	return out
}

// OmitServerFields returns a Kubernetes object without the fields that the cluster manages. Resources of other
// extensions do not have these fields.
func OmitServerFields(object map[string]any) map[string]any {
	object = OmitPaths(object, "/status")
	if metadata, ok := object["metadata"].(map[string]any); ok {
		object["metadata"] = OmitPaths(metadata, "/uid", "/resourceVersion", "/generation", "/creationTimestamp", "/managedFields", "/selfLink")
	}
	return object
}

// OmitPaths returns a copy of an object without the values at the given JSON pointers. The objects along each
// path are copied too.
func OmitPaths(object map[string]any, pointers ...string) map[string]any {
	out := make(map[string]any, len(object))
	maps.Copy(out, object)
	for _, pointer := range pointers {
		name, rest, deeper := strings.Cut(strings.TrimPrefix(pointer, "/"), "/")
		name = core.UnescapePointer(name)
		if !deeper {
			delete(out, name)
		} else if inner, ok := out[name].(map[string]any); ok {
			out[name] = OmitPaths(inner, "/"+rest)
		}
	}
	return out
}

// deepMerge merges two values recursively. Values in override take precedence.
func deepMerge(base, override any) any {
	a, ok := base.(map[string]any)
	b, both := override.(map[string]any)
	if !ok || !both {
		return override
	}
	out := make(map[string]any, len(a))
	maps.Copy(out, a)
	for k, v := range b {
		out[k] = deepMerge(a[k], v)
	}
	return out
}

// ControlPlaneFields are the fields of a resource body that the control plane stores.
var ControlPlaneFields = []string{"location", "tags", "properties"}
