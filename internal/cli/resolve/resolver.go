// Package resolve turns the names that users type into the ids of resources, types and operations.
package resolve

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
)

// Resolver finds the types, resources and operations that users name, and suggests similar names for missing ones.
type Resolver struct {
	API    *client.Client
	getenv func(string) string
	notify func(message string)
	known  []Type // cached by types
	// announced is the environment of the last call of Announce.
	announced string
}

// New returns a resolver that finds the current environment through getenv, and says through notify when that has decided.
func New(api *client.Client, getenv func(string) string, notify func(message string)) *Resolver {
	return &Resolver{API: api, getenv: getenv, notify: notify}
}

// Kind is a kind of resource that has a type in both Applications.Core and Radius.Core.
type Kind struct{ Noun, command string }

var (
	Application = Kind{Noun: "application", command: "app"}
	Environment = Kind{Noun: "environment", command: "env"}
)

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

// Types returns all resource types of the control plane, sorted by name.
func (res *Resolver) Types(ctx context.Context) ([]Type, error) {
	if res.known != nil {
		return res.known, nil
	}
	namespaces, err := res.API.Providers(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range namespaces {
		res.known = append(res.known, TypesOf(n)...)
	}
	slices.SortFunc(res.known, func(a, b Type) int { return cmp.Compare(a.Name, b.Name) })
	return res.known, nil
}

// ForgetTypes makes the next lookup read the types again.
func (res *Resolver) ForgetTypes() { res.known = nil }

// FindType finds a type by its full name, or by its last segment if that is unique. Matching is
// case-insensitive, and aliases count as types.
func (res *Resolver) FindType(ctx context.Context, name string) (Type, error) {
	all, err := res.Types(ctx)
	if err != nil {
		return Type{}, err
	}
	var found []Type
	for _, t := range all {
		if strings.EqualFold(t.Name, name) {
			return t, nil
		}
		// Applications.Link contains only aliases, so short names never refer to it.
		if ns, short, _ := strings.Cut(t.Name, "/"); strings.EqualFold(short, name) && ns != "Applications.Link" {
			found = append(found, t)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return Type{}, exit.Usagef("more than one resource type is named %q: specify one of %s", name, strings.Join(typeNames(found), ", "))
	}
	return Type{}, notFoundNear("resource type", name, manifest.NearestTypes(name, typeNames(all)), "radial resource-type list")
}

func typeNames(types []Type) []string {
	var names []string
	for _, t := range types {
		names = append(names, t.Name)
	}
	return names
}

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
	slices.SortFunc(all, func(a, b arm.Resource) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}

// List lists the resources of some types in a group, sorted by name.
func (res *Resolver) List(ctx context.Context, group string, types ...Type) ([]arm.Resource, error) {
	return Gather(ctx, res.API.List, group, types)
}

// candidates returns the resources of some types in a group from which [Resolver.pick] selects by name or id. If none
// matches, it returns a sample for suggestions.
func (res *Resolver) candidates(ctx context.Context, group, nameOrID string, types ...Type) ([]arm.Resource, error) {
	named, err := Gather(ctx, func(ctx context.Context, path, apiVersion string) ([]arm.Resource, error) {
		return res.API.Named(ctx, path, apiVersion, ui.NameFromID(nameOrID))
	}, group, types)
	if err != nil || len(named) > 0 {
		return named, err
	}
	return Gather(ctx, res.API.Sample, group, types)
}

// typesOfKind returns the types of applications or of environments.
func (res *Resolver) typesOfKind(ctx context.Context, kind Kind) ([]Type, error) {
	types, err := res.Types(ctx)
	return slices.DeleteFunc(slices.Clone(types), func(t Type) bool {
		return t.Name != "Applications.Core/"+kind.Noun+"s" && t.Name != "Radius.Core/"+kind.Noun+"s"
	}), err
}

// ListKind lists the applications or the environments of a group.
func (res *Resolver) ListKind(ctx context.Context, kind Kind, group string) ([]arm.Resource, error) {
	types, err := res.typesOfKind(ctx, kind)
	if err != nil {
		return nil, err
	}
	return res.List(ctx, group, types...)
}

// FindKind finds one application or environment by name or id. It returns a usage error if the name is
// ambiguous.
func (res *Resolver) FindKind(ctx context.Context, kind Kind, group, name string) (Resource, error) {
	types, err := res.typesOfKind(ctx, kind)
	if err != nil {
		return Resource{}, err
	}
	all, err := res.candidates(ctx, group, name, types...)
	if err != nil {
		return Resource{}, err
	}
	listCommand := "radial " + kind.command + " list"
	if group != AnyGroup {
		listCommand += " -g " + group
	}
	r, err := res.pick(ctx, all, kind.Noun, name, listCommand, hasNameOrID)
	if kind == Environment && core.IsCode(err, core.CodeNotFound) {
		if current, _ := res.CurrentEnvironment(); current != "" && strings.EqualFold(current, name) {
			return Resource{}, core.Errorf(core.CodeNotFound, "the current environment %q in group %q no longer exists: "+
				"run radial env switch NAME or radial env switch --unset",
				ui.NameFromID(name), ui.GroupFromID(name))
		}
	}
	return r, err
}

// Target resolves the arguments TYPE NAME, or a single id, to a resource id and its type.
func (res *Resolver) Target(ctx context.Context, f Filter, args []string) (core.ID, Type, error) {
	if len(args) == 1 {
		if f.Environment != "" {
			return core.ID{}, Type{}, exit.Usagef("--environment cannot be used with an id")
		}
		id, err := ParseResourceID(args[0])
		if err != nil {
			return id, Type{}, err
		}
		t, err := res.FindType(ctx, id.Type())
		return id, t, err
	}
	t, err := res.FindType(ctx, args[0])
	if err != nil {
		return core.ID{}, Type{}, err
	}
	id, err := res.FindOfType(ctx, f, t.Name, args[1])
	return id, t, err
}

// ParseResourceID parses an argument that must be the id of a resource.
func ParseResourceID(arg string) (core.ID, error) {
	id, err := core.ParseID(arg)
	if err != nil || !id.IsResource() {
		return core.ID{}, exit.Usagef("%q is not a resource id: specify TYPE NAME or a full id", arg)
	}
	return id, nil
}

// CheckTarget is the PreRunE of commands that accept TYPE NAME or an id. It rejects an invalid id before
// connecting.
func CheckTarget(_ *cobra.Command, args []string) (err error) {
	if len(args) == 1 {
		_, err = ParseResourceID(args[0])
	}
	return err
}

// Resource is a resource that was found by name, with the id and API version to use in requests.
type Resource struct {
	*arm.Resource
	ParsedID   core.ID
	APIVersion string
}

// pick returns the only resource that matches a name. The error for a missing one refers to listCommand.
func (res *Resolver) pick(ctx context.Context, all []arm.Resource, noun, name, listCommand string,
	matches func(arm.Resource, string) bool,
) (Resource, error) {
	var found *arm.Resource
	var ids []string
	for _, r := range all {
		if matches(r, name) {
			found, ids = &r, append(ids, r.ID)
		}
	}
	switch len(ids) {
	case 0:
		return Resource{}, NotFound(noun, name, Names(all), listCommand)
	case 1:
		id, err := core.ParseID(found.ID)
		if err != nil {
			return Resource{}, err
		}
		t, err := res.FindType(ctx, id.Type())
		return Resource{Resource: found, ParsedID: id, APIVersion: t.Version()}, err
	}
	return Resource{}, exit.Usagef("more than one %s is named %q: specify --group or use one of these ids:\n  %s", noun, name,
		strings.Join(ids, "\n  "))
}

func hasName(r arm.Resource, name string) bool { return strings.EqualFold(r.Name, name) }

func hasNameOrID(r arm.Resource, name string) bool {
	return hasName(r, name) || strings.EqualFold(r.ID, name)
}

// NotFound returns a NotFound error that suggests similar names and the command that lists all of them.
func NotFound(what, name string, known []string, list string) error {
	return notFoundNear(what, name, core.Nearest(name, slices.Compact(slices.Sorted(slices.Values(known)))), list)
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

// CurrentEnvironment returns the id that radial env switch stored for this control plane, or "" if there is
// none.
func (res *Resolver) CurrentEnvironment() (string, error) {
	file, err := LoadContexts(res.getenv)
	if err != nil || file == nil {
		return "", err
	}
	return file.Environments[res.API.URL()], nil
}

// FindEnvironment finds the named environment or, if name is empty, the current one.
func (res *Resolver) FindEnvironment(ctx context.Context, group, name string) (Resource, error) {
	name, err := res.EnvironmentOrDefault(name)
	if err != nil {
		return Resource{}, err
	}
	return res.FindKind(ctx, Environment, group, name)
}

// EnvironmentOrDefault returns the named environment, falling back to the current one and then to "default".
func (res *Resolver) EnvironmentOrDefault(named string) (string, error) {
	if named != "" {
		return named, nil
	}
	current, err := res.CurrentEnvironment()
	return cmp.Or(current, setup.DefaultName), err
}

// Plane is the id of the plane that resources live in.
var Plane = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}

// PackType is the type of recipe packs.
const PackType = "Radius.Core/recipePacks"

// ListPacks lists the recipe packs of a group.
func (res *Resolver) ListPacks(ctx context.Context, group string) ([]arm.Resource, error) {
	t, err := res.FindType(ctx, PackType)
	if err != nil {
		return nil, err
	}
	return res.List(ctx, group, t)
}

// FindPack finds a recipe pack by name or id.
func (res *Resolver) FindPack(ctx context.Context, group, name string) (Resource, error) {
	t, err := res.FindType(ctx, PackType)
	if err != nil {
		return Resource{}, err
	}
	all, err := res.candidates(ctx, group, name, t)
	if err != nil {
		return Resource{}, err
	}
	return res.pick(ctx, all, "recipe pack", name, "radial recipe-pack list", hasNameOrID)
}

// LoadContexts reads the contexts file. It returns nil if there is no home directory to look in.
func LoadContexts(getenv func(string) string) (*contexts.File, error) {
	path, err := contexts.Path(getenv)
	if err != nil {
		return nil, nil
	}
	return contexts.Load(path)
}
