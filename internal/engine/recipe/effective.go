package recipe

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/secrecy"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/recipes"
)

// Effective reports the recipes that are in effect in an environment. The properties of the environment and of the packs that load
// returns must be those that the API shows. A pack for which load fails with NotFound or Forbidden is left out, even if it is held.
func Effective(
	ctx context.Context, environment core.Resource, canonical func(string) (string, bool),
	load func(context.Context, core.ID) (core.Resource, error),
) (arm.EnvironmentRecipes, error) {
	report := arm.EnvironmentRecipes{Environment: environment.ID.String(), Recipes: []arm.EffectiveRecipe{}}
	newest := map[string]core.Resource{}
	var failure error

	env, unusable := ReadEnvironment(ctx, environment, func(ctx context.Context, id core.ID) (core.Resource, error) {
		pack, err := load(ctx, id)
		if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
			report.Packs = append(report.Packs, arm.PackReference{ID: id.String(), Code: string(core.CodeOf(err)), Message: err.Error()})
			return NoPacks(ctx, id)
		}

		report.Packs = append(report.Packs, arm.PackReference{ID: id.String()})
		newest[id.Key()] = pack
		failure = cmp.Or(failure, err)
		return pack, err
	})
	if failure != nil {
		return report, failure
	}
	if unusable != nil {
		report.Warning = unusable.Error()
	}

	heldVersions := map[string]string{}
	for _, held := range HeldPacks(environment) {
		heldVersions[held.ID.Key()] = held.ETag
		env.hideLaterSecrets(ctx, newest[held.ID.Key()], canonical)
	}
	env.applyPrecedence(canonical)

	for _, resourceType := range slices.Sorted(maps.Keys(env.Recipes)) {
		for _, name := range slices.Sorted(maps.Keys(env.Recipes[resourceType])) {
			d := env.Recipes[resourceType][name]
			r := d.toWire(resourceType)
			if d.pack != nil {
				r.Pack = d.pack.ID.String()
				r.HeldVersion = heldVersions[d.pack.ID.Key()]
				r.EnvironmentParameters = slices.Sorted(maps.Keys(env.parametersFor(d, resourceType, canonical)))
			}
			report.Recipes = append(report.Recipes, r)
		}
	}
	return report, nil
}

// applyPrecedence merges the environment's parameters into the recipes of its packs, and drops the recipes that its own replace.
func (e *Environment) applyPrecedence(canonical func(string) (string, bool)) {
	for resourceType, byName := range e.Recipes {
		for name, d := range byName {
			d.Parameters = MergeParameters(d.Kind, d.Parameters, e.parametersFor(d, resourceType, canonical))
			byName[name] = d
			if used, _ := e.Lookup(resourceType, name, canonical); d.pack != nil && used.pack == nil {
				delete(byName, name) // The environment has its own recipe, under another spelling of the type.
			}
		}
	}
}

// hideLaterSecrets hides the parameters of a held pack that its newest version hides. A value may have been marked as secret since.
func (e *Environment) hideLaterSecrets(ctx context.Context, newest core.Resource, canonical func(string) (string, bool)) {
	later := Environment{Recipes: Registered(ctx, newest, canonical, NoPacks)}

	for resourceType, byName := range e.Recipes {
		held := byName[DefaultName]
		if held.pack == nil || !held.pack.ID.Equal(newest.ID) {
			continue
		}

		successor, _ := later.Lookup(resourceType, DefaultName, canonical) // A removed recipe hides nothing.
		var hidden []string
		for name, v := range successor.Parameters {
			if v == nil || secrecy.HasPlaceholder(v) {
				hidden = append(hidden, name)
			}
		}

		for name := range held.Parameters {
			if containsFold(hidden, name) {
				held.Parameters[name] = nil
			}
		}
	}
}

func (d Definition) toWire(resourceType string) arm.EffectiveRecipe {
	r := arm.EffectiveRecipe{
		Name: d.Name, ResourceType: resourceType,
		TemplateKind: d.Kind, TemplatePath: d.Path, TemplateVersion: d.Version, PlainHTTP: d.PlainHTTP,
		Parameters: d.Parameters, DeletionPolicy: d.DeletionPolicy, ConnectionSecrets: d.ConnectionSecrets,
		LockedParameters: d.Constraints.LockedParameters, SecretParameters: d.Marks.Secret, PublicParameters: d.Marks.Public,
		UnlockedParameters: d.Constraints.UnlockedParameters,
	}
	path := d.runBy(core.ID{}).Path
	r.EarlierVersion, r.KeptResources = path != recipes.Pinned(path), len(d.version.Kept)
	if d.Outputs != nil {
		r.Outputs = d.Outputs
	}

	_ = json.Unmarshal(jsonvalue.MustEncode(d.Constraints.Rules), &r.Rules) // They are a list or null.
	return r
}
