package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// namespaces returns the namespaces of a resource's objects and of the objects that ask for it or for its members. A resource
// without any is in the namespace of its environment. What the user may not read is left out. After any other error, it returns those
// that it has found.
func (res *Resolver) namespaces(ctx context.Context, r Resource) (all []string, failure error) {
	record := func(err error) { failure = cmp.Or(failure, ignoreHidden(err)) }

	list, err := res.API.Objects(ctx, r.ParsedID)
	record(err)
	for _, o := range list.Objects {
		all = append(all, nonEmpty(o.Namespace)...)
	}

	members := []arm.Resource{*r.Resource}
	if KindOf(r.Type) == Application {
		members, err = res.API.Members(ctx, Plane, r.ParsedID, core.ID{})
		record(err)
	}
	for _, m := range members {
		whole, err := res.get(ctx, m.ID)
		record(err)
		if whole.Owner != nil {
			all = append(all, whole.Owner.Namespace)
		}
	}

	if KindOf(r.Type) == Stack {
		for _, text := range r.applications {
			ofApplication, err := res.namespacesOfID(ctx, text)
			record(err)
			all = append(all, ofApplication...)
		}
	}

	all = slices.Compact(slices.Sorted(slices.Values(all)))
	if failure != nil {
		return all, fmt.Errorf("cannot tell in which namespace %s is: %w", r.Name, failure)
	}
	if len(all) == 0 && len(r.Environments) > 0 {
		environment, err := res.getIfVisible(ctx, r.Environments[0])
		return nonEmpty(NamespaceOf(environment)), err
	}
	return all, nil
}

// namespacesOfID is [Resolver.namespaces] for a parameter of a stack, which need not be an id.
func (res *Resolver) namespacesOfID(ctx context.Context, text string) ([]string, error) {
	id, _ := core.ParseID(text) // It is zero for any other text.
	if !id.IsResource() {
		return nil, nil
	}
	r, err := res.findID(ctx, Filter{}, id)
	if err != nil {
		return nil, err
	}
	return res.namespaces(ctx, r)
}

// isIn reports whether a resource belongs to a namespace. A requested resource is in the namespace of its owner, which a long list can
// tell without reading any cluster.
func (res *Resolver) isIn(ctx context.Context, r Resource, namespace string) (bool, error) {
	var requesting []string
	if r.Owner != nil {
		requesting = append(requesting, r.Owner.Namespace)
	}
	if KindOf(r.Type) == Application {
		list, _ := res.API.Health(ctx, client.HealthQuery{ID: r.ParsedID}, "") // Without it, the members are read.
		for _, report := range list.Value {
			for _, m := range report.Members {
				requesting = append(requesting, nonEmpty(m.Namespace)...)
			}
		}
	}

	if len(requesting) > 0 {
		return slices.Contains(requesting, namespace), nil
	}

	all, err := res.namespaces(ctx, r)
	if slices.Contains(all, namespace) {
		return true, nil
	}
	return false, err
}

// inNamespace returns the resources that belong to a namespace.
func (res *Resolver) inNamespace(ctx context.Context, all []Resource, namespace string) (inside []Resource, _ error) {
	for _, r := range all {
		isInside, err := res.isIn(ctx, r, namespace)
		if err != nil {
			return nil, err
		}
		if isInside {
			inside = append(inside, r)
		}
	}
	return inside, nil
}

// preferNamespace returns the namesakes in the preferred namespace of a filter, if there are several and that has any.
func (res *Resolver) preferNamespace(ctx context.Context, f Filter, namesakes []Resource) ([]Resource, error) {
	if len(namesakes) < 2 || f.PreferredNamespace == "" || f.Namespace != "" {
		return namesakes, nil
	}
	own, err := res.inNamespace(ctx, namesakes, f.PreferredNamespace)
	if err != nil {
		return nil, err
	}
	if len(own) == 0 {
		return namesakes, nil
	}
	if len(own) < len(namesakes) {
		res.notify("Using namespace " + f.PreferredNamespace + ".")
	}
	return own, nil
}

// concernsNamespace is [Resolver.Concerns] for a namespace alone. A resource that does not exist belongs to it if all others of its
// group do.
func (res *Resolver) concernsNamespace(ctx context.Context, f Filter) (func(id string) bool, error) {
	inside, err := res.ListMembers(ctx, Filter{Group: f.Group, Namespace: f.Namespace})
	if err != nil {
		return nil, err
	}
	passes, groups := map[string]bool{}, map[string]bool{}
	for _, r := range inside {
		passes[strings.ToLower(r.ID)] = true
		groups[groupOf(r)] = true
	}

	for group := range groups {
		all, err := res.API.Members(ctx, GroupScope(group), core.ID{}, core.ID{})
		if err != nil {
			return nil, err
		}
		groups[group] = !slices.ContainsFunc(all, func(r arm.Resource) bool { return !isAdministrative(r) && !passes[strings.ToLower(r.ID)] })
	}
	return func(text string) bool {
		id, _ := core.ParseID(text) // An invalid id is in no group.
		return passes[id.Key()] || groups[strings.ToLower(id.Group())]
	}, nil
}

// Applications returns the applications that pass a filter.
func (res *Resolver) Applications(ctx context.Context, f Filter) ([]Resource, error) {
	all, err := res.ListApplications(ctx, f)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, res.CheckEnvironment(ctx, f)
	}
	return res.locate(ctx, all...)
}

// OnlyApplication returns what a command without a name is about: the application that the filter names, or else the only one that
// passes it. Among several, the current environment and then the preferred namespace decide.
func (res *Resolver) OnlyApplication(ctx context.Context, f Filter) (Resource, error) {
	if f.Application != "" {
		return res.Lookup(ctx, f, []string{f.Application}, Application)
	}
	all, err := res.Applications(ctx, f)
	if err != nil {
		return Resource{}, err
	}
	all, err = res.PreferCurrent(f, Application.Noun, all)
	if err != nil {
		return Resource{}, err
	}
	all, err = res.preferNamespace(ctx, f, all)
	if err != nil {
		return Resource{}, err
	}

	switch len(all) {
	case 0:
		return Resource{}, NoApplication(f)
	case 1:
		res.notify("Using application " + all[0].Name + ".")
		return all[0], nil
	}
	const maxListed = 20
	list := ""
	for _, r := range all[:min(len(all), maxListed)] {
		list += "\n  " + r.Name + " (" + r.location(Filter{}) + ")"
	}
	return Resource{}, exit.Usagef("there are %d applications: name one, or select it with --namespace or --environment "+
		"(see radial app list):%s", len(all), list)
}

// NoApplication returns the error for a filter that no application passes.
func NoApplication(f Filter) error {
	where := ""
	if f.Namespace != "" {
		where += " in namespace " + f.Namespace
	}
	if f.Environment != "" {
		where += " in " + Filter{Environment: f.Environment}.String()
	}
	if f.Group != AnyGroup {
		where += " in group " + f.Group
	}
	return core.Errorf(core.CodeNotFound, "there is no application%s that you may read (see radial app list)", where)
}
