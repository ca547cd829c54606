package server

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// maxListedDependents is the maximum number of resources named in an error.
const maxListedDependents = 10

// scanPageSize is the page size for scans of all matching resources or operations.
const scanPageSize = 500

// checkUnused returns a Conflict that lists the resources matching use, if there are any.
func (s *manifestStore) checkUnused(ctx context.Context, use store.DependentsQuery, what, remedy string) error {
	use.Limit = maxListedDependents
	d, err := s.store.Dependents(ctx, use)
	if err != nil || d.Count == 0 {
		return err
	}
	e := core.Errorf(core.CodeConflict, "%s is used by %s: %s", what, formatDependents(d), remedy).WithTarget(what)
	e.Info = []core.ErrorInfo{{Type: "dependents", Info: d}}
	return e
}

// formatDependents joins the IDs in d and adds the number of omitted ones.
func formatDependents(d store.Dependents) string {
	names := make([]string, len(d.IDs))
	for i, id := range d.IDs {
		names[i] = id.String()
	}
	text := strings.Join(names, ", ")
	if more := d.Count - len(names); more > 0 {
		text += fmt.Sprintf(" and %d more", more)
	}
	return text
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
func (s *manifestStore) checkRemoved(ctx context.Context, old, next *manifest.Manifest) error {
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
			if s.types.Builtin(full) {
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
func (s *manifestStore) checkSchemaChanges(ctx context.Context, old, next *manifest.Manifest) error {
	if next == nil {
		return nil
	}
	wanted := sync.OnceValue(func() *manifest.Registry { return manifest.NewRegistry(next) })
	for _, name := range changedTypes(next, old) {
		full, known := s.types.Canonical(next.Namespace + "/" + name)
		if !known {
			continue
		}
		for _, v := range slices.Sorted(maps.Keys(next.Types[name].APIVersions)) {
			if sameSchema(old, next, name, v) {
				continue
			}
			current, err := s.types.Lookup(full, v)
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

func (s *manifestStore) validateStoredResources(ctx context.Context, current, next *manifest.TypeVersion) error {
	var invalid store.Dependents
	var details []core.Error
	q := store.Query{Scope: localPlane, Type: next.Type, Limit: scanPageSize}
	for {
		page, err := s.store.List(ctx, q)
		if err != nil {
			return err
		}
		for _, r := range page.Resources {
			if !strings.EqualFold(r.APIVersion, next.APIVersion) {
				continue
			}
			err := s.provider.CheckCompatible(r, current, next)
			if err == nil {
				continue
			}
			if invalid.Count++; invalid.Count > maxListedDependents {
				continue
			}
			invalid.IDs = append(invalid.IDs, r.ID)
			details = append(details, *core.AsError(err).WithTarget(r.ID.String()))
		}
		if page.Next == "" {
			break
		}
		q.After = page.Next
	}
	if invalid.Count == 0 {
		return nil
	}
	e := core.Errorf(core.CodeConflict, "the new schema of %s@%s was not applied because stored resources do not match it: %s. "+
		"Update those resources first, register another API version, or retry with force=true",
		next.Type, next.APIVersion, formatDependents(invalid)).WithTarget(next.Type).WithDetails(details...)
	e.Info = []core.ErrorInfo{{Type: "dependents", Info: invalid}}
	return e
}
