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

// types returns every type that the control plane knows, by name.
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

// typeNamed finds a type by its full name in any case, or by its last part where that is unique. Other names of
// types are listed beside them.
func (res *resolver) typeNamed(ctx context.Context, name string) (resourceType, error) {
	all, err := res.types(ctx)
	if err != nil {
		return resourceType{}, err
	}
	var found []resourceType
	for _, t := range all {
		if strings.EqualFold(t.Name, name) {
			return t, nil
		}
		// Applications.Link holds other names of types only: nobody means it by a last part.
		if ns, short, _ := strings.Cut(t.Name, "/"); strings.EqualFold(short, name) && ns != "Applications.Link" {
			found = append(found, t)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) > 1:
		return resourceType{}, usagef("more than one resource type is called %q: say which of %s", name, strings.Join(typeNames(found), ", "))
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

func (res *resolver) providerNamed(ctx context.Context, name string) (arm.Provider, error) {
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

// list lists the resources of some types in a group, sorted by name.
func (res *resolver) list(ctx context.Context, group string, types ...resourceType) ([]arm.Resource, error) {
	var all []arm.Resource
	for _, t := range types {
		list, err := res.api.List(ctx, groupScope(group).Resource(t.Name, "").String(), t.version())
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b arm.Resource) int { return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID)) })
	return all, nil
}

// listKind lists the applications or the environments of a group.
func (res *resolver) listKind(ctx context.Context, kind coreKind, group string) ([]arm.Resource, error) {
	types, err := res.types(ctx)
	if err != nil {
		return nil, err
	}
	types = slices.DeleteFunc(slices.Clone(types), func(t resourceType) bool {
		return t.Name != "Applications.Core/"+kind.noun+"s" && t.Name != "Radius.Core/"+kind.noun+"s"
	})
	return res.list(ctx, group, types...)
}

// findKind finds one application or environment by name or id. A name that lives in several groups has to be
// told apart.
func (res *resolver) findKind(ctx context.Context, kind coreKind, group, name string) (resolved, error) {
	all, err := res.listKind(ctx, kind, group)
	if err != nil {
		return resolved{}, err
	}
	listCommand := "radial " + kind.command + " list"
	if group != anyGroup {
		listCommand += " -g " + group
	}
	r, err := res.pick(ctx, all, kind.noun, name, listCommand, hasNameOrID)
	if kind == environmentKind && core.IsCode(err, core.CodeNotFound) {
		if switched, _ := res.switchedTo(); switched != "" && strings.EqualFold(switched, name) {
			return resolved{}, core.Errorf(core.CodeNotFound, "environment %q of group %q, which radial env switch chose, "+
				"does not exist any more: choose another one so, or none by radial env switch --unset",
				nameIn(name), groupIn(name))
		}
	}
	return r, err
}

// target is the resource that TYPE NAME, or an id alone, means.
func (res *resolver) target(ctx context.Context, group string, args []string) (core.ID, resourceType, error) {
	if len(args) == 1 {
		id, err := parseResourceID(args[0])
		if err != nil {
			return id, resourceType{}, err
		}
		t, err := res.typeNamed(ctx, id.Type())
		return id, t, err
	}
	t, err := res.typeNamed(ctx, args[0])
	if err != nil {
		return core.ID{}, resourceType{}, err
	}
	if group != "" {
		return core.GroupID(group).Resource(t.Name, args[1]), t, nil
	}
	// Without a group: the only resource of that name, wherever it is.
	all, err := res.api.Candidates(ctx, plane.Resource(t.Name, "").String(), t.version(), args[1])
	if err != nil {
		return core.ID{}, t, err
	}
	r, err := res.pick(ctx, all, t.Name, args[1], "radial resource list "+t.Name, hasName)
	return r.id, t, err
}

func parseResourceID(arg string) (core.ID, error) {
	id, err := core.ParseID(arg)
	if err != nil || !id.IsResource() {
		return core.ID{}, usagef("%q alone is not the id of a resource: name it as TYPE NAME, or by its whole id", arg)
	}
	return id, nil
}

