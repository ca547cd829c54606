package recipe

import (
	"context"
	"maps"
	"slices"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
)

// Settings is the part of an environment, its recipe packs and an application that affects one resource.
type Settings struct {
	// Location is the cluster and namespace of the resource's outputs.
	Location string
	// Values changes whenever the settings do. It contains secrets. Hashes of its JSON encoding are stored, so a
	// change of its layout would run every recipe again.
	Values []any
	// Merged names the top-level values of a chart to which several layers contribute.
	Merged []string
}

// Location returns the cluster and namespace of a scope, as in [Settings].
func Location(s extension.Scope) string { return s.Cluster + "/" + s.Namespace }

// Settings returns the settings that a run would use, without fetching the template. It fails if no recipe would run.
func (e *Engine) Settings(ctx context.Context, r Request) (Settings, error) {
	env, err := e.environment(ctx, r)
	if err != nil {
		return Settings{}, err
	}
	if env.Simulated {
		return Settings{}, core.Errorf(core.CodeRecipeNotFound, "environment %q is simulated and runs no recipes", env.Name)
	}
	def, err := e.definition(env, r)
	if err != nil {
		return Settings{}, err
	}
	scope, err := e.scope(env, r)
	if err != nil {
		return Settings{}, err
	}
	location := Location(scope)
	if e.builtIn(r.Resource.ID.Type()) != nil {
		return Settings{Location: location, Values: []any{location, extensionsOf(&r.Environment), extensionsOf(r.Application)}}, nil
	}
	layers := e.layers(env, def, r)
	values := []any{def.Kind, def.Path, def.Version, def.PlainHTTP, def.Outputs, replaceParameters(layers...), env.Namespace}
	def.Settings = e.issuer.ForReading(env.resource, e.location(env)).Settings()
	driverSettings, err := def.driverSettings(ctx)
	if driverSettings != nil {
		values = append(values, driverSettings)
	}
	inherited, merged := r.inherited(def, layers), map[string]any{}
	for _, layer := range inherited {
		maps.Copy(merged, layer)
	}
	return Settings{location, append(values, r.laterInputs(def, inherited)...), slices.Sorted(maps.Keys(merged))}, err
}

// extensionsOf returns the extensions of an environment or an application, which may be nil.
func extensionsOf(r *core.Resource) []any {
	var props struct {
		Extensions []any `json:"extensions"`
	}
	if r == nil || decode(*r, &props) != nil || len(props.Extensions) == 0 {
		return nil
	}
	return props.Extensions
}
