package recipe

import (
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// The parameters of a run come in layers: the registration's, the environment's and the resource's. A later layer replaces a parameter
// as a whole, except that the values of a chart are merged as Helm merges values files.

// Null is the top-level value of a chart that stands for null, which removes the chart's default. A real null cannot always say
// that, because a write takes it for the order to keep a sealed value, and a change of a recipe for the order to unset the parameter.
const Null = "[null]"

// IsChart reports whether a template kind is that of Helm charts.
func IsChart(kind string) bool { return strings.EqualFold(kind, KindHelm) }

// MergeParameters returns the parameters that result from two layers for a kind of recipe.
func MergeParameters(kind string, under, over map[string]any) map[string]any {
	if IsChart(kind) {
		return jsonvalue.MergeDeeply(under, over)
	}
	return replaceParameters(under, over)
}

// replaceParameters returns the last value of each parameter in the layers. Names are case-insensitive, as in templates.
func replaceParameters(layers ...map[string]any) map[string]any {
	if len(layers) == 0 {
		return nil
	}
	merged := map[string]any{}
	for _, layer := range layers {
		for name := range layer {
			maps.DeleteFunc(merged, func(old string, _ any) bool { return strings.EqualFold(old, name) })
		}
		maps.Copy(merged, layer)
	}
	return merged
}

// layers returns the layers of a run's parameters. The environment's and the resource's are meant for a registered recipe.
func (e *Engine) layers(env Environment, def Definition, r Request) []map[string]any {
	if _, manual := ForManual(r.Resource.ID.Type(), r.Properties); manual {
		return nil
	}
	return []map[string]any{def.Parameters, env.parametersFor(def, r.Resource.ID.Type(), e.o.Canonical), r.selection().Parameters}
}

// inherited returns the value of [Run].Inherited for the layers of a recipe.
func (r *Request) inherited(def Definition, layers []map[string]any) (all []map[string]any) {
	if !IsChart(def.Kind) || r.Legacy {
		return nil
	}
	for i, layer := range layers {
		rest, later := map[string]any{}, replaceParameters(layers[i+1:]...)
		for name, v := range layer {
			if containsFold(slices.Collect(maps.Keys(later)), name) {
				rest[name] = v
			}
		}
		for _, over := range layers[i+1:] {
			rest = uncovered(rest, over)
		}
		if len(rest) > 0 {
			all = append(all, rest)
		}
	}
	return all
}

// uncovered returns the parts of under that remain when over is merged into it. A placeholder remains below an object, because
// it may stand for one.
func uncovered(under, over map[string]any) map[string]any {
	rest := map[string]any{}
	for name, v := range under {
		above, covered := over[name]
		upper, merges := above.(map[string]any)
		lower, _ := v.(map[string]any)
		if text, _ := v.(string); !covered || merges && strings.HasPrefix(text, "{{") {
			rest[name] = v
		} else if inner := uncovered(lower, upper); merges && len(inner) > 0 {
			rest[name] = inner
		}
	}
	return rest
}
