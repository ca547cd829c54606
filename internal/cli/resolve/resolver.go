// Package resolve turns what users type into resources, types and operations, for every command. [Parse] reads the spellings of
// a name, and [Resolver.Find] looks it up with the flags in a [Filter] and with the current environment.
package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

// Resolver finds the types, resources and operations that users name, and suggests similar names for missing ones.
type Resolver struct {
	API *client.Client
	// AllEnvironments is the value of --all-environments, with which [Resolver.Choose] has no effect.
	AllEnvironments bool

	getenv func(string) string
	notify func(message string)
	known  []Type // cached by Types
	// announced is the environment of the last call of Announce.
	announced string
	// environment is the last result of EnvironmentFor.
	environment Resource
	// located caches the results of EnvironmentsByID for the resources that it has read.
	located map[string]string
	// readsGroup caches whether a role lets the user read a group, by its key.
	readsGroup map[string]bool
	// warnedOfEnvironments is set by warnOfUnreadEnvironments.
	warnedOfEnvironments bool
}

// New returns a resolver that finds the current environment through getenv, and calls notify when it has used that environment to resolve a
// name.
func New(api *client.Client, getenv func(string) string, notify func(message string)) *Resolver {
	return &Resolver{API: api, getenv: getenv, notify: notify, located: map[string]string{}, readsGroup: map[string]bool{}}
}

// AnyGroup, as the name of a resource group, makes a search cover the whole plane.
const AnyGroup = ""

// GroupScope is the scope to search: the resource group, or the plane for AnyGroup.
func GroupScope(group string) core.ID {
	if group == AnyGroup {
		return Plane
	}
	return core.GroupID(group)
}

// GroupOrDefault is the resource group in which a resource is created.
func GroupOrDefault(group string) core.ID { return core.GroupID(cmp.Or(group, setup.DefaultName)) }

// FindProvider finds a resource provider by its case-insensitive name.
func (res *Resolver) FindProvider(ctx context.Context, name string) (arm.Provider, error) {
	all, err := res.API.Providers(ctx)
	if err != nil {
		return arm.Provider{}, err
	}
	var known []string
	for _, p := range all {
		if strings.EqualFold(p.Name, name) {
			return p, nil
		}
		known = append(known, p.Name)
	}
	return arm.Provider{}, NotFound("resource provider", name, known, "radial resource-provider list")
}

// Lister reads resources from the collection at path.
type Lister func(ctx context.Context, path, apiVersion string) ([]arm.Resource, error)

// Gather reads the collections of some types in a group, and sorts the resources by name.
func Gather(ctx context.Context, read Lister, group string, types []Type) ([]arm.Resource, error) {
	var all []arm.Resource
	for _, t := range types {
		list, err := read(ctx, GroupScope(group).Resource(t.Name, "").String(), t.Version())
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, compareNames)
	return all, nil
}

func compareNames(a, b arm.Resource) int {
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
}

// List lists the resources of some types in a group, sorted by name.
func (res *Resolver) List(ctx context.Context, group string, types ...Type) ([]arm.Resource, error) {
	return Gather(ctx, res.API.List, group, types)
}

// ListKind lists the applications, the environments or the recipe packs of a group.
func (res *Resolver) ListKind(ctx context.Context, kind Kind, group string) ([]arm.Resource, error) {
	types, err := res.typesOfKind(ctx, kind)
	if err != nil {
		return nil, err
	}
	return res.List(ctx, group, types...)
}

// NotFound returns a NotFound error that suggests similar names and the command that lists all of them.
func NotFound(what, name string, known []string, list string) error {
	return notFoundNear(what, name, nearest(name, known), list)
}

func nearest(name string, known []string) []string {
	return core.Nearest(name, slices.Compact(slices.Sorted(slices.Values(known))))
}

func notFoundNear(what, name string, near []string, list string) error {
	msg := fmt.Sprintf("%s %q does not exist", what, name)
	if len(near) > 0 {
		msg += ": did you mean " + strings.Join(near, " or ") + "?"
	}
	return core.Errorf(core.CodeNotFound, "%s (see %s)", msg, list)
}

// Groups lists the resource groups.
func (res *Resolver) Groups(ctx context.Context) ([]arm.Resource, error) {
	return res.API.List(ctx, Plane.String()+"/resourceGroups", setup.GroupVersion)
}

// FindGroup gets a resource group. If it does not exist, the error suggests similar names.
func (res *Resolver) FindGroup(ctx context.Context, name string) (*arm.Resource, error) {
	r, _, err := res.API.Get(ctx, core.GroupID(name), setup.GroupVersion)
	if !core.IsCode(err, core.CodeNotFound) {
		return r, err
	}
	all, err := res.Groups(ctx)
	if err != nil {
		return nil, err
	}
	return nil, NotFound("group", name, Names(all), "radial group list")
}

// Title is [ui.Title] for the id of an adopted workload's resource, and [ui.Describe] for any other.
func (res *Resolver) Title(ctx context.Context, id, group string) string {
	if parsed, _ := core.ParseID(id); strings.EqualFold(parsed.Type(), workloadType) { // An invalid id has no type.
		r, err := res.get(ctx, id)
		if err != nil {
			return ui.Describe(id, group)
		}
		if r.Owner != nil {
			return ui.Title(&r)
		}
	}
	return ui.Describe(id, group)
}

// Names returns the names of resources.
func Names(all []arm.Resource) []string {
	var names []string
	for _, r := range all {
		names = append(names, r.Name)
	}
	return names
}

// FindOperation finds an operation by its id or by a unique prefix of it.
func (res *Resolver) FindOperation(ctx context.Context, name string) (arm.Operation, error) {
	op, err := res.API.Operation(ctx, name)
	if !core.IsCode(err, core.CodeNotFound) {
		return op, err
	}
	err = core.Errorf(core.CodeNotFound,
		"operation %q does not exist or has expired (see radial operation list)", name)
	const shortest, longest = 4, 36
	if len(name) < shortest || len(name) >= longest {
		return op, err
	}
	all, listErr := res.API.Operations(ctx, client.OperationQuery{Limit: 1000})
	if listErr != nil {
		return op, listErr
	}
	var found []arm.Operation
	for _, o := range all {
		if strings.HasPrefix(o.Name, strings.ToLower(name)) {
			found = append(found, o)
		}
	}
	switch len(found) {
	case 0:
		return op, err
	case 1:
		return found[0], nil
	}
	return op, exit.Usagef("%d operation ids start with %q: use a longer prefix", len(found), name)
}

// Plane is the id of the plane that resources live in.
var Plane = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}

// PackType is the type of recipe packs.
const PackType = "Radius.Core/recipePacks"

// LoadContexts reads the contexts file. It returns nil if there is no home directory to look in.
func LoadContexts(getenv func(string) string) (*contexts.File, error) {
	path, err := contexts.Path(getenv)
	if err != nil {
		return nil, nil
	}
	return contexts.Load(path)
}
