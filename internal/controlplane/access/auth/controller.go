package auth

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// controllerWrite is a write or deletion that only the role Controller allows.
type controllerWrite struct {
	*Authorizer
	grants   *Grants
	caller   Identity
	decision Decision
	id       core.ID
	// stored is the resource before the request, nil if there is none.
	stored *core.Resource
}

// checkController limits a controller's write to the permissions of the owning object's namespace.
func (h *Authorizer) checkController(
	ctx context.Context, r *armhttp.Request, identity Identity, id core.ID, put wire.Put, d Decision,
) (err error) {
	w := controllerWrite{Authorizer: h, caller: identity, decision: d, id: id}
	if !id.IsResource() {
		return w.forbidden("%s is not a resource", id)
	}
	if w.grants, err = h.opts.Assignments.Grants(ctx); err != nil {
		return err
	}
	stored, _, err := h.opts.Store.Get(ctx, id)
	if err == nil {
		w.stored = &stored
	} else if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	switch {
	case r.Method == http.MethodPut:
		return w.checkPut(ctx, put)
	case r.Method == http.MethodDelete, r.Method == http.MethodPost && strings.EqualFold(r.Segments[len(r.Segments)-1], wire.ActionForget):
		return w.checkDelete(r.Header.Get(wire.HeaderOwnerUID))
	case !w.actsFor(stored.Owner):
		return w.forbidden("%s belongs to none of them", id)
	}
	return nil
}

func (w controllerWrite) forbidden(format string, args ...any) error {
	return core.Errorf(core.CodeForbidden, "the role Controller can only write resources owned by objects of %s, and %s",
		clusterList(w.decision.Clusters), fmt.Sprintf(format, args...)).WithTarget(w.id.String())
}

// actsFor reports whether the request may act for an object.
func (w controllerWrite) actsFor(o core.Owner) bool {
	return o.Namespace != "" && slices.ContainsFunc(actingNamespaces(w.caller, w.decision),
		func(n core.Namespace) bool { return n.Contains(o.ClusterNamespace()) })
}

// ownerConflict returns the error for a resource that has another owner. It does not reveal that owner.
func (w controllerWrite) ownerConflict() error {
	err := core.Errorf(core.CodeNameConflict,
		"%s is not owned by an object in this namespace: rename the object", w.id).WithTarget(w.id.String())
	if w.stored.Owner.IsZero() {
		err.Info = []core.ErrorInfo{{Type: "owner", Info: core.Owner{}}}
	}
	return err
}

func (w controllerWrite) checkDelete(uid string) error {
	switch {
	case uid == "":
		return w.forbidden("the header %s with the owner's uid is missing", wire.HeaderOwnerUID)
	case w.stored == nil || w.actsFor(w.stored.Owner):
		return nil // The store compares the uid in its transaction.
	case w.stored.Owner.UID == uid:
		return w.forbidden("%s belongs to none of them", w.id)
	}
	return w.ownerConflict() // The controller then knows that it has nothing to delete.
}

func (w controllerWrite) checkPut(ctx context.Context, put wire.Put) error {
	if put.Owner == nil {
		return w.forbidden("the body has no owner")
	}
	owner := core.Owner(*put.Owner)
	if !w.actsFor(owner) {
		return w.forbidden("the body's owner is in cluster %s and namespace %q, which does not match the request", owner.Cluster, owner.Namespace)
	}
	w.caller.For = owner.ClusterNamespace()
	if w.stored != nil && w.stored.Owner.IsZero() && put.Replaces == wire.NoOwner {
		if err := w.checkTakeover(ctx); err != nil {
			return err
		}
	} else if w.stored == nil || !w.actsFor(w.stored.Owner) {
		if err := w.checkGroup(ctx, put.Properties); err != nil {
			return err
		}
		if w.stored != nil {
			return w.ownerConflict()
		}
	}
	if err := w.checkType(put.Properties); err != nil {
		return err
	}
	return w.checkLinks(ctx, w.caller, w.id, put.Properties)
}

// checkTakeover lets a namespace own a detached resource only if it may already change it and read its secrets.
func (w controllerWrite) checkTakeover(ctx context.Context) error {
	for _, verb := range []Verb{Write, Secrets} {
		if err := w.checkAsNamespace(ctx, w.grants, w.caller.For, w.effectiveAccess(Access{verb, w.id})); err != nil {
			return err
		}
	}
	return nil
}

// checkGroup rejects a new resource in a group that was not created for the namespace of its object.
func (w controllerWrite) checkGroup(ctx context.Context, properties map[string]any) error {
	n, write := w.caller.For, Access{Write, w.id}
	if w.grants.allowsNamespace(n, write) {
		return nil
	}
	belongs, err := w.isGroupOfNamespace(ctx, n, w.id.Scope(), idProperty(properties, "environment"),
		idProperty(properties, "application"), mayJoin)
	if err != nil || belongs {
		return err
	}
	return core.Errorf(core.CodeForbidden,
		"resource group %s was not created for namespace %s: choose an application that no other namespace uses. %s",
		w.id.Group(), n, grantAdvice(n, write)).WithTarget(w.id.Scope().String())
}

// checkType rejects a type that the permission to write Recipes does not cover.
func (w controllerWrite) checkType(properties map[string]any) error {
	write := Access{Write, w.id}
	adopted := strings.EqualFold(w.id.Type(), "Applications.Core/containers") && properties["resourceProvisioning"] == "manual"
	if adopted || RecipeMayRequest(w.id.Type()) || w.grants.allowsNamespace(w.caller.For, write) {
		return nil
	}
	return core.Errorf(core.CodeForbidden,
		"a Recipe may request dependencies, such as databases, and registered types, but not type %s. %s",
		w.id.Type(), grantAdvice(w.caller.For, write)).WithTarget(w.id.String())
}

// idProperty returns the resource id in a property, or the zero id if it has none.
func idProperty(properties map[string]any, name string) core.ID {
	text, _ := properties[name].(string)
	if id, err := core.ParseID(text); err == nil && id.IsResource() {
		return id
	}
	return core.ID{}
}
