package resourcetype

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/controlplane/change/cascade"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// A Recipe cannot name an API version: its controller writes the resource again as soon as the type's default version changes. This file
// therefore keeps that default unless an edit asks for another, and checks the one that it asks for.

func belongsToRecipe(r core.Resource) bool { return r.Owner.Kind == "Recipe" }

func (s *Manifests) isUsedByRecipes(ctx context.Context, resourceType string) (bool, error) {
	for r, err := range s.resourcesOf(ctx, resourceType) {
		if err != nil {
			return false, err
		}
		if belongsToRecipe(r) {
			return true, nil
		}
	}
	return false, nil
}

// keepDefaults returns m, or a draft of it in which the types that Recipes use keep their default version. That applies to a type that
// names none and has a newer version. stored may be nil.
func (e *revision) keepDefaults(ctx context.Context, stored, m *manifest.Manifest) (*manifest.Manifest, error) {
	kept := m
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		t, full := m.Types[name], m.Namespace+"/"+name
		current := e.Types.DefaultVersion(full)
		if t.DefaultAPIVersion != "" || current == "" || manifest.CompareVersions(t.Default(), current) <= 0 {
			continue
		}
		if _, isStored := findIn(stored, cascade.Target{Type: name, Version: current}); !isStored && t.APIVersions[current] == nil {
			continue // The type replaces a built-in one, whose versions it does not inherit.
		}
		used, err := e.isUsedByRecipes(ctx, full)
		if err != nil {
			return nil, err
		}
		if !used {
			continue
		}

		if kept == m {
			kept = m.Draft()
		}
		kept.Types[name].DefaultAPIVersion = current
		e.warn("the default API version of %s stays %s, because Recipes use it. To switch them, add \"defaultApiVersion: %s\" to the "+
			"type, and register it again", full, current, t.Default())
	}
	return kept, nil
}

// keepUsedVersions returns a manifest that replaces stored, or a draft of it with the API versions that it lacks although they are in
// use. stored may be nil.
func (e *revision) keepUsedVersions(ctx context.Context, stored, m *manifest.Manifest) (*manifest.Manifest, error) {
	kept := m
	for _, name := range slices.Sorted(maps.Keys(m.Types)) {
		if stored == nil || stored.Types[name] == nil {
			continue
		}
		t, full := m.Types[name], m.Namespace+"/"+name
		versions := stored.Types[name].APIVersions
		for _, v := range slices.Sorted(maps.Keys(versions)) {
			if t.APIVersions[v] != nil {
				continue
			}
			users, err := e.Store.Dependents(ctx, store.DependentsQuery{Type: full, APIVersion: v, Limit: 1})
			if err != nil {
				return nil, err
			}
			if users.Count == 0 && v != t.DefaultAPIVersion {
				continue
			}

			if kept == m {
				kept = m.Draft()
			}
			kept.Types[name].DefaultAPIVersion, kept.Types[name].APIVersions[v] = t.Default(), versions[v]
			e.warn("API version %s of %s stays registered, because it is in use. Once it is not, registering the whole manifest removes it",
				v, full)
		}
	}
	return kept, nil
}

// checkSwitch rejects a new default version in which the resources of Recipes would fail or change. With force, it only warns.
func (e *revision) checkSwitch(ctx context.Context, next *manifest.TypeVersion, hasSchema bool) error {
	var affected objections
	for r, err := range e.resourcesOf(ctx, next.Type) {
		if err != nil {
			return err
		}
		if !belongsToRecipe(r) || strings.EqualFold(r.APIVersion, next.APIVersion) {
			continue
		}

		current, err := e.Types.Lookup(next.Type, r.APIVersion)
		switch {
		case err != nil:
		case !hasSchema && !current.Schema.Open(): // Clients of Radius name the default before they send its schema.
			err = errors.New("the new default version has no schema: register it with one before you make it the default")
		default:
			err = e.Provider.CheckSwitch(r, current, next)
		}
		affected.add(r.ID, err)
	}

	if affected.Count == 0 {
		return nil
	}
	if e.force {
		e.warn("these resources of Recipes move to API version %s now, and may fail or change: %s", next.APIVersion,
			resource.FormatDependents(affected.Dependents))
		return nil
	}
	what := fmt.Sprintf("the default API version of %s was not switched from %s to %s, because the resources of Recipes would fail or change",
		next.Type, e.Types.DefaultVersion(next.Type), next.APIVersion)
	return affected.refusal(next.Type, what, "Recipes follow the default at once. If you meant another version, name it in "+
		"defaultApiVersion. To switch them anyway, retry with force=true")
}
