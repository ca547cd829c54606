package resolve

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/view/graph"
	"github.com/radial-project/radial/internal/core"
)

// ForList returns the filter for a list. A list shows all environments, but the name in --application means the application of
// the current environment if that has one.
func (res *Resolver) ForList(ctx context.Context, f Filter) (Filter, error) {
	current, err := res.ImpliedEnvironment(f)
	if err != nil || current == "" || f.Application == "" {
		return f, err
	}
	_, err = res.Lookup(ctx, Filter{Environment: current, ReadOnly: true}, []string{f.Application}, Application)
	if !core.IsCode(err, core.CodeNotFound) {
		res.Announce(current)
		f.Environment = current
	}
	return f, ctx.Err()
}

// Select returns the resources of a list that pass a filter.
func (res *Resolver) Select(ctx context.Context, f Filter, all []arm.Resource) ([]arm.Resource, error) {
	f, err := res.ForList(ctx, f)
	if err != nil || !f.needsProperties() {
		return all, err
	}
	located, err := res.locate(ctx, all...)
	if err != nil {
		return nil, err
	}
	located = keep(located, f.Allows)
	if f.Namespace != "" {
		if located, err = res.inNamespace(ctx, located, f.Namespace); err != nil {
			return nil, err
		}
	}

	var selected []arm.Resource
	for _, r := range located {
		selected = append(selected, *r.Resource)
	}
	return selected, nil
}

// ListMembers returns the resources that pass a filter, sorted by type and name. Without types, it lists all that are in use.
func (res *Resolver) ListMembers(ctx context.Context, filter Filter, types ...string) ([]arm.Resource, error) {
	list := res.listTypes
	if filter.Namespace != "" {
		list = res.listCandidates
	}
	all, err := list(ctx, filter, types)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(all, func(a, b arm.Resource) int { return cmp.Or(cmp.Compare(a.Type, b.Type), compareNames(a, b)) })
	return res.Select(ctx, filter, all)
}

