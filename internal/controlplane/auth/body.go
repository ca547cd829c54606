package auth

import (
	"context"
	"net/http"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// bound checks what the path does not tell: whose owners a body may name, and
// what other resources.
func (h *Authorizer) bound(w http.ResponseWriter, r *armhttp.Request, who Identity, want want, d Decision) error {
	ctx := r.Context()
	var put wire.Put
	if want.body {
		var err error
		if put, err = readBody(w, r); err != nil {
			return err
		}
	}
	if d.Clusters != nil {
		switch want.Verb {
		case Write, Delete:
			return h.checkController(ctx, r, who, want.ID, put, d)
		case Secrets:
			return d.notFound // Anybody could create the resource before the server reads it.
		}
		return nil
	}
	if !want.body {
		return nil
	}
	if err := h.checkLinks(ctx, who, want.ID, put.Properties); err != nil {
		return err
	}
	if put.ImplicitParents {
		if err := h.checkParents(ctx, who, put.Properties); err != nil {
			return err
		}
	}
	if put.Owner == nil {
		return nil
	}
	return h.checkOwner(ctx, who, want.ID, put.Owner)
}

// checkOwner refuses an owner from a caller who is neither a controller nor governs
// the plane: a resource has the rights of its owner's namespace.
func (h *Authorizer) checkOwner(ctx context.Context, who Identity, id core.ID, owner *wire.Owner) error {
	d, err := h.decide(ctx, who, &want{Access: Access{Govern, core.ID{Plane: id.Plane}}})
	if err != nil || d.Allowed {
		return err
	}
	return core.Errorf(core.CodeForbidden, "the body has an owner, and %s may not speak for a cluster's objects: "+
		"that takes the role Controller for cluster %s, or Owner of the plane",
		who.Principal(), owner.Cluster).WithTarget("owner")
}

// readBody returns the parts of a body that take rights. A body that cannot be decoded is empty here: the handler
// gets the same error from the request, and refuses it after its own checks of the path.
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

// checkLinks refuses the properties of a resource if they name another one that the
// caller may not use.
func (h *Authorizer) checkLinks(ctx context.Context, who Identity, of core.ID, properties map[string]any) error {
	for _, l := range Links(properties) {
		d, err := h.decide(ctx, who, &want{Access: h.effective(l.Access)})
		if err != nil {
			return err
		}
		if !d.Allowed {
			return core.Errorf(core.CodeForbidden, "%s names %s: %s", l.at, l.ID, d.Reason).WithTarget(l.at)
		}
		// Outside the resource's own group, anybody could create the resource later.
		if d.notFound != nil && !l.ID.Scope().Equal(of.Scope()) {
			return core.Errorf(core.CodeNotFound, "%s names %s, which does not exist: create it first", l.at, l.ID).WithTarget(l.at)
		}
	}
	return nil
}

// checkParents asks, for an application that the body brings into being, what
// making it takes: naming one takes less.
func (h *Authorizer) checkParents(ctx context.Context, who Identity, properties map[string]any) error {
	id := idIn(properties, "application")
	if id.IsZero() {
		return nil // refused behind
	}
	if name, ok := h.o.Canonical(id.Type()); ok {
		id = id.WithType(name)
	}
	d, err := h.decide(ctx, who, &want{Access: Access{Write, id}})
	if err != nil || d.Allowed {
		return err
	}
	_, _, err = h.o.Store.Get(ctx, id)
	if core.IsCode(err, core.CodeNotFound) {
		return core.Errorf(core.CodeForbidden, "properties.application names %s, which implicitParents would make: %s", id, d.Reason).
			WithTarget("properties.application")
	}
	return err
}
