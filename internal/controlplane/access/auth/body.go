package auth

import (
	"context"
	"net/http"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
)

// checkBody runs the checks that the path alone cannot decide: the owner of the resource, and the other
// resources that the body refers to.
func (h *Authorizer) checkBody(w http.ResponseWriter, r *armhttp.Request, identity Identity, required requirement, d Decision) error {
	ctx := r.Context()
	var put wire.Put
	if required.body {
		var err error
		budget.From(ctx).Assign(share.Caller(identity.Name))
		if put, err = readBody(w, r); err != nil {
			return err
		}
	}
	if d.Clusters != nil {
		switch required.Verb {
		case Operate, Write, Delete:
			sendsStack := r.Method == http.MethodPut || r.Method == http.MethodPost && strings.EqualFold(r.Vars["action"], wire.ActionDeclare)
			if sendsStack && !required.body && strings.EqualFold(required.ID.Type(), typeStack) {
				return nil // The handler reads the larger body, and calls [Caller.CheckStackOwner].
			}
			return h.checkController(ctx, r, identity, required.ID, put, d)
		case Secrets:
			return d.notFound // Anybody could create the resource before the server reads it.
		}
		return nil
	}
	if !required.body {
		return nil
	}
	if err := h.checkLinks(ctx, identity, required.ID, put.Properties); err != nil {
		return err
	}
	if put.ImplicitParents {
		if err := h.checkParents(ctx, identity, put.Properties); err != nil {
			return err
		}
	}
	if put.Owner == nil {
		return nil
	}
	return h.checkOwner(ctx, identity, required.ID, put.Owner)
}

// checkOwner rejects an owner in the body of a caller who is neither a controller nor an Owner of the plane,
// because a resource gets the permissions of its owner's namespace.
func (h *Authorizer) checkOwner(ctx context.Context, identity Identity, id core.ID, owner *wire.Owner) error {
	d, err := h.decide(ctx, identity, &requirement{Access: Access{Govern, core.ID{Plane: id.Plane}}})
	if err != nil || d.Allowed {
		return err
	}
	return core.Errorf(core.CodeForbidden, "the body has an owner, but %s may not act for a cluster's objects: "+
		"that requires the role Controller for cluster %s, or Owner of the installation",
		identity.Principal(), owner.Cluster).WithTarget("owner")
}

// readBody returns the parts of a body that need authorization. A body that cannot be decoded is empty here:
// the handler gets the same error from the request, and rejects it after its own checks of the path.
func readBody(w http.ResponseWriter, r *armhttp.Request) (put wire.Put, err error) {
	if r.Method == http.MethodPut {
		put, err = armhttp.ReadPut(w, r)
	} else {
		var patch map[string]any
		patch, err = armhttp.ReadPatch(w, r)
		put.Properties, _ = patch["properties"].(map[string]any)
	}
	if core.IsCode(err, core.CodeInvalidContent) {
		return put, nil
	}
	return put, err
}

// checkLinks rejects properties that refer to a resource that the caller may not use.
func (h *Authorizer) checkLinks(ctx context.Context, identity Identity, from core.ID, properties map[string]any) error {
	for _, l := range Links(properties) {
		d, err := h.decide(ctx, identity, &requirement{Access: h.effectiveAccess(l.Access)})
		if err != nil {
			return err
		}
		if !d.Allowed {
			return core.Errorf(core.CodeForbidden, "%s refers to %s: %s", l.property, l.ID, d.Reason).WithTarget(l.property)
		}
		// Outside the resource's own group, anybody could create the resource later.
		if d.notFound != nil && !l.ID.Scope().Equal(from.Scope()) {
			return core.Errorf(core.CodeNotFound, "%s refers to %s, which does not exist: create it first", l.property, l.ID).WithTarget(l.property)
		}
	}
	return nil
}

// checkParents requires Write on an application that implicitParents would create. Referring to an existing
// application requires only Read.
func (h *Authorizer) checkParents(ctx context.Context, identity Identity, properties map[string]any) error {
	id := idProperty(properties, "application")
	if id.IsZero() {
		return nil // The handler validates the property.
	}
	if name, ok := h.opts.Canonical(id.Type()); ok {
		id = id.WithType(name)
	}
	d, err := h.decide(ctx, identity, &requirement{Access: Access{Write, id}})
	if err != nil || d.Allowed {
		return err
	}
	_, _, err = h.opts.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Errorf(core.CodeForbidden, "properties.application refers to %s, which implicitParents would create: %s", id, d.Reason).
			WithTarget("properties.application")
	}
	return err
}
