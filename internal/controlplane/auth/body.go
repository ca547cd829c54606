package auth

import (
	"bytes"
	"context"
	"io"
	"net/http"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// bound checks what the path does not tell: whose owners a body may name, and
// what other resources.
func (h *handler) bound(w http.ResponseWriter, r *armhttp.Request, who Identity, want want, d Decision) error {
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
func (h *handler) checkOwner(ctx context.Context, who Identity, id core.ID, owner *wire.Owner) error {
	d, err := h.decide(ctx, who, &want{Access: Access{Govern, core.ID{Plane: id.Plane}}})
	if err != nil || d.Allowed {
		return err
	}
	return core.Errorf(core.CodeForbidden, "the body has an owner, and %s may not speak for a cluster's objects: that takes the role Controller for cluster %s, or Owner of the plane",
		who.Principal(), owner.Cluster).WithTarget("owner")
}

// readBody reads a body ahead of the server behind, which reads it again. One that
// cannot be decoded is empty here: it is refused behind, by the same decoder.
func readBody(w http.ResponseWriter, r *armhttp.Request) (wire.Put, error) {
	var put wire.Put
	body, err := armhttp.ReadBody(w, r, armhttp.MediaJSON, armhttp.MediaMergePatch)
	if err != nil {
		return put, err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	if r.Method == http.MethodPut {
		if armhttp.Decode(body, &put) != nil {
			put = wire.Put{}
		}
		return put, nil
	}
	patch, _ := armhttp.DecodePatch(body)
	put.Properties, _ = patch["properties"].(map[string]any)
	return put, nil
}

// checkLinks refuses the properties of a resource if they name another one that the
// caller may not use.
func (h *handler) checkLinks(ctx context.Context, who Identity, of core.ID, properties map[string]any) error {
	for _, l := range links(properties) {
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
func (h *handler) checkParents(ctx context.Context, who Identity, properties map[string]any) error {
	text, _ := properties["application"].(string)
	id, err := core.ParseID(text)
	if err != nil || !id.IsResource() {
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
		return core.Errorf(core.CodeForbidden, "properties.application names %s, which implicitParents would make: %s", id, d.Reason).WithTarget("properties.application")
	}
	return err
}
