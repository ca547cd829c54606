package confine

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// RecipeAccess limits what recipes do in the control plane.
type RecipeAccess struct {
	Store store.Reader
	Types *manifest.Registry
	// HasOwnAPI reports whether an id is that of a deployment or a stack.
	HasOwnAPI func(core.ID) bool
}

// Authorize checks an access by the recipe of a resource. The Owner of any resource group can write a recipe,
// and any user can set its parameters, so the IDs in the properties that the recipe writes are checked too.
func (s *RecipeAccess) Authorize(ctx context.Context, owner core.Resource, a resource.Access, id core.ID, properties map[string]any) error {
	if err := s.checkAccess(ctx, owner, a, id); err != nil {
		return err
	}
	for _, link := range auth.Links(properties) {
		access := resource.AccessSecrets
		if link.Verb == auth.Read {
			access = resource.AccessRead
		}
		denied := s.checkAccess(ctx, owner, access, link.ID)
		if denied == nil || hasLink(owner, link) {
			continue
		}
		environment, _, err := s.Store.Get(ctx, owner.Environment)
		if err != nil {
			return err
		}
		if !hasLink(environment, link) {
			return core.Errorf(core.CodeOf(denied), "%s references an ID that neither %s nor its environment passes to the recipe: %w",
				id, owner.ID, denied).WithTarget(link.ID.String())
		}
	}
	return nil
}

// hasLink reports whether a stored resource references the link's ID in a property that requires at least the
// same access. If so, the resource's author was already authorized for that access.
func hasLink(r core.Resource, link auth.Link) bool {
	var properties map[string]any
	if json.Unmarshal(r.Properties, &properties) != nil {
		return false
	}
	return slices.ContainsFunc(auth.Links(properties), func(named auth.Link) bool {
		return named.ID.Equal(link.ID) && (named.Verb == auth.Secrets || link.Verb == auth.Read)
	})
}

// checkAccess lets a recipe read its resource's environment and application, and use its resource's group. A
// recipe must not write governed types or use resources owned by objects in other namespaces.
func (s *RecipeAccess) checkAccess(ctx context.Context, owner core.Resource, a resource.Access, id core.ID) error {
	if name, ok := s.Types.Canonical(id.Type()); ok {
		id = id.WithType(name)
	}
	writes := a == resource.AccessWrite || a == resource.AccessDelete
	switch {
	case a == resource.AccessRead && (id.Equal(owner.Environment) || id.Equal(owner.Application) || id.Equal(owner.ID.Scope())):
		return nil
	case !id.Scope().Equal(owner.ID.Scope()):
		return core.Errorf(core.CodeForbidden, "a recipe may only use resources in its resource's own group %s, but %s is in another group",
			owner.ID.Scope(), id).WithTarget(id.String())
	case writes && (auth.Governs(id.Type()) || s.HasOwnAPI(id)):
		return core.Errorf(core.CodeForbidden, "a recipe may not write %s: resources of type %s govern other resources "+
			"or have a dedicated API", id, id.Type()).WithTarget(id.String())
	case owner.Owner.IsZero() || a == resource.AccessRead:
		return nil
	}
	r, _, err := s.Store.Get(ctx, id)
	switch {
	case core.IsCode(err, core.CodeNotFound):
		return nil
	case err != nil || r.Owner.IsZero() || r.AllowsNamespace(owner.Owner.ClusterNamespace()):
		return err
	}
	return core.Errorf(core.CodeForbidden, "%s belongs to an object in namespace %s, but the recipe runs for an object in namespace %s",
		id, r.Owner.ClusterNamespace(), owner.Owner.ClusterNamespace()).WithTarget(id.String())
}
