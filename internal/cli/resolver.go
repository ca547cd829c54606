package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/core"
)

// resolver finds the types, resources and operations that users name, and suggests similar names for missing ones.
type resolver struct {
	api    *client.Client
	getenv func(string) string
	known  []resourceType // cached by types
}

// coreKind is a kind of resource that has a type in both Applications.Core and Radius.Core.
type coreKind struct{ noun, command string }

var (
	applicationKind = coreKind{noun: "application", command: "app"}
	environmentKind = coreKind{noun: "environment", command: "env"}
)

// anyGroup, as the name of a resource group, makes a search cover the whole plane.
const anyGroup = ""

// groupScope is the scope to search: the resource group, or the plane for anyGroup.
func groupScope(group string) core.ID {
	if group == anyGroup {
		return plane
	}
	return core.GroupID(group)
}

// groupOrDefault is the resource group in which a resource is created.
func groupOrDefault(group string) core.ID { return core.GroupID(cmp.Or(group, setup.DefaultName)) }

// types returns all resource types of the control plane, sorted by name.
func (res *resolver) types(ctx context.Context) ([]resourceType, error) {
	if res.known != nil {
		return res.known, nil
	}
	namespaces, err := res.api.Providers(ctx)
	if err != nil {
		return nil, err
	}
	for _, n := range namespaces {
		res.known = append(res.known, typesOf(n)...)
	}
	slices.SortFunc(res.known, func(a, b resourceType) int { return cmp.Compare(a.Name, b.Name) })
	return res.known, nil
}

// findType finds a type by its full name, or by its last segment if that is unique. Matching is
// case-insensitive, and aliases count as types.
func (res *resolver) findType(ctx context.Context, name string) (resourceType, error) {
	all, err := res.types(ctx)
	if err != nil {
		return resourceType{}, err
	}
	var found []resourceType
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
		return resourceType{}, usagef("more than one resource type is named %q: specify one of %s", name, strings.Join(typeNames(found), ", "))
	}
	return resourceType{}, notFoundNear("resource type", name, manifest.NearestTypes(name, typeNames(all)), "radial resource-type list")
}

func typeNames(types []resourceType) []string {
	var names []string
	for _, t := range types {
		names = append(names, t.Name)
	}
	return names
}

func (res *resolver) findProvider(ctx context.Context, name string) (arm.Provider, error) {
	all, err := res.api.Providers(ctx)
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
	return arm.Provider{}, notFound("resource provider", name, known, "radial resource-provider list")
}

// lister reads resources from the collection at path.
type lister func(ctx context.Context, path, apiVersion string) ([]arm.Resource, error)

// gather reads the collections of some types in a group, and sorts the resources by name.
func gather(ctx context.Context, read lister, group string, types []resourceType) ([]arm.Resource, error) {
	var all []arm.Resource
	for _, t := range types {
		list, err := read(ctx, groupScope(group).Resource(t.Name, "").String(), t.version())
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b arm.Resource) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}

// list lists the resources of some types in a group, sorted by name.
func (res *resolver) list(ctx context.Context, group string, types ...resourceType) ([]arm.Resource, error) {
	return gather(ctx, res.api.List, group, types)
}

// candidates returns the resources of some types in a group from which [resolver.pick] selects by name or id. If none
// matches, it returns a sample for suggestions.
func (res *resolver) candidates(ctx context.Context, group, nameOrID string, types ...resourceType) ([]arm.Resource, error) {
	named, err := gather(ctx, func(ctx context.Context, path, apiVersion string) ([]arm.Resource, error) {
		return res.api.Named(ctx, path, apiVersion, nameFromID(nameOrID))
	}, group, types)
	if err != nil || len(named) > 0 {
		return named, err
	}
	return gather(ctx, res.api.Sample, group, types)
}

// typesOfKind returns the types of applications or of environments.
func (res *resolver) typesOfKind(ctx context.Context, kind coreKind) ([]resourceType, error) {
	types, err := res.types(ctx)
	return slices.DeleteFunc(slices.Clone(types), func(t resourceType) bool {
		return t.Name != "Applications.Core/"+kind.noun+"s" && t.Name != "Radius.Core/"+kind.noun+"s"
	}), err
}

// listKind lists the applications or the environments of a group.
func (res *resolver) listKind(ctx context.Context, kind coreKind, group string) ([]arm.Resource, error) {
	types, err := res.typesOfKind(ctx, kind)
	if err != nil {
		return nil, err
	}
	return res.list(ctx, group, types...)
}

// findKind finds one application or environment by name or id. It returns a usage error if the name is
// ambiguous.
func (res *resolver) findKind(ctx context.Context, kind coreKind, group, name string) (resolvedResource, error) {
	types, err := res.typesOfKind(ctx, kind)
	if err != nil {
		return resolvedResource{}, err
	}
	all, err := res.candidates(ctx, group, name, types...)
	if err != nil {
		return resolvedResource{}, err
	}
	listCommand := "radial " + kind.command + " list"
	if group != anyGroup {
		listCommand += " -g " + group
	}
	r, err := res.pick(ctx, all, kind.noun, name, listCommand, hasNameOrID)
	if kind == environmentKind && core.IsCode(err, core.CodeNotFound) {
		if current, _ := res.currentEnvironment(); current != "" && strings.EqualFold(current, name) {
			return resolvedResource{}, core.Errorf(core.CodeNotFound, "the current environment %q in group %q no longer exists: "+
				"run radial env switch NAME or radial env switch --unset",
				nameFromID(name), groupFromID(name))
		}
	}
	return r, err
}

