package resourcetype

import (
	"bytes"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/text/jsonvalue"
)

// scanPageSize is the page size for scans of all matching resources or operations.
const scanPageSize = 500

// checkUnused returns a Conflict that lists the resources matching use, if there are any.
func (s *Manifests) checkUnused(ctx context.Context, use store.DependentsQuery, what, remedy string) error {
	use.Limit = resource.MaxListedDependents
	d, err := s.Store.Dependents(ctx, use)
	if err != nil || d.Count == 0 {
		return err
	}
	e := core.Errorf(core.CodeConflict, "%s is used by %s: %s", what, resource.FormatDependents(d), remedy).WithTarget(what)
	e.Info = []core.ErrorInfo{{Type: "dependents", Info: d}}
	return e
}

// changedTypes returns the sorted names of the types that m does not share with other, which may be nil.
func changedTypes(m, other *manifest.Manifest) (names []string) {
	for name, t := range m.Types {
		if other == nil || other.Types[name] != t {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// checkRemoved rejects the removal of types and API versions that stored resources use. old is nil for a new
// manifest, and next is nil for a deleted one.
func (s *Manifests) checkRemoved(ctx context.Context, old, next *manifest.Manifest) error {
	if old == nil {
		return nil
	}
	for _, name := range changedTypes(old, next) {
		full := old.Namespace + "/" + name
		var nextType *manifest.Type
		if next != nil {
			nextType = next.Types[name]
		}
		if nextType == nil {
			if s.Types.Builtin(full) {
				continue // The built-in definition applies again.
			}
			const remedy = "delete them first, or delete the type itself with cascade=true"
			if err := s.checkUnused(ctx, store.DependentsQuery{Type: full}, "type "+full, remedy); err != nil {
				return err
			}
			continue
		}
		for _, v := range slices.Sorted(maps.Keys(old.Types[name].APIVersions)) {
			if nextType.APIVersions[v] != nil {
				continue
			}
			const remedy = "make another version the default, which Recipes follow, and write the other resources in that version; " +
				"or delete them, as cascade=true does"
			if err := s.checkUnused(ctx, store.DependentsQuery{Type: full, APIVersion: v}, "API version "+v+" of type "+full, remedy); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkChangedTypes compares changed schemas and default versions with the stored resources. Unless force is set, it rejects a schema
// that resources violate, and a default version in which those of Recipes would fail or change.
func (e *revision) checkChangedTypes(ctx context.Context, old, next *manifest.Manifest) error {
	if next == nil {
		return nil
	}
	wanted := sync.OnceValue(func() *manifest.Registry { return manifest.NewRegistry(next) })
	for _, name := range changedTypes(next, old) {
		t, wantedName := next.Types[name], next.Namespace+"/"+name
		full, known := e.Types.Canonical(wantedName)
		if !known {
			continue
		}
		for _, v := range slices.Sorted(maps.Keys(t.APIVersions)) {
			if old != nil && old.Types[name] != nil && old.Types[name].APIVersions[v] != nil {
				stored := old.Types[name].APIVersions[v]
				t.APIVersions[v].FormerDefaults = stored.FormerDefaults
				if bytes.Equal(stored.Schema, t.APIVersions[v].Schema) {
					continue
				}
			}
			current, err := e.Types.Lookup(full, v)
			if err != nil {
				continue // The version is new, or its stored schema cannot be used.
			}
			tv, err := wanted().Lookup(wantedName, v)
			if err != nil {
				return err
			}
			if err := e.checkSchemaEdit(ctx, current, tv, t.APIVersions[v]); err != nil {
				return err
			}
		}

		if t.Default() == "" || t.Default() == e.Types.DefaultVersion(full) {
			continue
		}
		tv, err := wanted().Default(wantedName)
		if err == nil {
			err = e.checkSwitch(ctx, tv, len(t.APIVersions[tv.APIVersion].Schema) > 0)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resourcesOf reads the resources of a type page by page.
func (s *Manifests) resourcesOf(ctx context.Context, resourceType string) iter.Seq2[core.Resource, error] {
	return store.All(ctx, s.Store, store.Query{Scope: armhttp.LocalPlane, Type: resourceType, Limit: scanPageSize})
}

// checkSchemaEdit compares the resources of one API version with its next schema. It warns of each default that would reach some, and
// records the replaced one in the declaration, because the resources keep it until their next write.
func (e *revision) checkSchemaEdit(ctx context.Context, current, next *manifest.TypeVersion, declared *manifest.APIVersion) error {
	var invalid objections
	reached := map[string]store.Dependents{}
	for r, err := range e.resourcesOf(ctx, next.Type) {
		if err != nil {
			return err
		}
		if !strings.EqualFold(r.APIVersion, next.APIVersion) {
			continue
		}

		if !e.force {
			invalid.add(r.ID, e.Provider.CheckCompatible(r, current, next))
		}
		props, _ := jsonvalue.Decode(r.Properties) // The check reports a resource that cannot be read.
		for _, change := range current.Schema.DropChangedDefaults(current.FormerDefaults, next.Schema, props) {
			declared.FormerDefaults = declared.FormerDefaults.With(change)
			reached[change.String()] = withDependent(reached[change.String()], r.ID)
		}
	}

	if invalid.Count > 0 {
		return invalid.refusal(next.Type, fmt.Sprintf("the new schema of %s@%s was not applied because stored resources do not match it",
			next.Type, next.APIVersion), "Update those resources first, register another API version, or retry with force=true")
	}
	for _, change := range slices.Sorted(maps.Keys(reached)) {
		e.warn("in %s@%s, %s. Unless they set it themselves, these resources get it with their next "+
			"write, whatever that changes: %s", next.Type, next.APIVersion, change, resource.FormatDependents(reached[change]))
	}
	return nil
}

// objections collects the resources that stand in the way of an edit, with the reasons of the first ones.
type objections struct {
	store.Dependents
	details []core.Error
}

// add does nothing if the reason is nil.
func (o *objections) add(id core.ID, reason error) {
	if reason == nil {
		return
	}
	o.Dependents = withDependent(o.Dependents, id)
	if len(o.details) < len(o.IDs) {
		o.details = append(o.details, *core.AsError(reason).WithTarget(id.String()))
	}
}

func (o *objections) refusal(resourceType, what, remedy string) error {
	e := core.Errorf(core.CodeConflict, "%s: %s. %s", what, resource.FormatDependents(o.Dependents), remedy).
		WithTarget(resourceType).WithDetails(o.details...)
	e.Info = []core.ErrorInfo{{Type: "dependents", Info: o.Dependents}}
	return e
}

// withDependent counts a resource, and lists it if it is among the first.
func withDependent(d store.Dependents, id core.ID) store.Dependents {
	if d.Count++; d.Count <= resource.MaxListedDependents {
		d.IDs = append(d.IDs, id)
	}
	return d
}
