package auth

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/audit"
	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
)

// maxProxiedWait limits a long poll that comes through the aggregation layer, where it occupies one of the API
// server's request slots.
const maxProxiedWait = 5 * time.Second

var crossOrigin = http.NewCrossOriginProtection()

// Admit authenticates a routed request and checks the permission that its endpoint requires. The decision is
// audited under requestID. An admitted request carries its [Caller] and no longer its credentials.
func (h *Authorizer) Admit(w http.ResponseWriter, r *armhttp.Request, permission Permission, requestID string) error {
	if permission.callers == everybody {
		return nil
	}
	c := &Caller{authorizer: h, record: audit.Record{
		At: time.Now().UTC(), Request: requestID, Method: r.Method, Source: sourceAddress(r.Request), Verb: "authenticate",
	}}
	if permission.stream || r.Wait() > readmitInterval {
		c.lasting.credentials = r.Clone(context.Background())
	}
	err := c.authenticate(r.Request)
	if err == nil {
		err = c.authorize(w, r, permission)
	}
	if err == nil {
		c.attach(r)
		return nil
	}
	return c.deny(w, err)
}

// AdmitPart is [Authorizer.Admit] for one read of the caller's batch. The read may name its own namespace, unless the batch has another.
func (c *Caller) AdmitPart(w http.ResponseWriter, r *armhttp.Request, permission Permission) error {
	part := &Caller{Identity: c.Identity, authorizer: c.authorizer, record: c.record}
	part.record.Method, part.record.Verb, part.record.ID = r.Method, "authenticate", ""
	n, err := ownerNamespace(r.Header)
	switch {
	case err != nil || n.IsZero():
	case c.For.IsZero() || c.For == n:
		part.For = n
	default:
		err = core.Errorf(core.CodeBadRequest, "the read is for namespace %s, but its batch is for namespace %s", n, c.For)
	}
	if err == nil {
		err = part.authorize(w, r, permission)
	}
	if err != nil {
		return part.deny(w, err)
	}
	part.attach(r)
	return nil
}

