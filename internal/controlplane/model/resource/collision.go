package resource

import (
	"context"
	"fmt"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/store"
)

// checkCollision refuses a planned write whose run would need an object that a namesake in another group has. That is known in
// advance for a built-in type: its recipe has named the namesake's object after the resource, and both runs have one namespace.
func (a *API) checkCollision(ctx context.Context, plan movePlan, r *plannedResource) error {
	p, name := a.provider, r.ID.Name()
	if !r.stored.ID.IsZero() && r.stored.State != core.StateFailed || !p.Types.Builtin(r.ID.Type()) || !p.Types.Provisioned(r.ID.Type()) ||
		!r.knows(propProvisioning, PropRecipe, "extensions") || IsManual(r.properties) || r.properties[PropRecipe] != nil ||
		recipe.NamespaceOf(r.properties) != "" {
		return nil
	}
	to, err := plan.positionAfter(ctx, r)
	if err != nil || to.environment.IsZero() || to.application.IsZero() {
		return err
	}
	if a.opts.Requester.isInMember(p.Cluster) { // Only the write decides where its objects go.
		return nil
	}
	page, err := p.Store.List(ctx, store.Query{Type: r.ID.Type(), Name: name, Environment: to.environment})
	// A caller who may not deploy to the environment must learn nothing about it.
	if err != nil || len(page.Resources) == 0 || a.opts.Allow(ctx, AccessWrite, r.ID, r.properties) != nil {
		return err
	}
	location, err := p.locate(ctx, to, plan.parent)
	for _, other := range page.Resources {
		// An object may as well be named after the application, if that has the name of the resource.
		if err != nil || strings.EqualFold(other.Application.Name(), name) {
			continue
		}
		if plan.resources[other.ID.Key()] != nil || other.State == core.StateDeleting { // It may give the object up in time.
			continue
		}
		var object core.ID
		if object, err = p.objectNamedAfter(ctx, other, location); !object.IsZero() {
			return a.refuseCollision(ctx, r.ID, to, other.ID, object)
		}
	}
	return err
}

// objectNamedAfter returns an object with the name of a resource that its default recipe has created in a location, or the zero ID.
func (p *Provider) objectNamedAfter(ctx context.Context, r core.Resource, location string) (core.ID, error) {
	status, err := ReadStatus(r)
	if err != nil || status.Recipe != nil && status.Recipe.Name != recipe.DefaultName {
		return core.ID{}, err
	}
	outputs, err := p.Store.Outputs(ctx, r.ID)
	for _, o := range outputs {
		if id := o.ID; o.Managed && o.State == core.OutputCreated && strings.EqualFold(id.Plane.Type, "kubernetes") && len(id.Scopes) == 1 &&
			strings.EqualFold(id.Name(), r.ID.Name()) &&
			recipe.Location(extension.Scope{Cluster: id.Plane.Name, Namespace: id.Scopes[0].Name}) == location {
			return id, nil
		}
	}
	return core.ID{}, err
}

// refuseCollision returns the error for a collision. It names the namesake only to a caller who may read that.
func (a *API) refuseCollision(ctx context.Context, id core.ID, at position, other, object core.ID) error {
	holder := "another resource"
	if visible := a.request(ctx, id, "").Visible; visible != nil && visible(other) {
		holder = fmt.Sprintf("%q of group %q", other.Name(), other.Group())
	}
	return core.Errorf(core.CodeConflict, "%s %q needs the %s %s/%s, which %s already has, so nothing is deployed. Rename it, or give "+
		"application %q a namespace of its own: create the namespace, run `radial env update %s --allow-namespace %[9]s`, and add "+
		"`extensions: [{ kind: 'kubernetesNamespace', namespace: '%[9]s' }]` to the application's properties",
		id.Type(), id.Name(), object.Types[0].Type, object.Scopes[0].Name, object.Name(), holder, at.application.Name(),
		at.environment.Name(), lower(id.Group())).WithTarget(id.String())
}
