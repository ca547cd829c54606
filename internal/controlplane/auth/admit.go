package auth

import (
	"context"
	"errors"
	"maps"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/audit"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
)

// MaxProxiedWait bounds a held poll that comes through the aggregation layer,
// where it holds one of the API server's request seats.
const MaxProxiedWait = 5 * time.Second

// streamLimit ends a stream, so that its client has to authenticate again.
const streamLimit = 30 * time.Minute

var crossOrigin = http.NewCrossOriginProtection()

// Admit authenticates a routed request and checks the right of its endpoint. The decision is audited under requestID.
// An admitted request carries its [Caller] and no longer its credentials.
func (h *Authorizer) Admit(w http.ResponseWriter, r *armhttp.Request, right Right, requestID string) error {
	if right.callers == everybody {
		return nil
	}
	c := &Caller{h: h, record: audit.Record{
		At: time.Now().UTC(), Request: requestID, Method: r.Method, Source: source(r.Request), Verb: "authenticate",
	}}
	err := c.authenticate(r.Request)
	if err == nil {
		err = c.authorize(w, r, right)
	}
	if err == nil {
		c.attach(r, right)
		return nil
	}
	c.record.Reason = core.AsError(err).Message
	h.o.Audit(c.record)
	if core.IsCode(err, core.CodeUnauthorized) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="radial"`)
	}
	if _, ok := errors.AsType[*core.Error](err); ok {
		return err
	}
	h.o.Log.Error("a decision could not be made", "request", requestID, "error", err.Error())
	return core.Errorf(core.CodeUnavailable,
		"whether the request is allowed cannot be decided now: try again; the server's log has the reason under request %s", requestID)
}

// authenticate sets the caller's identity.
func (c *Caller) authenticate(r *http.Request) (err error) {
	if c.Identity, err = c.h.o.Authenticator.Authenticate(r); err != nil {
		return err
	}
	c.record.Principal, c.record.Authentication = c.Principal().String(), string(c.Method)
	if c.For, err = askedFor(r.Header); err != nil {
		return err
	}
	if crossOrigin.Check(r) != nil {
		return core.Errorf(core.CodeForbidden, "the request comes from a page of another site, which may not act for the caller")
	}
	return nil
}

// authorize checks the path and then the body against the caller's roles, and audits a request that is allowed.
func (c *Caller) authorize(w http.ResponseWriter, r *armhttp.Request, right Right) error {
	want, err := c.h.wanted(r, right)
	if err != nil {
		return err
	}
	if c.Method == MethodFrontProxy && r.Base != "" {
		if err := proxied(r, right); err != nil {
			return err
		}
	}
	switch right.callers {
	case authenticated:
		c.Decided(Discover, r.URL.Path, true, "discovery is for every caller")
		return nil
	case byMembership:
		return nil
	}
	c.record.Verb, c.record.ID = string(want.Verb), shown(want.ID)
	if want.Verb == Administer && want.ID.IsZero() {
		c.record.ID = "/" + strings.Join(r.Segments, "/")
	}
	d, err := c.h.decide(r.Context(), c.Identity, &want)
	if err != nil {
		return err
	}
	if !want.ID.IsZero() { // The resource of an operation is known only now.
		c.record.ID = want.ID.String()
	}
	if !d.Allowed {
		return core.Errorf(core.CodeForbidden, "%s", d.Reason).WithTarget(want.ID.String())
	}
	if err := c.h.bound(w, r, c.Identity, want, d); err != nil {
		return err
	}
	c.Decided(want.Verb, c.record.ID, true, d.Reason)
	return nil
}

// source is the address of whoever sent the request, without the port: a proxy's
// where one stands between, since what it says of others is not proven here.
func source(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

// proxied holds a request through the aggregation layer to its limits.
func proxied(r *armhttp.Request, right Right) error {
	if right.stream {
		return core.Errorf(core.CodeBadRequest, "streams are not served through the Kubernetes API server, "+
			"which cuts them at 60 seconds: connect to the Service of radial-server itself")
	}
	if r.Wait() > MaxProxiedWait {
		r.Header.Set("Prefer", "wait="+strconv.Itoa(int(MaxProxiedWait/time.Second)))
	}
	return nil
}

// attach adds the caller to a request and removes the credentials from it.
func (c *Caller) attach(r *armhttp.Request, right Right) {
	ctx := context.WithValue(tenant.WithCaller(r.Context(), c.Name), callerKey{}, c)
	if right.stream {
		limited, cancel := context.WithTimeout(ctx, streamLimit)
		context.AfterFunc(ctx, cancel)
		ctx = limited
	}
	r.Request = r.WithContext(ctx)
	maps.DeleteFunc(r.Header, func(name string, _ []string) bool {
		return name == "Authorization" || strings.HasPrefix(name, "X-Remote-")
	})
	kind := c.CreatedByType()
	r.Author = &core.SystemData{CreatedBy: c.Name, CreatedByType: kind, LastModifiedBy: c.Name, LastModifiedByType: kind}
}

// Caller is who a request is from, as the server behind sees them.
type Caller struct {
	Identity
	h *Authorizer
	// record is what a decision made behind begins with.
	record audit.Record
}

// May asks the roles, and the cluster who is root, without auditing: for a
// decision that the server makes by more than roles. See [Caller.Decided].
func (c *Caller) May(ctx context.Context, a Access) (Decision, error) {
	return c.h.decide(ctx, c.Identity, &want{Access: a})
}

// Decided audits a decision that the server has made about the request.
func (c *Caller) Decided(verb Verb, id string, allowed bool, reason string) {
	r := c.record
	r.Verb, r.ID, r.Allowed, r.Reason = string(verb), id, allowed, reason
	c.h.o.Audit(r)
}

type callerKey struct{}

// From returns who the request is from; nil where nobody was asked, as in
// developer mode.
func From(ctx context.Context) *Caller {
	c, _ := ctx.Value(callerKey{}).(*Caller)
	return c
}
