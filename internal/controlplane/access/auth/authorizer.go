package auth

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// Store is the part of the store that an [Authorizer] needs.
type Store interface {
	store.Lister
	Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error)
	Operation(ctx context.Context, id string) (core.Operation, error)
}

// Options configures an [Authorizer]. All fields but Log are required.
type Options struct {
	Authenticator *Authenticator
	Assignments   *Assignments
	// Root is consulted when the caller's roles do not allow an access. See [ClusterReview].
	Root  Review
	Store Store
	// BackupAccounts may take backups without a role.
	BackupAccounts []Principal
	// Audit receives every decision. It must not block.
	Audit func(audit.Record)
	// Canonical resolves an alias to the current name of its type, as manifest.Registry does.
	Canonical func(resourceType string) (string, bool)
	Log       *slog.Logger
}

// Authorizer admits requests and authorizes work that continues after its request, such as a deployment. Such
// work runs as its caller, with the roles that the caller has at the time of each step.
type Authorizer struct {
	opts  Options
	teams *Teams
}

// NewAuthorizer returns an authorizer.
func NewAuthorizer(o Options) *Authorizer {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return &Authorizer{opts: o}
}

// decide checks the caller's roles and, if they do not allow the access, whether the caller is root. If it has
// to look up the operation that w names, it sets w.ID to that operation's resource.
func (h *Authorizer) decide(ctx context.Context, identity Identity, w *requirement) (Decision, error) {
	if n, ok := identity.Namespace(); ok {
		return h.decideAsNamespace(ctx, n, w.Access)
	}
	grants, grantsErr := h.opts.Assignments.Grants(ctx)
	var d Decision
	if grantsErr == nil {
		var err error
		if d, err = h.decideByRoles(ctx, grants, identity, w); d.Allowed || err != nil {
			return d, err
		}
	}
	root, reviewErr := h.opts.Root(ctx, identity)
	switch {
	case root:
		return Decision{Allowed: true, Role: Root, Reason: "root of the control plane"}, nil
	case grantsErr != nil:
		return d, grantsErr
	case reviewErr != nil:
		return d, reviewErr
	case identity.groupsOmitted:
		d.Reason += "; " + omittedGroups
	}
	return d, nil
}

func (h *Authorizer) decideByRoles(ctx context.Context, grants *Grants, identity Identity, w *requirement) (Decision, error) {
	if w.operation != "" {
		return h.decideNamedOperation(ctx, grants, identity, w)
	}
	d := grants.Decide(identity, w.Access)
	if !d.Allowed && w.orTeams && grants.hasTeamIn(identity, w.ID) {
		return grants.Decide(identity, Access{Read, w.ID}), nil
	}
	if !d.Allowed {
		return h.decideByNamespace(ctx, grants, identity, w.Access, d)
	}
	if d.Allowed && d.Clusters != nil && (w.Verb == Read || w.Verb == Secrets) {
		return h.decideForNamespaces(ctx, identity, w.Access, d)
	}
	return d, nil
}

// May reports whether a caller is allowed an access, without auditing it. It is for determining the extent of
// an action that is already allowed.
func (h *Authorizer) May(ctx context.Context, identity Identity, access Access) (bool, error) {
	d, err := h.decide(ctx, identity, &requirement{Access: access})
	return d.Allowed, err
}

// AnyGroupMay reports whether the roles of at least one group of users allow an access.
func (h *Authorizer) AnyGroupMay(ctx context.Context, access Access) (bool, error) {
	grants, err := h.opts.Assignments.Grants(ctx)
	return err == nil && grants.allowsAnyGroup(access), err
}

// Act is one action that an operation performs on behalf of its caller.
type Act struct {
	// Verb is required at ID. Writing or deleting a governed type requires Govern instead; see [Governs].
	Verb Verb
	ID   core.ID
	// Properties are the properties of a write. Their references to other resources are authorized too.
	Properties map[string]any
	// Operation identifies the operation in the audit log.
	Operation string
}

// Allow returns nil if the caller may perform the action. The decision is audited.
func (h *Authorizer) Allow(ctx context.Context, identity Identity, act Act) error {
	access := h.effectiveAccess(Access{act.Verb, act.ID})
	act.Verb, act.ID = access.Verb, access.ID
	record := audit.Record{
		At: time.Now().UTC(), Request: act.Operation, Method: httpMethod(act.Verb), Source: "operation", Verb: string(act.Verb),
		ID:        displayID(act.ID),
		Principal: identity.Principal().String(), Authentication: string(identity.Method),
	}
	d, err := h.decide(ctx, identity, &requirement{Access: access})
	switch {
	case err != nil:
	case !d.Allowed:
		err = core.Errorf(core.CodeForbidden, "%s", d.Reason).WithTarget(act.ID.String())
	case d.Clusters != nil:
		err = core.Errorf(core.CodeForbidden,
			"the role Controller can only write resources owned by objects of its cluster, and %s is not one", act.ID).WithTarget(act.ID.String())
	default:
		err = cmp.Or(h.checkLinks(ctx, identity, act.ID, act.Properties), h.checkInheritedEnvironment(ctx, identity, act.Properties))
	}
	if err != nil {
		record.Reason = core.AsError(err).Message
	} else {
		record.Allowed, record.Reason = true, d.Reason
	}
	h.opts.Audit(record)
	return err
}

func httpMethod(v Verb) string {
	switch v {
	case Discover, Read:
		return http.MethodGet
	case Delete:
		return http.MethodDelete
	case Secrets, Operate:
		return http.MethodPost
	}
	return http.MethodPut
}
