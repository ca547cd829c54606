package server

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/auth"
	"github.com/radial-project/radial/internal/controlplane/deployment"
	"github.com/radial-project/radial/internal/controlplane/manifest"
	"github.com/radial-project/radial/internal/controlplane/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// recipePolicy limits what recipes do in the control plane.
type recipePolicy struct {
	store store.Reader
	types *manifest.Registry
}

// recipeMay decides what the recipe of a resource may do in the control plane. The
// Owner of any resource group can write a recipe, and anybody its parameters, so
// the ids in the properties that it writes are checked as well.
func (s *recipePolicy) recipeMay(ctx context.Context, of core.Resource, a resource.Access, id core.ID, properties map[string]any) error {
	if err := s.recipeMayAccess(ctx, of, a, id); err != nil {
		return err
	}
	for _, link := range auth.Links(properties) {
		access := resource.AccessSecrets
		if link.Verb == auth.Read {
			access = resource.AccessRead
		}
		refused := s.recipeMayAccess(ctx, of, access, link.ID)
		if refused == nil || namesLink(of, link) {
			continue
		}
		environment, _, err := s.store.Get(ctx, of.Environment)
		if err != nil {
			return err
		}
		if !namesLink(environment, link) {
			return core.Errorf(core.CodeOf(refused), "%s names an id that neither %s nor its environment passes to the recipe: %w",
				id, of.ID, refused).WithTarget(link.ID.String())
		}
	}
	return nil
}

// namesLink reports whether a stored resource names an id in a place that takes the
// same access or more. Whoever wrote the resource has then shown the right to it.
func namesLink(r core.Resource, link auth.Link) bool {
	var properties map[string]any
	if json.Unmarshal(r.Properties, &properties) != nil {
		return false
	}
	return slices.ContainsFunc(auth.Links(properties), func(named auth.Link) bool {
		return named.ID.Equal(link.ID) && (named.Verb == auth.Secrets || link.Verb == auth.Read)
	})
}

// recipeMayAccess lets a recipe read the environment and the application of its
// resource, and use the resource's own group. It may not write governed types, nor
// use the resources that objects of other namespaces own.
func (s *recipePolicy) recipeMayAccess(ctx context.Context, of core.Resource, a resource.Access, id core.ID) error {
	if name, ok := s.types.Canonical(id.Type()); ok {
		id = id.WithType(name)
	}
	writes := a == resource.AccessWrite || a == resource.AccessDelete
	switch {
	case a == resource.AccessRead && (id.Equal(of.Environment) || id.Equal(of.Application) || id.Equal(of.ID.Scope())):
		return nil
	case !id.Scope().Equal(of.ID.Scope()):
		return core.Errorf(core.CodeForbidden, "a recipe may use resources of its resource's own group %s, and %s is in another",
			of.ID.Scope(), id).WithTarget(id.String())
	case writes && (auth.Governs(id.Type()) || deployment.IsDeployment(id) || deployment.IsStack(id)):
		return core.Errorf(core.CodeForbidden, "a recipe may not write %s: resources of type %s decide over others, "+
			"or have routes of their own", id, id.Type()).WithTarget(id.String())
	case of.Owner.IsZero() || a == resource.AccessRead:
		return nil
	}
	r, _, err := s.store.Get(ctx, id)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return nil
	case err != nil || r.Owner.IsZero() || r.Admits(of.Owner.In()):
		return err
	}
	return core.Errorf(core.CodeForbidden, "%s belongs to an object of namespace %s, and the recipe runs for one of namespace %s",
		id, r.Owner.In(), of.Owner.In()).WithTarget(id.String())
}
