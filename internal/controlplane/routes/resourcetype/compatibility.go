package resourcetype

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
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
			const remedy = "delete them first, or retry with cascade=true"
			if err := s.checkUnused(ctx, store.DependentsQuery{Type: full}, "type "+full, remedy); err != nil {
				return err
			}
			continue
		}
		for _, v := range slices.Sorted(maps.Keys(old.Types[name].APIVersions)) {
			if nextType.APIVersions[v] != nil {
				continue
			}
			const remedy = "update them to another API version first, delete them, or retry with cascade=true"
			if err := s.checkUnused(ctx, store.DependentsQuery{Type: full, APIVersion: v}, "API version "+v+" of type "+full, remedy); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkSchemaChanges rejects changed schemas that stored resources violate. It reads the resources page by page
// and opens their sealed values, but does not modify them.
func (s *Manifests) checkSchemaChanges(ctx context.Context, old, next *manifest.Manifest) error {
	if next == nil {
		return nil
	}
	wanted := sync.OnceValue(func() *manifest.Registry { return manifest.NewRegistry(next) })
	for _, name := range changedTypes(next, old) {
		full, known := s.Types.Canonical(next.Namespace + "/" + name)
		if !known {
			continue
		}
		for _, v := range slices.Sorted(maps.Keys(next.Types[name].APIVersions)) {
			if sameSchema(old, next, name, v) {
				continue
			}
			current, err := s.Types.Lookup(full, v)
			if err != nil {
				continue // The version is new, or its stored schema cannot be used.
			}
			tv, err := wanted().Lookup(next.Namespace+"/"+name, v)
			if err != nil {
				return err
			}
			if err := s.validateStoredResources(ctx, current, tv); err != nil {
				return err
			}
		}
	}
	return nil
}

func sameSchema(old, next *manifest.Manifest, name, version string) bool {
	if old == nil || old.Types[name] == nil || old.Types[name].APIVersions[version] == nil {
		return false
	}
	return bytes.Equal(old.Types[name].APIVersions[version].Schema, next.Types[name].APIVersions[version].Schema)
}

func (s *Manifests) validateStoredResources(ctx context.Context, current, next *manifest.TypeVersion) error {
	var invalid store.Dependents
	var details []core.Error
	q := store.Query{Scope: armhttp.LocalPlane, Type: next.Type, Limit: scanPageSize}
	for r, err := range store.All(ctx, s.Store, q) {
		if err != nil {
			return err
		}

		if !strings.EqualFold(r.APIVersion, next.APIVersion) {
			continue
		}
		err := s.Provider.CheckCompatible(r, current, next)
		if err == nil {
			continue
		}

		invalid.Count++
		if invalid.Count > resource.MaxListedDependents {
			continue
		}
		invalid.IDs = append(invalid.IDs, r.ID)
		details = append(details, *core.AsError(err).WithTarget(r.ID.String()))
	}

	if invalid.Count == 0 {
		return nil
	}
	e := core.Errorf(core.CodeConflict, "the new schema of %s@%s was not applied because stored resources do not match it: %s. "+
		"Update those resources first, register another API version, or retry with force=true",
		next.Type, next.APIVersion, resource.FormatDependents(invalid)).WithTarget(next.Type).WithDetails(details...)
	e.Info = []core.ErrorInfo{{Type: "dependents", Info: invalid}}
	return e
}
