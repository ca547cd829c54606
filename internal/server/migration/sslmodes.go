package migration

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
	"github.com/radial-project/radial/recipes"
)

// Up to 0.8.0, the sslMode of a shared PostgreSQL server was require by default, and its clientSslMode followed from that. Each
// registration gets the modes that were in effect, so that Radial still reaches its server, and no client's URL changes.

const (
	sslMode       = "sslMode"
	clientSSLMode = "clientSslMode"
	// withoutClientMode is the template of 0.5.0, which has only sslMode and would refuse the other parameter.
	withoutClientMode = "builtin:postgresql-shared@sha256:709338e534732dca6ed102f0e1ebbb647b38e17b94a37f0d69ddc6fe887930ef"
)

// recordSSLModes converts the environments and packs among some records. It writes them with their resources in one transaction, because
// the modes of an environment follow from those that its packs had before.
func (p *pass) recordSSLModes(ctx context.Context, records []store.Record) error {
	recipeSets := slices.DeleteFunc(slices.Clone(records), func(r store.Record) bool {
		return r.Kind() != store.KindResource || !mayHaveSharedServer(r.Resource.Resource)
	})
	if len(recipeSets) == 0 {
		return nil
	}
	if err := p.LoadTypes(ctx); err != nil {
		return err
	}

	var users []store.Record
	changed, err := p.changedBy(ctx, recipeSets, func(ctx context.Context, r store.Record) (bool, error) {
		stored, _, err := p.Store.Get(ctx, r.Resource.Resource.ID) // Another conversion may have changed it.
		if err != nil {
			return false, err
		}
		r.Resource.Resource = stored
		refs, err := p.addSSLModes(ctx, &r.Resource.Resource)
		if err != nil {
			return false, err
		}

		for _, ref := range refs {
			own, err := p.usersOf(ctx, stored.ID, ref)
			if err != nil {
				return false, err
			}
			users = append(users, own...)
		}
		return len(refs) > 0, nil
	})
	if err != nil {
		return err
	}
	if users, err = p.withNewSettings(ctx, users, changed); err != nil {
		return err
	}

	p.rewritten += len(changed) + len(users)
	return p.Store.Rewrite(ctx, p.from, p.from, append(changed, users...))
}

// mayHaveSharedServer reports whether a row may register that recipe, hold a pack that does, or override the sslMode of one.
func mayHaveSharedServer(r core.Resource) bool {
	if !isRecipeSet(r.ID) {
		return false
	}
	text := bytes.ToLower(slices.Concat(r.Properties, r.Status))
	return bytes.Contains(text, []byte("postgresql-shared")) || bytes.Contains(text, []byte("sslmode"))
}

// withNewSettings returns each of some resources once, with the hash of the settings that it has in the converted recipe sets.
func (p *pass) withNewSettings(ctx context.Context, users, recipeSets []store.Record) ([]store.Record, error) {
	var converted []core.Resource
	for _, r := range recipeSets {
		converted = append(converted, r.Resource.Resource)
	}
	byID := map[string]store.Record{}
	for _, r := range users {
		byID[r.Resource.Resource.ID.Key()] = r
	}

	return p.changedBy(ctx, slices.Collect(maps.Values(byID)), func(ctx context.Context, user store.Record) (bool, error) {
		r, err := p.Provider.Open(ctx, user.Resource.Resource)
		if err != nil {
			return false, err
		}
		if r == nil {
			return false, nil
		}

		p.renewSettings(ctx, r, converted)
		user.Resource.Resource.Status, err = r.Decoded.Encode()
		return true, err
	})
}

// addSSLModes converts an environment or a pack, and returns the recipes whose parameters have changed.
func (p *pass) addSSLModes(ctx context.Context, recipeSet *core.Resource) ([]arm.RecipeRef, error) {
	opened, err := p.Provider.WithOpenParameters(ctx, *recipeSet)
	if err != nil {
		return nil, err
	}
	props, err := jsonvalue.Decode(recipeSet.Properties)
	if err != nil {
		return nil, err
	}

	changed := addToRegistrations(ctx, props, opened)
	if core.IsEnvironment(recipeSet.ID.Type()) {
		overridden, err := p.addToOverrides(ctx, props, opened)
		if err != nil {
			return nil, err
		}
		held, err := p.addToHeldPacks(ctx, recipeSet, opened)
		if err != nil {
			return nil, err
		}
		changed = slices.Concat(changed, overridden, held)
	}

	recipeSet.Properties, err = jsonvalue.Encode(props)
	return changed, err
}

