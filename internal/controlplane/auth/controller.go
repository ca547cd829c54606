package auth

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/core"
)

// controllerWrite is a request that changes something, and that only the role
// Controller allows.
type controllerWrite struct {
	*Authorizer
	grants   *Grants
	who      Identity
	decision Decision
	id       core.ID
	// stored is the resource before the request, nil if there is none.
	stored *core.Resource
}

// checkController limits a write of a controller to what the namespace of its
// object may do.
func (h *Authorizer) checkController(
	ctx context.Context, r *armhttp.Request, who Identity, id core.ID, put wire.Put, d Decision,
) (err error) {
	w := controllerWrite{Authorizer: h, who: who, decision: d, id: id}
	if !id.IsResource() {
		return w.refuse("%s is no such resource", id)
	}
	if w.grants, err = h.o.Assignments.Grants(ctx); err != nil {
		return err
	}
	stored, _, err := h.o.Store.Get(ctx, id)
	if err == nil {
		w.stored = &stored
	} else if !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	switch {
	case r.Method == http.MethodPut:
		return w.checkPut(ctx, put)
	case r.Method == http.MethodDelete:
		return w.checkDelete(r.Header.Get(wire.HeaderOwnerUID))
	case !w.actsFor(stored.Owner):
		return w.refuse("%s belongs to none of them", id)
	}
	return nil
}

func (w controllerWrite) refuse(format string, args ...any) error {
	return core.Errorf(core.CodeForbidden, "the role Controller writes only resources of objects of %s, and %s",
		clusterList(w.decision.Clusters), fmt.Sprintf(format, args...)).WithTarget(w.id.String())
}

// actsFor reports whether the request may act for an object.
func (w controllerWrite) actsFor(o core.Owner) bool {
	return o.Namespace != "" && slices.ContainsFunc(askers(w.who, w.decision), func(n core.Namespace) bool { return n.Contains(o.In()) })
}

// taken says that the resource has another owner, without saying which.
func (w controllerWrite) taken() error {
	err := core.Errorf(core.CodeNameConflict,
		"%s belongs to no object of this namespace: rename the object, or have that resource deleted", w.id).WithTarget(w.id.String())
	if w.stored.Owner.IsZero() {
		err.Info = []core.ErrorInfo{{Type: "owner", Info: core.Owner{}}}
	}
	return err
}

func (w controllerWrite) checkDelete(uid string) error {
	switch {
	case uid == "":
		return w.refuse("the header %s does not name the owner's uid", wire.HeaderOwnerUID)
	case w.stored == nil || w.actsFor(w.stored.Owner):
		return nil // The store compares the uid in its transaction.
	case w.stored.Owner.UID == uid:
		return w.refuse("%s belongs to none of them", w.id)
	}
	return w.taken() // The controller then knows that it has nothing to delete.
}

func (w controllerWrite) checkPut(ctx context.Context, put wire.Put) error {
	if put.Owner == nil {
		return w.refuse("the body names no owner")
	}
	owner := core.Owner(*put.Owner)
	if !w.actsFor(owner) {
		return w.refuse("the body's owner is of cluster %s and namespace %q, which the request is not for", owner.Cluster, owner.Namespace)
	}
	w.who.For = owner.In()
	if w.stored == nil || !w.actsFor(w.stored.Owner) {
		if err := w.checkGroup(ctx, put.Properties); err != nil {
			return err
		}
		if w.stored != nil {
			return w.taken()
		}
	}
	if err := w.checkType(put.Properties); err != nil {
		return err
	}
	return w.checkLinks(ctx, w.who, w.id, put.Properties)
}

// checkGroup refuses a new resource in a group that was not made for the namespace
// of its object.
func (w controllerWrite) checkGroup(ctx context.Context, properties map[string]any) error {
	n, write := w.who.For, Access{Write, w.id}
	if w.grants.toNamespace(n, write) {
		return nil
	}
	mine, err := w.madeFor(ctx, n, w.id.Scope(), idIn(properties, "environment"), idIn(properties, "application"), mayJoin)
	if err != nil || mine {
		return err
	}
	return core.Errorf(core.CodeForbidden,
		"resource group %s was not made for namespace %s: name an application that no other namespace uses. %s",
		w.id.Group(), n, grantAdvice(n, write)).WithTarget(w.id.Scope().String())
}

// checkType refuses a type that the right to write Recipes does not cover.
func (w controllerWrite) checkType(properties map[string]any) error {
	write := Access{Write, w.id}
	adopted := strings.EqualFold(w.id.Type(), "Applications.Core/containers") && properties["resourceProvisioning"] == "manual"
	if adopted || RecipeMayAsk(w.id.Type()) || w.grants.toNamespace(w.who.For, write) {
		return nil
	}
	return core.Errorf(core.CodeForbidden,
		"a Recipe may ask for dependencies, such as databases, and for registered types, but not for type %s. %s",
		w.id.Type(), grantAdvice(w.who.For, write)).WithTarget(w.id.String())
}

// idIn reads the id in a property, zero where there is none.
func idIn(properties map[string]any, name string) core.ID {
	text, _ := properties[name].(string)
	if id, err := core.ParseID(text); err == nil && id.IsResource() {
		return id
	}
	return core.ID{}
}
