package resolve

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/schema/outline"
	"github.com/radial-project/radial/internal/engine/stack"
)

// Type is a type that is registered in the control plane.
type Type struct {
	Name string `json:"name"`
	arm.ResourceType
}

// Argument implements [ui.Named].
func (t Type) Argument() string { return t.Name }

// Versions returns the API versions of the type, sorted by name.
func (t Type) Versions() []string { return slices.Sorted(maps.Keys(t.APIVersions)) }

// Version returns the API version to use in requests: the default version, or else the newest.
func (t Type) Version() string {
	if t.DefaultAPIVersion != "" {
		return t.DefaultAPIVersion
	}
	if all := t.Versions(); len(all) > 0 {
		return all[len(all)-1]
	}
	return setup.CoreVersion
}

// Outline returns the outline of the schema of [Type.Version]. It is zero if the server returns no schema.
func (t Type) Outline() outline.Outline {
	o, _ := outline.Read(t.APIVersions[t.Version()].Schema)
	return o
}

// TypesOf returns the types of a resource provider, sorted by name.
func TypesOf(p arm.Provider) []Type {
	var types []Type
	for _, name := range slices.Sorted(maps.Keys(p.ResourceTypes)) {
		types = append(types, Type{Name: p.Name + "/" + name, ResourceType: p.ResourceTypes[name]})
	}
	return types
}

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

// FindTypes returns the type with a full name, or all types with that last segment. Matching is case-insensitive, and aliases
// count as types.
func (res *Resolver) FindTypes(ctx context.Context, name string) ([]Type, error) {
	all, err := res.Types(ctx)
	if err != nil {
		return nil, err
	}
	found := keep(all, func(t Type) bool {
		// Applications.Link contains only aliases, so short names never refer to it.
		return strings.EqualFold(t.Name, name) || IsType(name, t.Name) && !strings.HasPrefix(t.Name, "Applications.Link/")
	})
	if len(found) == 0 {
		return nil, notFoundNear("resource type", name, manifest.NearestTypes(name, typeNames(all)), "radial resource-type list")
	}
	return found, nil
}

// FindType is [Resolver.FindTypes] for a name that must have one meaning.
func (res *Resolver) FindType(ctx context.Context, name string) (Type, error) {
	found, err := res.FindTypes(ctx, name)
	if err != nil {
		return Type{}, err
	} else if len(found) > 1 {
		return Type{}, exit.Usagef("more than one resource type is named %q: specify one of %s", name, strings.Join(typeNames(found), ", "))
	}
	return found[0], nil
}

// stackType has the API version of stacks that the client decodes.
var stackType = Type{Name: stack.Type, ResourceType: arm.ResourceType{DefaultAPIVersion: client.APIVersionStacks}}

// typesOfKind returns the types of a kind, and none for Member.
func (res *Resolver) typesOfKind(ctx context.Context, kind Kind) ([]Type, error) {
	switch kind {
	case Member:
		return nil, nil
	case Stack:
		return []Type{stackType}, nil
	}
	all, err := res.Types(ctx)
	return keep(all, func(t Type) bool { return KindOf(t.Name) == kind }), err
}

// versionOf returns the API version to use in requests for a resource.
func (res *Resolver) versionOf(ctx context.Context, id core.ID) (string, error) {
	if KindOf(id.Type()) == Stack {
		return stackType.Version(), nil
	}
	t, err := res.FindType(ctx, id.Type())
	return t.Version(), err
}

func typeNames(types []Type) []string {
	var names []string
	for _, t := range types {
		names = append(names, t.Name)
	}
	return names
}