// target resolves the arguments TYPE NAME, or a single id, to a resource id and its type.
func (res *resolver) target(ctx context.Context, group string, args []string) (core.ID, resourceType, error) {
	if len(args) == 1 {
		id, err := parseResourceID(args[0])
		if err != nil {
			return id, resourceType{}, err
		}
		t, err := res.findType(ctx, id.Type())
		return id, t, err
	}
	t, err := res.findType(ctx, args[0])
	if err != nil {
		return core.ID{}, resourceType{}, err
	}
	if group != "" {
		return core.GroupID(group).Resource(t.Name, args[1]), t, nil
	}
	// Without a group, the name must be unique across all groups.
	all, err := res.candidates(ctx, anyGroup, args[1], t)
	if err != nil {
		return core.ID{}, t, err
	}
	r, err := res.pick(ctx, all, t.Name, args[1], "radial resource list "+t.Name, hasName)
	return r.id, t, err
}

func parseResourceID(arg string) (core.ID, error) {
	id, err := core.ParseID(arg)
	if err != nil || !id.IsResource() {
		return core.ID{}, usagef("%q is not a resource id: specify TYPE NAME or a full id", arg)
	}
	return id, nil
}

// checkTarget is the PreRunE of commands that accept TYPE NAME or an id. It rejects an invalid id before
// connecting.
func checkTarget(_ *cobra.Command, args []string) (err error) {
	if len(args) == 1 {
		_, err = parseResourceID(args[0])
	}
	return err
}

// resolvedResource is a resource that was found by name, with the id and API version to use in requests.
type resolvedResource struct {
	*arm.Resource
	id      core.ID
	version string
}

// pick returns the only resource that matches a name. The error for a missing one refers to listCommand.
func (res *resolver) pick(ctx context.Context, all []arm.Resource, noun, name, listCommand string,
	matches func(arm.Resource, string) bool,
) (resolvedResource, error) {
	var found *arm.Resource
	var ids []string
	for _, r := range all {
		if matches(r, name) {
			found, ids = &r, append(ids, r.ID)
		}
	}
	switch len(ids) {
	case 0:
		return resolvedResource{}, notFound(noun, name, names(all), listCommand)
	case 1:
		id, err := core.ParseID(found.ID)
		if err != nil {
			return resolvedResource{}, err
		}
		t, err := res.findType(ctx, id.Type())
		return resolvedResource{Resource: found, id: id, version: t.version()}, err
	}
	return resolvedResource{}, usagef("more than one %s is named %q: specify --group or use one of these ids:\n  %s", noun, name,
		strings.Join(ids, "\n  "))
}

func hasName(r arm.Resource, name string) bool { return strings.EqualFold(r.Name, name) }

func hasNameOrID(r arm.Resource, name string) bool {
	return hasName(r, name) || strings.EqualFold(r.ID, name)
}

// notFound returns a NotFound error that suggests similar names and the command that lists all of them.
func notFound(what, name string, known []string, list string) error {
	return notFoundNear(what, name, core.Nearest(name, known), list)
}

func notFoundNear(what, name string, near []string, list string) error {
	msg := fmt.Sprintf("%s %q does not exist", what, name)
	if len(near) > 0 {
		msg += ": did you mean " + strings.Join(near, " or ") + "?"
	}
	return core.Errorf(core.CodeNotFound, "%s (see %s)", msg, list)
}

func (res *resolver) groups(ctx context.Context) ([]arm.Resource, error) {
	return res.api.List(ctx, plane.String()+"/resourceGroups", setup.GroupVersion)
}

// findGroup gets a resource group. If it does not exist, the error suggests similar names.
func (res *resolver) findGroup(ctx context.Context, name string) (*arm.Resource, error) {
	r, _, err := res.api.Get(ctx, core.GroupID(name), setup.GroupVersion)
	if !core.IsCode(err, core.CodeNotFound) {
		return r, err
	}
	all, err := res.groups(ctx)
	if err != nil {
		return nil, err
	}
	return nil, notFound("group", name, names(all), "radial group list")
}

func names(all []arm.Resource) []string {
	var names []string
	for _, r := range all {
		names = append(names, r.Name)
	}
	return names
}

// findOperation finds an operation by its id or by a unique prefix of it.
func (res *resolver) findOperation(ctx context.Context, name string) (arm.Operation, error) {
	op, err := res.api.Operation(ctx, name)
	if !core.IsCode(err, core.CodeNotFound) {
		return op, err
	}
	err = core.Errorf(core.CodeNotFound,
		"operation %q does not exist or has expired (see radial operation list)", name)
	const shortest, longest = 4, 36
	if len(name) < shortest || len(name) >= longest {
		return op, err
	}
	all, listErr := res.api.Operations(ctx, client.OperationQuery{Limit: 1000})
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
	return op, usagef("%d operation ids start with %q: use a longer prefix", len(found), name)
}

// currentEnvironment returns the id that radial env switch stored for this control plane, or "" if there is
// none.
func (res *resolver) currentEnvironment() (string, error) {
	file, err := loadContexts(res.getenv)
	if err != nil || file == nil {
		return "", err
	}
	return file.Environments[res.api.URL()], nil
}

// findEnvironment finds the named environment or, if name is empty, the current one.
func (res *resolver) findEnvironment(ctx context.Context, group, name string) (resolvedResource, error) {
	name, err := res.environmentOrDefault(name)
	if err != nil {
		return resolvedResource{}, err
	}
	return res.findKind(ctx, environmentKind, group, name)
}

// environmentOrDefault returns the named environment, falling back to the current one and then to "default".
func (res *resolver) environmentOrDefault(named string) (string, error) {
	if named != "" {
		return named, nil
	}
	current, err := res.currentEnvironment()
	return cmp.Or(current, setup.DefaultName), err
}

// plane is the id of the plane that resources live in.
var plane = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}
