package resolve

// This file narrows the lists for a namespace before they are read, so that they do not grow with the other namespaces. The server only
// rules resources out. [Resolver.isIn] decides about the rest.

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// candidates returns the ids, the names and the types of the resources in a filter's group that may belong to its namespace.
func (res *Resolver) candidates(ctx context.Context, f Filter) ([]arm.Resource, error) {
	all, err := res.API.MembersNear(ctx, GroupScope(f.Group), f.Namespace)
	return slices.DeleteFunc(all, isAdministrative), err
}

// listAmong lists those resources of some types that have the group and the name of a candidate. Their ids differ from those of the
// candidates if a type is an alias.
func (res *Resolver) listAmong(ctx context.Context, candidates []arm.Resource, types []Type) (all []arm.Resource, _ error) {
	names := map[string]map[string]bool{}
	for _, r := range candidates {
		group := groupOf(r)
		if names[group] == nil {
			names[group] = map[string]bool{}
		}
		names[group][strings.ToLower(r.Name)] = true
	}

	for _, group := range slices.Sorted(maps.Keys(names)) {
		list, err := res.List(ctx, group, types...)
		if core.IsCode(err, core.CodeNotFound) { // The group has just been deleted.
			continue
		}
		if err != nil {
			return nil, err
		}
		all = append(all, keep(list, func(r arm.Resource) bool { return groupOf(r) == group && names[group][strings.ToLower(r.Name)] })...)
	}
	slices.SortFunc(all, compareNames)
	return all, nil
}

// groupOf returns the name of a resource's group in lower case.
func groupOf(r arm.Resource) string { return strings.ToLower(ui.GroupFromID(r.ID)) }

// listCandidates is [Resolver.listTypes] for the resources that may belong to the namespace of a filter.
func (res *Resolver) listCandidates(ctx context.Context, f Filter, types []string) (all []arm.Resource, _ error) {
	candidates, err := res.candidates(ctx, f)
	if err != nil {
		return nil, err
	}

	byType := map[string][]arm.Resource{}
	for _, name := range types {
		byType[name] = candidates
	}
	for _, r := range candidates {
		if len(types) == 0 && groupOf(r) != "" {
			byType[r.Type] = append(byType[r.Type], r)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(byType)) {
		found, err := res.FindTypes(ctx, name)
		if err != nil {
			return nil, err
		}
		list, err := res.listAmong(ctx, byType[name], found)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// ListApplications returns the applications that pass the group, the environment and the namespace of a filter.
func (res *Resolver) ListApplications(ctx context.Context, f Filter) ([]arm.Resource, error) {
	all, err := res.candidateApplications(ctx, f)
	if err != nil {
		return nil, err
	}
	return res.Select(ctx, Filter{Environment: f.Environment, Namespace: f.Namespace}, all)
}

func (res *Resolver) candidateApplications(ctx context.Context, f Filter) ([]arm.Resource, error) {
	if f.Namespace == "" {
		return res.ListKind(ctx, Application, f.Group)
	}
	types, err := res.typesOfKind(ctx, Application)
	if err != nil {
		return nil, err
	}
	candidates, err := res.candidates(ctx, f)
	if err != nil {
		return nil, err
	}
	return res.listAmong(ctx, keep(candidates, func(r arm.Resource) bool { return KindOf(r.Type) == Application }), types)
}
