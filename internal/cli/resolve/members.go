package resolve

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
)

// Filter tells namesakes apart. Environment and Application are names or ids, and an empty field allows all.
type Filter struct {
	Group, Environment, Application string
	// ReadOnly means that the command changes nothing, so that a name may be found outside the current environment.
	ReadOnly bool
}

// ApplicationName returns NAME if an argument has the form app/NAME.
func ApplicationName(arg string) (name string, ok bool) {
	kind, name, _ := strings.Cut(arg, "/")
	if strings.HasPrefix(strings.ToLower(name), "planes/") {
		name = "/" + name
	}
	return name, name != "" && slices.Contains([]string{"app", "apps", "application", "applications"}, strings.ToLower(kind))
}

// FindApplication finds an application by its name, its id or app/NAME.
func (res *Resolver) FindApplication(ctx context.Context, f Filter, name string) (Resource, error) {
	if short, ok := ApplicationName(name); ok {
		name = short
	}
	types, err := res.typesOfKind(ctx, Application)
	if err != nil {
		return Resource{}, err
	}
	all, err := res.candidates(ctx, f.Group, name, types...)
	if err != nil {
		return Resource{}, err
	}
	list := "radial app list"
	if f.Group != AnyGroup {
		list += " -g " + f.Group
	}
	f.Application = ""
	return res.pickIn(ctx, all, f, Application.Noun, name, list)
}

// FindOfType returns the id of a resource. It may not exist, if the filter has nothing but a group.
func (res *Resolver) FindOfType(ctx context.Context, f Filter, resourceType, name string) (core.ID, error) {
	t, err := res.FindType(ctx, resourceType)
	if err != nil {
		return core.ID{}, err
	}
	if f.Group != AnyGroup && f.Environment == "" && f.Application == "" {
		return core.GroupID(f.Group).Resource(t.Name, name), nil
	}
	all, err := res.candidates(ctx, f.Group, name, t)
	if err != nil {
		return core.ID{}, err
	}
	r, err := res.pickIn(ctx, all, f, t.Name, name, "radial resource list "+t.Name)
	return r.ParsedID, err
}

// FindMember finds a workload or a resource of any type by its name.
func (res *Resolver) FindMember(ctx context.Context, f Filter, name string) (Resource, error) {
	all, err := res.API.Members(ctx, GroupScope(f.Group), core.ID{}, core.ID{})
	if err != nil {
		return Resource{}, err
	}
	all = slices.DeleteFunc(all, func(r arm.Resource) bool {
		return core.IsApplication(r.Type) || core.IsEnvironment(r.Type) || graph.IsAdministrative(r.Type)
	})
	for i, r := range all {
		if hasName(r, name) {
			if all[i], err = res.get(ctx, r.ID); err != nil {
				return Resource{}, err
			}
		}
	}
	return res.pickIn(ctx, all, f, "resource", name, "radial graph")
}

func (res *Resolver) get(ctx context.Context, text string) (arm.Resource, error) {
	id, t, err := res.Target(ctx, Filter{}, []string{text})
	if err != nil {
		return arm.Resource{}, err
	}
	r, _, err := res.API.Get(ctx, id, t.Version())
	if err != nil {
		return arm.Resource{}, err
	}
	return *r, nil
}

// InEnvironment reports whether a resource names an environment, which is a name or an id. An empty one matches all.
func InEnvironment(r arm.Resource, environment string) bool {
	return refersTo(core.StringAt(r.Properties, "environment"), environment)
}

func refersTo(id, nameOrID string) bool {
	return nameOrID == "" || strings.EqualFold(id, nameOrID) || strings.EqualFold(ui.NameFromID(id), nameOrID)
}

// pickIn is like [Resolver.pick] for the resources that pass a filter. Its errors say where the namesakes are.
func (res *Resolver) pickIn(ctx context.Context, all []arm.Resource, f Filter, noun, name, listCommand string) (Resource, error) {
	var found []placed
	var others []string
	for _, r := range all {
		if !hasNameOrID(r, name) {
			continue
		}
		environment, application := core.StringAt(r.Properties, "environment"), core.StringAt(r.Properties, "application")
		if environment == "" && application != "" {
			parent, _ := res.get(ctx, application) // The environment stays unknown to a user who may not read the application.
			environment = core.StringAt(parent.Properties, "environment")
		}
		if refersTo(environment, f.Environment) && refersTo(application, f.Application) {
			found = append(found, placed{r, environment})
		} else {
			others = append(others, f.placeOf(environment, application))
		}
	}
	found, err := res.narrow(f, found, noun, name)
	switch {
	case err != nil:
		return Resource{}, err
	case len(found) == 1:
		return res.pick(ctx, []arm.Resource{found[0].Resource}, noun, name, listCommand, hasNameOrID)
	case len(found) > 1:
		var chosen []string
		for _, r := range found {
			chosen = append(chosen, "\n  "+r.ID+" (environment "+cmp.Or(ui.NameFromID(r.environment), "unknown")+")")
		}
		return Resource{}, exit.Usagef("more than one %s is named %q: specify --environment or --group, or use one of these ids:%s",
			noun, name, strings.Join(chosen, ""))
	case len(others) > 0:
		return Resource{}, core.Errorf(core.CodeNotFound, "%s %q does not exist in %s, but only in %s", noun, name, f,
			strings.Join(slices.Compact(slices.Sorted(slices.Values(others))), ", "))
	}
	return Resource{}, NotFound(noun, name, Names(all), listCommand)
}

// placeOf says where a resource is, in the terms of the filter.
func (f Filter) placeOf(environment, application string) string {
	place := Filter{Environment: environment}
	if f.Application != "" {
		place.Application = application
	}
	return cmp.Or(place.String(), "an unknown environment")
}

// String names the application and the environment of the filter.
func (f Filter) String() string {
	var parts []string
	if f.Application != "" {
		parts = append(parts, "application "+ui.NameFromID(f.Application))
	}
	if f.Environment != "" {
		parts = append(parts, "environment "+ui.NameFromID(f.Environment))
	}
	return strings.Join(parts, " of ")
}