// checkTarget is the PreRunE of commands that take TYPE NAME or an id. It refuses a bad id without a control plane.
func checkTarget(_ *cobra.Command, args []string) (err error) {
	if len(args) == 1 {
		_, err = parseResourceID(args[0])
	}
	return err
}

// resolved is a resource that was found by name, with the id and the API version to address it by.
type resolved struct {
	*arm.Resource
	id      core.ID
	version string
}

// pick returns the only resource that matches a name. The error for a missing one refers to listCommand.
func (res *resolver) pick(ctx context.Context, all []arm.Resource, noun, name, listCommand string,
	matches func(arm.Resource, string) bool,
) (resolved, error) {
	var found *arm.Resource
	var ids []string
	for _, r := range all {
		if matches(r, name) {
			found, ids = &r, append(ids, r.ID)
		}
	}
	switch len(ids) {
	case 0:
		return resolved{}, notFound(noun, name, names(all), listCommand)
	case 1:
		id, err := core.ParseID(found.ID)
		if err != nil {
			return resolved{}, err
		}
		t, err := res.typeNamed(ctx, id.Type())
		return resolved{Resource: found, id: id, version: t.version()}, err
	}
	return resolved{}, usagef("more than one %s is called %q: say which by --group, or by its id:\n  %s", noun, name,
		strings.Join(ids, "\n  "))
}

func hasName(r arm.Resource, name string) bool { return strings.EqualFold(r.Name, name) }

func hasNameOrID(r arm.Resource, name string) bool {
	return hasName(r, name) || strings.EqualFold(r.ID, name)
}

// notFound says that a name does not exist, which are close to it, and what lists them.
func notFound(what, name string, known []string, list string) error {
	return notFoundNear(what, name, core.Nearest(name, known), list)
}

func notFoundNear(what, name string, near []string, list string) error {
	msg := fmt.Sprintf("%s %q does not exist", what, name)
	if len(near) > 0 {
		msg += ": did you mean " + strings.Join(near, " or ") + "?"
	}
	return core.Errorf(core.CodeNotFound, "%s (%s shows what there is)", msg, list)
}

func (res *resolver) groups(ctx context.Context) ([]arm.Resource, error) {
	return res.api.List(ctx, plane.String()+"/resourceGroups", setup.GroupVersion)
}

// findGroup asks for one group; one that is missing is said with its close names.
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

// oneOperation finds an operation by its id, or by as many of its first letters as no other has.
func (res *resolver) oneOperation(ctx context.Context, name string) (arm.Operation, error) {
	op, err := res.api.Operation(ctx, name)
	if !core.IsCode(err, core.CodeNotFound) {
		return op, err
	}
	err = core.Errorf(core.CodeNotFound,
		"operation %q does not exist, or ended too long ago (radial operation list shows what there is)", name)
	const shortest, longest = 4, 36
	if len(name) < shortest || len(name) >= longest {
		return op, err
	}
	all, failed := res.api.Operations(ctx, client.OperationQuery{Limit: 1000})
	if failed != nil {
		return op, failed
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
	return op, usagef("%d operations begin with %q: say more of the id", len(found), name)
}

// switchedTo is the id of the environment that was switched to on the control plane of this run, "" for none.
func (res *resolver) switchedTo() (string, error) {
	file, err := loadContexts(res.getenv)
	if err != nil || file == nil {
		return "", err
	}
	return file.Environments[res.api.URL()], nil
}

// environmentInUse is what an environment that was not named means: the one that was switched to, else default.
func (res *resolver) environmentInUse(named string) (string, error) {
	if named != "" {
		return named, nil
	}
	switched, err := res.switchedTo()
	return cmp.Or(switched, setup.DefaultName), err
}

// plane is the id of the plane that resources live in.
var plane = core.ID{Plane: core.Segment{Type: "radius", Name: "local"}}
