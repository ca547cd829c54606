package deployment

import (
	"context"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/access/auth"
	"github.com/radial-project/radial/internal/controlplane/access/confine"
	"github.com/radial-project/radial/internal/controlplane/model/resource"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/store"
)

// A stack with an owner belongs to a DeploymentTemplate. Whoever sends it, its caller is the owner's namespace, and so it
// is authorized, confined and recorded as that.

// actorKey is the key of the identity that replaces the sender of a request. Unlike the [auth.Caller], it also exists in
// developer mode.
type actorKey struct{}

// actFor makes a namespace the caller and the author of a request.
func actFor(r *armhttp.Request, n core.Namespace) {
	identity, ctx := auth.NamespaceIdentity(n), r.Context()
	if c := auth.From(ctx); c != nil {
		ctx = c.As(ctx, identity)
	}
	r.Request = r.WithContext(context.WithValue(ctx, actorKey{}, &identity))
	kind := identity.CreatedByType()
	r.Author = &core.SystemData{CreatedBy: identity.Name, CreatedByType: kind, LastModifiedBy: identity.Name, LastModifiedByType: kind}
}

// admitOwner returns the owner in the body of a request for a stack, or zero. With an owner, the request goes on as its namespace.
func (s *Service) admitOwner(r *armhttp.Request, id core.ID, raw []byte) (owner core.Owner, err error) {
	var body struct {
		Owner *arm.Owner `json:"owner"`
	}
	if !IsStack(id) {
		return owner, nil
	}
	if err := armhttp.Decode(raw, &body); err != nil {
		return owner, err
	}
	if c := auth.From(r.Context()); c != nil {
		if err := c.CheckStackOwner(r.Context(), id, body.Owner); err != nil {
			return owner, err
		}
	}
	if body.Owner == nil {
		return owner, nil
	}
	if owner, err = resource.ParseOwner(*body.Owner); err != nil {
		return owner, err
	}
	n, err := core.ParseNamespace(owner.Cluster + "/" + owner.Namespace)
	if err != nil {
		return owner, err
	}
	actFor(r, n)
	return owner, s.allow(r.Context(), Actor{Caller: caller(r.Context())}, auth.Act{Verb: auth.Write, ID: id})
}

// checkStoredOwner rejects a write to the stack of another owner. An object that was deleted and created again takes over its
// stack, and so does one that is restored from a backup.
func checkStoredOwner(stored core.Resource, owner core.Owner) error {
	have := stored.Owner
	switch have.UID = owner.UID; {
	case stored.ID.IsZero() || have == owner:
		return nil
	case owner.IsZero():
		return core.Errorf(core.CodeConflict, "%s belongs to %s %s/%s: change that object instead", stored.ID, have.Kind,
			have.ClusterNamespace(), have.Name).WithTarget(stored.ID.String())
	}
	return notOwnedError(stored.ID)
}

func notOwnedError(id core.ID) error {
	return core.Errorf(core.CodeNameConflict, "%s exists and does not belong to this object: rename the object", id).WithTarget(id.String())
}

// admitDeletionByOwner makes a deletion that names the stack's owner go on as the owner's namespace. Every Reader knows the
// owner's UID, so the caller needs the same right as for writing the stack with that owner.
func admitDeletionByOwner(r *armhttp.Request, stored core.Resource) error {
	switch r.Header.Get(arm.HeaderOwnerUID) {
	case "":
	case stored.Owner.UID:
		if c := auth.From(r.Context()); c != nil {
			if err := c.CheckStackOwner(r.Context(), stored.ID, (*arm.Owner)(&stored.Owner)); err != nil {
				return err
			}
		}
		actFor(r, stored.Owner.ClusterNamespace())
	default:
		return notOwnedError(stored.ID)
	}
	return nil
}

// ensureGroup creates the group of a stack with an owner, if it is missing and the namespace may create it.
func (s *Service) ensureGroup(ctx context.Context, a *request) error {
	if a.owner.IsZero() {
		return nil
	}
	group, now := a.id.Scope(), s.o.Now()
	if _, _, err := s.o.Store.Get(ctx, group); !core.IsCode(err, core.CodeNotFound) {
		return err
	}
	if err := s.allow(ctx, Actor{Caller: caller(ctx)}, auth.Act{Verb: auth.Write, ID: group}); err != nil {
		return err
	}
	if err := armhttp.CheckNewName(group.Name()); err != nil {
		return err
	}
	_, err := s.o.Store.Accept(ctx, store.Write{Now: now, Resource: core.Resource{
		ID: group, APIVersion: "2023-10-01-preview", Location: "global", Properties: []byte("{}"), State: core.StateSucceeded,
		SystemData: core.SystemData{CreatedAt: now.UTC(), LastModifiedAt: now.UTC()},
	}})
	return err
}

// base returns the scope of the objects whose import names none. For a namespace, it is that namespace.
func (s *Service) base(caller *auth.Identity) extension.Scope {
	base := s.o.Base
	if n, ok := caller.Namespace(); ok {
		base.Cluster, base.Namespace = n.Cluster, n.Name
	}
	return base
}

// isOwnCluster reports whether the actor acts as a namespace, and scope refers to that namespace's cluster.
func (actor Actor) isOwnCluster(scope extension.Scope) bool {
	n, ok := actor.Caller.Namespace()
	return ok && scope.Type == "" && strings.EqualFold(scope.Extension, "Kubernetes") && core.SameCluster(scope.Cluster, n.Cluster)
}

// namespaceGuard returns the guard of a namespace in its own cluster. Developer mode has no roles, and confines it all the same.
func (s *Service) namespaceGuard(ctx context.Context, actor Actor) (extension.Guard, error) {
	n, _ := actor.Caller.Namespace()
	if s.o.DeveloperMode {
		policy := &confine.Policy{Store: s.o.Store, Cluster: s.o.Base.Cluster, May: ownsOnly(actor.Group)}
		return policy.ForNamespace(ctx, n, actor.Group)
	}
	if s.o.Confine == nil {
		return nil, nil
	}
	return s.o.Confine.ForNamespace(ctx, n, actor.Group)
}

// ownsOnly returns an authorization function that allows every verb at one group, as for its Owner, and nothing at any other id.
func ownsOnly(group core.ID) func(context.Context, auth.Identity, auth.Access) (bool, error) {
	return func(_ context.Context, _ auth.Identity, a auth.Access) (bool, error) { return a.ID.Equal(group), nil }
}