// deny audits a request that is not admitted, and returns the error for its response.
func (c *Caller) deny(w http.ResponseWriter, err error) error {
	h, requestID := c.authorizer, c.record.Request
	c.record.Reason = core.AsError(err).Message
	h.opts.Audit(c.record)
	if core.IsCode(err, core.CodeUnauthorized) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="radial"`)
	}
	if _, ok := errors.AsType[*core.Error](err); ok {
		return err
	}
	h.opts.Log.Error("cannot authorize a request", "request", requestID, "error", err.Error())
	return core.Errorf(core.CodeUnavailable,
		"cannot authorize the request now: try again; see request %s in the server's log for the cause", requestID)
}

// authenticate sets the caller's identity.
func (c *Caller) authenticate(r *http.Request) (err error) {
	if c.Identity, err = c.authorizer.identify(r); err != nil {
		return err
	}
	c.record.Principal, c.record.Authentication = c.Principal().String(), string(c.Method)
	if c.For, err = ownerNamespace(r.Header); err != nil {
		return err
	}
	if crossOrigin.Check(r) != nil {
		return core.Errorf(core.CodeForbidden, "cross-origin request denied: a page of another site may not act for the caller")
	}
	return nil
}

// authorize checks the path and then the body against the caller's roles, and audits a request that is allowed.
func (c *Caller) authorize(w http.ResponseWriter, r *armhttp.Request, permission Permission) error {
	required, err := c.authorizer.requirementFor(r, permission)
	if err != nil {
		return err
	}
	if c.Method == MethodFrontProxy && r.Base != "" {
		if err := limitProxied(r, permission); err != nil {
			return err
		}
	}
	switch permission.callers {
	case authenticated:
		c.AuditDecision(Discover, r.URL.Path, true, "discovery is open to every authenticated caller")
		return nil
	case byCluster:
		return c.authorizeAgent(r)
	case byMembership:
		return nil
	case byRolesOrBackupAccount:
		if slices.ContainsFunc(c.authorizer.opts.BackupAccounts, c.Is) {
			c.AuditDecision(Read, r.URL.Path, true, "the caller is a backup account")
			return nil
		}
	}
	c.record.Verb, c.record.ID = string(required.Verb), displayID(required.ID)
	if required.Verb == Administer && required.ID.IsZero() {
		c.record.ID = "/" + strings.Join(r.Segments, "/")
	}
	if permission.stream {
		c.lasting.required = &required
	}
	target := required.ID.String()
	d, err := c.authorizer.decide(r.Context(), c.Identity, &required)
	if err != nil {
		return err
	}
	if !required.ID.IsZero() { // The resource of an operation is known only now.
		c.record.ID = required.ID.String()
	}
	if !d.Allowed {
		return core.Errorf(core.CodeForbidden, "%s", d.Reason).WithTarget(target)
	}
	c.absent, c.decision = d.notFound, d
	if err := c.authorizer.checkBody(w, r, c.Identity, required, d); err != nil {
		return err
	}
	c.AuditDecision(required.Verb, c.record.ID, true, d.Reason)
	return nil
}

// sourceAddress returns the remote address of a request without the port. Behind a proxy this is the proxy's
// address, because forwarding headers cannot be verified here.
func sourceAddress(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

// limitProxied rejects streams and shortens long polls that come through the aggregation layer.
func limitProxied(r *armhttp.Request, permission Permission) error {
	if permission.stream {
		return core.Errorf(core.CodeBadRequest, "streams are not served through the Kubernetes API server, "+
			"which closes them after 60 seconds: connect directly to the Service of radial-server")
	}
	if r.Wait() > maxProxiedWait {
		r.Header.Set("Prefer", "wait="+strconv.Itoa(int(maxProxiedWait/time.Second)))
	}
	return nil
}

// attach adds the caller to a request and removes the credentials from it.
func (c *Caller) attach(r *armhttp.Request) {
	ctx := context.WithValue(tenant.WithCaller(r.Context(), c.Name), callerKey{}, c)
	if c.lasting.credentials != nil {
		ctx = c.whileAdmitted(ctx, c.lasting)
	}
	r.Request = r.WithContext(ctx)
	maps.DeleteFunc(r.Header, func(name string, _ []string) bool {
		return name == "Authorization" || strings.HasPrefix(name, "X-Remote-")
	})
	kind := c.CreatedByType()
	r.Author = &core.SystemData{CreatedBy: c.Name, CreatedByType: kind, LastModifiedBy: c.Name, LastModifiedByType: kind}
}

// Caller is the authenticated sender of a request, as handlers see it.
type Caller struct {
	Identity
	authorizer *Authorizer
	// record is the template for the audit records of this request.
	record audit.Record
	// lasting holds what is needed to admit the request again while it stays open. It is set for a stream or a long poll.
	lasting lasting
	// absent is the answer to a request that was admitted only because its subject does not exist.
	absent error
	// decision is the one that admitted the request.
	decision Decision
}

// May decides an access from the caller's roles and the root review, without auditing it. It is for handlers
// whose decision depends on more than roles. See [Caller.AuditDecision].
func (c *Caller) May(ctx context.Context, a Access) (Decision, error) {
	return c.authorizer.decide(ctx, c.Identity, &requirement{Access: a})
}

// MayRequest is like [Caller.May] for a request to a resource's route, where changing some types needs Govern.
func (c *Caller) MayRequest(ctx context.Context, a Access) (Decision, error) {
	return c.May(ctx, c.authorizer.effectiveAccess(a))
}

// Authorize checks another request of the caller as [Authorizer.Admit] would, and audits it. It is for a stored request.
func (c *Caller) Authorize(w http.ResponseWriter, r *armhttp.Request, permission Permission) error {
	c.record.Method = r.Method
	err := c.authorize(w, r, permission)
	if err != nil {
		c.record.Reason = core.AsError(err).Message
		c.authorizer.opts.Audit(c.record)
	}
	return err
}

// AuditDecision audits a decision that the server has made about the request.
func (c *Caller) AuditDecision(verb Verb, id string, allowed bool, reason string) {
	r := c.record
	r.Verb, r.ID, r.Allowed, r.Reason = string(verb), id, allowed, reason
	c.authorizer.opts.Audit(r)
}

type callerKey struct{}

// From returns the caller of a request, or nil if authentication is disabled, as in developer mode.
func From(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}