// addToRegistrations edits the properties of a recipe set. It reads the values, which may be encrypted there, from an opened copy.
func addToRegistrations(ctx context.Context, props map[string]any, opened core.Resource) (changed []arm.RecipeRef) {
	for resourceType, byName := range recipe.Registered(ctx, opened, nil, recipe.NoPacks) {
		for name, def := range byName {
			modes := missingModes(def.Path, def.Parameters)
			if len(modes) == 0 {
				continue
			}

			path := []string{"recipes", resourceType, name, "parameters"}
			if recipe.IsPack(opened.ID.Type()) {
				path = []string{"recipes", resourceType, "parameters"}
			}
			maps.Copy(objectAt(props, path...), modes)
			changed = append(changed, arm.RecipeRef{ResourceType: resourceType, Name: name})
		}
	}
	return changed
}

// addToOverrides adds the clients' mode where that has followed from an sslMode which an environment sets for the recipe of a pack.
func (p *pass) addToOverrides(ctx context.Context, props map[string]any, opened core.Resource) (changed []arm.RecipeRef, _ error) {
	openProps, err := jsonvalue.Decode(opened.Properties)
	if err != nil {
		return nil, err
	}
	inEffect := recipe.Registered(ctx, opened, p.Provider.Types.Canonical, func(ctx context.Context, id core.ID) (core.Resource, error) {
		pack, _, err := p.Store.Get(ctx, id)
		return pack, err
	})

	for written := range objectAt(openProps, "recipeParameters") {
		overrides := objectAt(openProps, "recipeParameters", written)
		for resourceType, byName := range inEffect {
			def := byName[recipe.DefaultName]
			mode, isMissing := missingModes(def.Path, overrides)[clientSSLMode]
			followsOverride := valueOf(overrides, sslMode) != nil && valueOf(def.Parameters, clientSSLMode) == nil
			if isMissing && followsOverride && p.isSameType(written, resourceType) {
				objectAt(props, "recipeParameters", written)[clientSSLMode] = mode
				changed = append(changed, arm.RecipeRef{ResourceType: resourceType, Name: recipe.DefaultName})
			}
		}
	}
	return changed, nil
}

func (p *pass) isSameType(a, b string) bool {
	canonicalA, known := p.Provider.Types.Canonical(a)
	canonicalB, _ := p.Provider.Types.Canonical(b)
	return strings.EqualFold(a, b) || (known && canonicalA == canonicalB)
}

// addToHeldPacks converts the versions of packs that an environment uses until later ones are approved.
func (p *pass) addToHeldPacks(ctx context.Context, environment *core.Resource, opened core.Resource) (changed []arm.RecipeRef, _ error) {
	status, err := resource.ReadStatus(*environment)
	if err != nil {
		return nil, err
	}

	for i, held := range recipe.HeldPacks(opened) {
		pack := core.Resource{ID: held.ID, Properties: held.Properties}
		convert := func(properties json.RawMessage) (json.RawMessage, error) {
			props, err := jsonvalue.Decode(properties)
			if err != nil {
				return nil, err
			}
			changed = append(changed, addToRegistrations(ctx, props, pack)...)
			return jsonvalue.Encode(props)
		}

		if status.HeldPacks[i].Properties, err = convert(status.HeldPacks[i].Properties); err != nil {
			return nil, err
		}
		if err := p.Provider.EditHeldSecrets(environment, held.ID, convert); err != nil {
			return nil, err
		}
	}

	environment.Status, err = status.Encode()
	return changed, err
}

// missingModes returns the modes that were in effect for a template and its parameters, and that those do not state.
func missingModes(path string, parameters map[string]any) map[string]any {
	if !recipes.IsSharedServer(path) {
		return nil
	}

	missing := map[string]any{}
	mode := valueOf(parameters, sslMode)
	if mode == nil {
		mode = "require"
		missing[sslMode] = mode
	}
	if mode == "verify-ca" {
		mode = "require"
	}
	if valueOf(parameters, clientSSLMode) == nil && path != withoutClientMode {
		missing[clientSSLMode] = mode
	}
	return missing
}

// valueOf returns the parameter with a name in any case, or nil.
func valueOf(parameters map[string]any, name string) any {
	for written, value := range parameters {
		if strings.EqualFold(written, name) {
			return value
		}
	}
	return nil
}

// objectAt returns the object at a path, and creates the missing ones.
func objectAt(object map[string]any, path ...string) map[string]any {
	for _, name := range path {
		child, _ := object[name].(map[string]any)
		if child == nil {
			child = map[string]any{}
			object[name] = child
		}
		object = child
	}
	return object
}
