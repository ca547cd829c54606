package auth

import (
	"context"
	"slices"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Operations, changes and records outlive their resource, and another tenant can get the same id later. The id alone
// therefore never decides who reads them. A controller is judged by the owner that is stored with them, and a role that was assigned in
// a group does not reach back to an earlier group of that name.

// OperationViewer returns a function that reports whether the request's caller may read an operation.
func OperationViewer(ctx context.Context) func(core.Operation) bool {
	c := From(ctx)
	if c == nil {
		return func(core.Operation) bool { return true }
	}
	readsPlane := c.planeReader(ctx)
	return func(op core.Operation) bool {
		if readsPlane(op.ResourceID) {
			return true
		}
		grants, err := c.authorizer.opts.Assignments.Grants(ctx)
		if err != nil {
			return false
		}
		d, err := c.authorizer.decideOperation(ctx, grants, c.Identity, Read, op)
		return err == nil && d.Allowed
	}
}

// RecordViewer returns a function that reports whether the request's caller may read a record with an owner.
func RecordViewer(ctx context.Context) func(store.RecordOwner) bool {
	reads, recalls := Viewer(ctx), OperationViewer(ctx)
	return func(o store.RecordOwner) bool {
		return reads(o.Resource) && recalls(core.Operation{ResourceID: o.Resource, Owner: o.Namespace, Ended: o.Time})
	}
}

// Watcher returns a function that reports whether the request's caller may see one of a batch of changes. The controller of
// the local cluster gets every change, because the administrators of that cluster are root of the control plane anyway.
func Watcher(ctx context.Context, batch []store.Change) func(store.Change) bool {
	c := From(ctx)
	if c == nil {
		return func(store.Change) bool { return true }
	}
	readsPlane, deletedAt := c.planeReader(ctx), map[string]int64{}
	for _, change := range batch {
		if change.Deleted && change.ID.IsScope() {
			deletedAt[change.ID.Key()] = change.Seq
		}
	}
	return func(change store.Change) bool {
		if readsPlane(change.ID) {
			return true
		}
		grants, err := c.authorizer.opts.Assignments.Grants(ctx)
		if err != nil {
			return false
		}
		current := grants
		if len(deletedAt) > 0 && change.Seq <= deletedAt[change.ID.Scope().Key()] {
			grants = grants.ofPlanes
		}
		d := grants.Decide(c.Identity, Access{Read, change.ID})
		if !d.Allowed { // A change for which no decision can be made stays hidden.
			op := core.Operation{ResourceID: change.ID, Owner: change.Owner}
			d, _ = c.authorizer.decideOperationByNamespace(ctx, current, c.Identity, Read, op, d)
		}
		return d.Allowed && (d.Clusters == nil || slices.ContainsFunc(actingNamespaces(c.Identity, d), func(n core.Namespace) bool {
			if n.IsLocal() {
				return true
			}
			ok, err := c.authorizer.namespaceMayRecall(ctx, grants, n, core.Operation{ResourceID: change.ID, Owner: change.Owner})
			return ok && err == nil
		}))
	}
}

// Concerns returns a quick test that spares the stream of a registered cluster the changes of all other clusters, or nil for any
// other caller. It allows nothing, but passes every change that [Watcher] may show. It also passes changes of roles, after which it
// must be called again, and those of the plane's own resources, such as plans and types.
func Concerns(ctx context.Context) func(store.Change) bool {
	c := From(ctx)
	if c == nil || c.Method != MethodCluster || c.planeReader(ctx)(memberPlane) {
		return nil
	}
	grants, err := c.authorizer.opts.Assignments.Grants(ctx)
	if err != nil {
		return nil
	}
	cluster := core.Namespace{Cluster: c.member.cluster}
	hasRoles := slices.ContainsFunc(grants.namespaces, func(g namespaceGrant) bool { return cluster.Contains(g.namespace) })
	return func(change store.Change) bool {
		id, resourceType := change.ID, change.ID.Type()
		switch {
		case hasRoles && grants.allowsNamespace(cluster, Access{Read, id}):
			return true
		case len(id.Scopes) == 0:
			return !strings.EqualFold(resourceType, TypeCluster) // Each heartbeat changes a registration.
		}
		return cluster.Contains(change.Owner) || core.HasClusterPrefix(id.Group(), cluster.Cluster) ||
			core.IsEnvironment(resourceType) || strings.EqualFold(resourceType, TypeRoleAssignment)
	}
}

// decideOperation decides a verb on an operation by the caller's roles.
func (h *Authorizer) decideOperation(ctx context.Context, grants *Grants, identity Identity, v Verb, op core.Operation) (Decision, error) {
	a, current := Access{v, op.ResourceID}, grants
	d := grants.Decide(identity, a)
	if d.Allowed && (d.Clusters != nil || !grants.ofPlanes.Decide(identity, a).allowsOutright()) && !op.Ended.IsZero() {
		group, _, err := h.opts.Store.Get(ctx, op.ResourceID.Scope())
		if err != nil && !core.IsCode(err, core.CodeNotFound) {
			return Decision{}, err
		}
		if op.Precedes(group) {
			grants = grants.ofPlanes
			d = grants.Decide(identity, a)
		}
	}
	if !d.Allowed {
		return h.decideOperationByNamespace(ctx, current, identity, v, op, d)
	}
	if d.Clusters == nil {
		return d, nil
	}
	for _, n := range actingNamespaces(identity, d) {
		if ok, err := h.namespaceMayRecall(ctx, grants, n, op); ok || err != nil {
			return d, err
		}
	}
	return Decision{Reason: "the operation belongs to no object that the request acts for"}, nil
}

// namespaceMayRecall reports whether a namespace may read an operation. It may if it owned the operation's resource, if it has a role for
// that resource, or if it may read the resource now and the resource has not been created again since the operation.
func (h *Authorizer) namespaceMayRecall(ctx context.Context, grants *Grants, n core.Namespace, op core.Operation) (bool, error) {
	a := Access{Read, op.ResourceID}
	switch {
	case !op.Owner.IsZero() && n.Contains(op.Owner), grants.allowsNamespace(n, a):
		return true, nil
	case !a.ID.IsResource():
		return h.checkNamespaceRead(ctx, grants, n, a) == nil, nil
	case !grants.mayLearnAbsence(n, a.ID):
		return false, nil // This saves the change stream a read for most changes of other clusters.
	}
	r, _, err := h.opts.Store.Get(ctx, a.ID)
	if err == nil && (op.Precedes(r) || !op.Owner.IsZero() && !op.Owner.Contains(r.Owner.ClusterNamespace())) {
		return false, nil
	}
	if err == nil {
		err = h.checkNamespaceUse(ctx, grants, n, a, r)
	}
	if core.IsCode(err, core.CodeNotFound) || core.IsCode(err, core.CodeForbidden) {
		return false, nil
	}
	return err == nil, err
}

// decideNamedOperation decides a request for the operation that w names, and sets w.ID to its resource. A caller who may
// not read the operation is not told what that is.
func (h *Authorizer) decideNamedOperation(ctx context.Context, grants *Grants, identity Identity, w *requirement) (Decision, error) {
	d := grants.Decide(identity, w.Access)
	if d.allowsOutright() || !grants.Decide(identity, Access{Verb: Discover}).Allowed {
		return d, nil
	}
	hidden := Decision{Reason: identity.Principal().String() + " has no role that may read this operation, or it does not exist: " +
		"ask an owner of its resource for the role Reader"}
	op, err := h.opts.Store.Operation(ctx, w.operation)
	switch {
	case core.IsCode(err, core.CodeNotFound) && d.Allowed:
		d.notFound = err // A controller must learn that its operation has been swept.
		return d, nil
	case core.IsCode(err, core.CodeNotFound):
		return hidden, nil
	case err != nil:
		return Decision{}, err
	}
	w.ID = op.ResourceID
	if d, err = h.decideOperation(ctx, grants, identity, w.Verb, op); d.Allowed || err != nil {
		return d, err
	}
	if read, err := h.decideOperation(ctx, grants, identity, Read, op); !read.Allowed {
		return hidden, err
	}
	return d, nil
}