// listTypes returns the resources of some types in the group of a filter. Without types, it lists all that are in use.
func (res *Resolver) listTypes(ctx context.Context, filter Filter, types []string) ([]arm.Resource, error) {
	if len(types) == 0 {
		var err error
		if types, err = res.TypesInUse(ctx, filter.Group); err != nil {
			return nil, err
		}
	}
	var all []arm.Resource
	for _, name := range types {
		found, err := res.FindTypes(ctx, name)
		if err != nil {
			return nil, err
		}
		list, err := res.List(ctx, filter.Group, found...)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return all, nil
}

// Concerns returns a test for whether the resource with an id passes a filter. It suits the records that outlast or precede their
// resource, such as operations and plans. A deployment, and a resource that does not exist, belong to the environment whose default
// group they are in.
func (res *Resolver) Concerns(ctx context.Context, f Filter) (func(id string) bool, error) {
	inNamespace := func(string) bool { return true }
	if f.Namespace != "" {
		var err error
		if inNamespace, err = res.concernsNamespace(ctx, f); err != nil {
			return nil, err
		}
	}

	f.Namespace = ""
	passes, err := res.concernsParents(ctx, f)
	return func(id string) bool { return passes(id) && inNamespace(id) }, err
}

// concernsParents is [Resolver.Concerns] for a filter without a namespace.
func (res *Resolver) concernsParents(ctx context.Context, f Filter) (func(id string) bool, error) {
	f, err := res.ForList(ctx, f)
	if err != nil {
		return nil, err
	}
	inGroup := func(id string) bool { return f.Group == AnyGroup || strings.EqualFold(ui.GroupFromID(id), f.Group) }
	if !f.needsProperties() {
		return inGroup, nil
	}
	parents, err := res.parents(ctx, f)
	if err != nil {
		return nil, err
	}
	passes, groups := map[string]bool{}, map[string]bool{}
	for _, p := range parents {
		if group := homeGroup(*p.Resource); f.Application == "" && group != "" {
			groups[strings.ToLower(group)] = true
			others, err := res.API.Members(ctx, core.GroupID(group), core.ID{}, core.ID{})
			if err != nil && !core.IsCode(err, core.CodeNotFound) && !core.IsCode(err, core.CodeForbidden) {
				return nil, err
			}
			for _, r := range keep(others, func(r arm.Resource) bool { return !isAdministrative(r) }) {
				passes[strings.ToLower(r.ID)] = false
			}
		}
	}
	members, err := res.membersOf(ctx, f, parents)
	for _, r := range members {
		passes[strings.ToLower(r.ID)] = true
	}
	return func(id string) bool {
		passed, exists := passes[strings.ToLower(id)]
		return inGroup(id) && (passed || !exists && groups[strings.ToLower(ui.GroupFromID(id))])
	}, err
}

// isAdministrative reports whether a resource is a record of the control plane that is in no environment.
func isAdministrative(r arm.Resource) bool {
	return graph.IsAdministrative(r.Type) && KindOf(r.Type) != Stack
}

// homeGroup returns the group whose resources are taken to belong to an environment if they do not say so: its default group, or
// "default" for the environment of that name. It returns "" if there is none.
func homeGroup(env arm.Resource) string {
	if strings.EqualFold(env.Name, setup.DefaultName) {
		return cmp.Or(DefaultGroup(&env), setup.DefaultName)
	}
	return DefaultGroup(&env)
}

// OtherGroups returns, in lower case, the groups that belong to other environments than that of a filter or the current one. It
// returns none if there is neither.
func (res *Resolver) OtherGroups(ctx context.Context, f Filter) (groups []string, _ error) {
	current, err := res.ImpliedEnvironment(f)
	own := cmp.Or(f.Environment, current)
	if err != nil || own == "" {
		return nil, err
	}
	all, err := res.ListKind(ctx, Environment, AnyGroup)
	var shared []string
	for _, env := range all {
		if hasNamed([]string{env.ID}, own) {
			shared = append(shared, strings.ToLower(cmp.Or(DefaultGroup(&env), setup.DefaultName)))
		} else if group := homeGroup(env); group != "" {
			groups = append(groups, strings.ToLower(group))
		}
	}
	return keep(groups, func(group string) bool { return !slices.Contains(shared, group) }), err
}

// parents returns all applications that a filter names, or else all its environments.
func (res *Resolver) parents(ctx context.Context, f Filter) ([]Resource, error) {
	in, kind, name := Filter{Environment: f.Environment, ReadOnly: true}, Application, f.Application
	if name == "" {
		in, kind, name = Filter{}, Environment, f.Environment
	}
	r, err := res.Lookup(ctx, in, []string{name}, kind)
	if several, ok := errors.AsType[ambiguous](err); ok {
		return several.namesakes, nil
	}
	return []Resource{r}, err
}

// membersOf returns the parents of a filter with their resources and stacks, in any group.
func (res *Resolver) membersOf(ctx context.Context, f Filter, parents []Resource) ([]arm.Resource, error) {
	all, err := res.List(ctx, AnyGroup, stackType)
	if err == nil {
		all, err = res.Select(ctx, Filter{Environment: f.Environment, Application: f.Application}, all)
	}
	for _, p := range parents {
		application, environment := p.ParsedID, core.ID{}
		if f.Application == "" {
			application, environment = environment, application
		}
		members, listErr := res.API.Members(ctx, Plane, application, environment)
		all, err = append(append(all, members...), *p.Resource), cmp.Or(err, listErr)
	}
	return all, err
}

// Scope returns the one environment or group to use for a filter that may name both, or the zero id if the filter has
// neither. It fails if the group has resources outside the environment and does not contain the environment itself.
func (res *Resolver) Scope(ctx context.Context, f Filter) (core.ID, error) {
	switch {
	case f.Environment == "" && f.Group == AnyGroup:
		return core.ID{}, nil
	case f.Environment == "":
		return core.GroupID(f.Group), nil
	}
	env, err := res.EnvironmentFor(ctx, f.Group, f.Environment)
	if err == nil && !f.ReadOnly {
		res.Choose(env.ID)
	}
	if err != nil || f.allowsGroup(env.ParsedID) {
		return env.ParsedID, err
	}
	all, err := res.API.Members(ctx, core.GroupID(f.Group), core.ID{}, core.ID{})
	concerns, concernsErr := res.Concerns(ctx, Filter{Environment: env.ID})
	if err = cmp.Or(err, concernsErr); err != nil {
		return core.ID{}, err
	}
	for _, r := range all {
		if kind := KindOf(r.Type); !concerns(r.ID) && (kind == Stack || kind == Member && !graph.IsAdministrative(r.Type)) {
			return core.ID{}, exit.Usagef("group %s has %s, which is not in environment %s: omit --environment or --group",
				f.Group, ui.NameAndType(r.ID), env.Name)
		}
	}
	return core.GroupID(f.Group), nil
}

// NoEnvironment is shown in a list for an environment that a row lacks, or that is not known.
const NoEnvironment = "-"

// EnvironmentsOf returns the names of the environments of resources, by their ids. They are for display, so an error is only a warning.
func (res *Resolver) EnvironmentsOf(ctx context.Context, all ...arm.Resource) map[string]string {
	names := map[string]string{}
	located, err := res.locate(ctx, all...)
	res.warnOfUnreadEnvironments(err)
	for _, r := range located {
		names[r.ID] = cmp.Or(r.EnvironmentName(), NoEnvironment)
		if core.IsEnvironment(r.Type) {
			names[r.ID] = r.Name
		}
	}
	return names
}

// warnOfUnreadEnvironments prints the first error, which may be nil, that leaves a gap in the environments of a list.
func (res *Resolver) warnOfUnreadEnvironments(err error) {
	if res.warnedOfEnvironments {
		return
	}
	if ignoreHidden(err) != nil {
		res.warnedOfEnvironments = true
		res.notify("Warning: cannot tell the environment of every resource: " + err.Error())
	}
}

// EnvironmentsByID returns a function that names the environment of the resource with an id, by the rule of [Resolver.Concerns].
func (res *Resolver) EnvironmentsByID(ctx context.Context) func(id string) string {
	environments, err := res.ListKind(ctx, Environment, AnyGroup)
	res.warnOfUnreadEnvironments(err)

	missing := map[string]bool{}
	return func(id string) string {
		isDeployment := strings.Contains(strings.ToLower(id), "/microsoft.resources/deployments/")
		if res.located[id] == "" && !missing[id] && !isDeployment {
			r, err := res.getIfVisible(ctx, id)
			res.warnOfUnreadEnvironments(err)
			missing[id] = r.ID == ""
			if !missing[id] {
				res.located[id] = res.EnvironmentsOf(ctx, r)[r.ID]
			}
		}
		if name := res.located[id]; name != "" {
			return name
		}

		group := ui.GroupFromID(id)
		owners := keep(environments, func(env arm.Resource) bool { return group != "" && strings.EqualFold(homeGroup(env), group) })
		if len(owners) != 1 {
			return NoEnvironment
		}
		return owners[0].Name
	}
}

// TypesInUse returns the types of the resources in a group, or in all groups if group is empty.
func (res *Resolver) TypesInUse(ctx context.Context, group string) ([]string, error) {
	all, err := res.API.Members(ctx, GroupScope(group), core.ID{}, core.ID{})
	used := map[string]bool{}
	for _, r := range all {
		if ui.GroupFromID(r.ID) != "" {
			used[r.Type] = true
		}
	}
	return slices.Sorted(maps.Keys(used)), err
}
