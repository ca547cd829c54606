package auth

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"time"

	"github.com/radial-project/radial/internal/controlplane/audit"
	"github.com/radial-project/radial/internal/core"
)

// Store is what decisions ask of the store.
type Store interface {
	Lister
	Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error)
	Operation(ctx context.Context, id string) (core.Operation, error)
}

// Options of an Authorizer. All but Log are required.
type Options struct {
	Authenticator *Authenticator
	Assignments   *Assignments
	// Root is asked when roles do not allow; see [ClusterReview].
	Root  Review
	Store Store
	// Audit takes every decision; it must not block.
	Audit func(audit.Record)
	// Canonical names a type by its present name; manifest.Registry has it.
	Canonical func(resourceType string) (string, bool)
	Log       *slog.Logger
}

// Authorizer admits requests, and decides for work that continues after its request, such as a deployment.
// Such work runs as its caller, with the roles that the caller has at the time of each step.
type Authorizer struct{ o Options }

// NewAuthorizer returns an authorizer.
func NewAuthorizer(o Options) *Authorizer {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return &Authorizer{o: o}
}

// decide asks the roles and then who is root. It puts the resource of an
// operation in place of the operation.
func (h *Authorizer) decide(ctx context.Context, who Identity, w *want) (Decision, error) {
	grants, unread := h.o.Assignments.Grants(ctx)
	var d Decision
	if unread == nil {
		d = grants.Decide(who, w.Access)
		if w.operation != "" && !(d.Allowed && d.Clusters == nil) && grants.Decide(who, Access{Verb: Discover}).Allowed {
			op, err := h.o.Store.Operation(ctx, w.operation)
			switch {
			case core.IsCode(err, core.CodeNotFound):
			case err != nil:
				return d, err
			default:
				w.ID = op.ResourceID
				d = grants.Decide(who, w.Access)
			}
		}
		if d.Allowed && d.Clusters != nil && (w.Verb == Read || w.Verb == Secrets) {
			var err error
			if d, err = h.ofNamespace(ctx, who, w.Access, d); err != nil {
				return d, err
			}
		}
		if d.Allowed {
			return d, nil
		}
	}
	root, unknown := h.o.Root(ctx, who)
	switch {
	case root:
		return Decision{Allowed: true, Role: Root, Reason: "root of the control plane"}, nil
	case unread != nil:
		return d, unread
	case unknown != nil:
		return d, unknown
	}
	return d, nil
}

// May reports whether who has an access, without auditing it. It is for finding
// out how far an action that is already allowed may reach.
func (h *Authorizer) May(ctx context.Context, who Identity, access Access) (bool, error) {
	d, err := h.decide(ctx, who, &want{Access: access})
	return d.Allowed, err
}

// Act is one thing that is done for somebody.
type Act struct {
	// Verb is asked at ID; to write or delete what decides over others takes
	// Govern.
	Verb Verb
	ID   core.ID
	// Properties are those that a write names other resources in.
	Properties map[string]any
	// Operation is on whose behalf, for the audit log.
	Operation string
}

// Allow returns nil when who may do it. The decision is audited.
func (h *Authorizer) Allow(ctx context.Context, who Identity, act Act) error {
	access := h.effective(Access{act.Verb, act.ID})
	act.Verb, act.ID = access.Verb, access.ID
	record := audit.Record{
		At: time.Now().UTC(), Request: act.Operation, Method: method(act.Verb), Source: "operation", Verb: string(act.Verb), ID: shown(act.ID),
		Principal: who.Principal().String(), Authentication: string(who.Method),
	}
	d, err := h.decide(ctx, who, &want{Access: access})
	switch {
	case err != nil:
	case !d.Allowed:
		err = core.Errorf(core.CodeForbidden, "%s", d.Reason).WithTarget(act.ID.String())
	case d.Clusters != nil:
		err = core.Errorf(core.CodeForbidden,
			"the role Controller writes only what stands for an object of its cluster, and %s does not", act.ID).WithTarget(act.ID.String())
	default:
		err = h.checkLinks(ctx, who, act.ID, act.Properties)
	}
	if err != nil {
		record.Reason = core.AsError(err).Message
	} else {
		record.Allowed, record.Reason = true, d.Reason
	}
	h.o.Audit(record)
	return err
}

func method(v Verb) string {
	switch v {
	case Discover, Read:
		return http.MethodGet
	case Delete:
		return http.MethodDelete
	case Secrets:
		return http.MethodPost
	}
	return http.MethodPut
}
