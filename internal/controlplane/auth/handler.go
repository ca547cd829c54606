package auth

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/audit"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// MaxProxiedWait bounds a held poll that comes through the aggregation layer,
// where it holds one of the API server's request seats.
const MaxProxiedWait = 5 * time.Second

// Store is what decisions ask of the store.
type Store interface {
	Lister
	Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error)
	Operation(ctx context.Context, id string) (core.Operation, error)
}

// Options of a Handler. All but those said otherwise are required.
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
	// StreamLimit ends a stream, so that its client proves itself again; 0 is
	// 30 minutes.
	StreamLimit time.Duration
	Log         *slog.Logger
	Now         func() time.Time
}

type handler struct {
	o    Options
	next API
	csrf *http.CrossOriginProtection
}

// Handler lets through to next what the caller may do.
func Handler(next API, o Options) http.Handler {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.StreamLimit == 0 {
		o.StreamLimit = 30 * time.Minute
	}
	if o.Canonical == nil {
		o.Canonical = func(string) (string, bool) { return "", false }
	}
	return &handler{o: o, next: next, csrf: http.NewCrossOriginProtection()}
}

// Headers.
const (
	// HeaderRequestID is set here, before the server does, so that the audit log
	// and the server's log speak of the same request.
	HeaderRequestID = "x-ms-request-id"
	// headerSystemData is how a front door says who is behind a request. Here we
	// are the front door: what a client says is dropped.
	headerSystemData = "x-ms-arm-resource-system-data"
)

func (h *handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	to := h.route(r)
	if to.right.callers == everybody {
		h.next.ServeHTTP(w, r)
		return
	}
	id := uuid.NewString()
	w.Header().Set(HeaderRequestID, id)
	if c := r.Header.Get("x-ms-client-request-id"); c != "" && len(c) <= 128 {
		w.Header().Set("x-ms-client-request-id", c)
	}
	admitted, err := h.admit(w, r, to, id)
	if err == nil {
		h.next.ServeHTTP(w, admitted)
		return
	}
	if core.IsCode(err, core.CodeUnauthorized) {
		w.Header().Set("WWW-Authenticate", `Bearer realm="radial"`)
	}
	var e *core.Error
	if !errors.As(err, &e) {
		h.o.Log.Error("a decision could not be made", "request", id, "error", err.Error())
		err = core.Errorf(core.CodeUnavailable, "whether the request is allowed cannot be decided now: try again; the server's log has the reason under request %s", id)
	} else if e.Code.Status() >= 500 && r.Context().Err() == nil {
		h.o.Log.Error("a decision could not be made", "request", id, "error", store.Explain(err).Error())
	}
	if to.err == nil && MembersPath(to.request.Segments) {
		armhttp.WriteFlatError(w, err)
		return
	}
	armhttp.WriteError(w, err)
}

// routed is a request with the right of its route, or why its path is invalid.
type routed struct {
	request *armhttp.Request
	right   Right
	err     error
}

func (h *handler) route(r *http.Request) routed {
	req, err := armhttp.Parse(r)
	if err != nil {
		return routed{err: err}
	}
	return routed{request: req, right: h.next.Right(req)}
}

// admit returns the request as it goes on, or why it does not.
func (h *handler) admit(w http.ResponseWriter, r *http.Request, to routed, id string) (*http.Request, error) {
	record := audit.Record{At: h.o.Now().UTC(), Request: id, Method: r.Method, Source: source(r), Verb: "authenticate"}
	refused := func(err error) error {
		record.Reason = core.AsError(err).Message
		h.o.Audit(record)
		return err
	}
	who, err := h.o.Authenticator.Authenticate(r)
	if err != nil {
		return nil, refused(err)
	}
	record.Principal, record.Authentication = who.Principal().String(), string(who.Method)
	if who.For, err = askedFor(r.Header); err != nil {
		return nil, refused(err)
	}
	if err := h.csrf.Check(r); err != nil {
		return nil, refused(core.Errorf(core.CodeForbidden, "the request comes from a page of another site, which may not act for the caller"))
	}
	if to.err != nil {
		return nil, refused(to.err)
	}
	req := to.request
	want, err := h.wanted(req, to.right)
	if err != nil {
		return nil, refused(err)
	}
	if who.Method == MethodFrontProxy && req.Base != "" {
		if err := proxied(req, want); err != nil {
			return nil, refused(err)
		}
	}
	switch to.right.callers {
	case authenticated:
		record.Verb, record.Allowed, record.Reason, record.ID = string(Discover), true, "discovery is for every caller", r.URL.Path
		h.o.Audit(record)
		return h.onward(r, who, record), nil
	case byMembership:
		return h.onward(r, who, record), nil
	}
	record.Verb, record.ID = string(want.Verb), shown(want.ID)
	if want.Verb == Administer && want.ID.IsZero() {
		record.ID = "/" + strings.Join(req.Segments, "/")
	}
	d, err := h.decide(r.Context(), who, &want)
	if err != nil {
		return nil, refused(err)
	}
	if !want.ID.IsZero() { // the resource of an operation is known only now
		record.ID = want.ID.String()
	}
	if !d.Allowed {
		return nil, refused(core.Errorf(core.CodeForbidden, "%s", d.Reason).WithTarget(want.ID.String()))
	}
	if err := h.bound(w, req, who, want, d); err != nil {
		return nil, refused(err)
	}
	record.Allowed, record.Reason = true, d.Reason
	h.o.Audit(record)
	r = h.onward(req.Request, who, record)
	if want.stream {
		ctx, cancel := context.WithTimeout(r.Context(), h.o.StreamLimit)
		context.AfterFunc(r.Context(), cancel) // with the request at the latest
		r = r.WithContext(ctx)
	}
	return r, nil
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
func proxied(r *armhttp.Request, w want) error {
	if w.stream {
		return core.Errorf(core.CodeBadRequest, "streams are not served through the Kubernetes API server, which cuts them at 60 seconds: connect to the Service of radial-server itself")
	}
	if r.Wait() > MaxProxiedWait {
		r.Header.Set("Prefer", "wait="+strconv.Itoa(int(MaxProxiedWait/time.Second)))
	}
	return nil
}

// decide asks the roles and then who is root. It puts the resource of an
// operation in place of the operation.
func (h *handler) decide(ctx context.Context, who Identity, w *want) (Decision, error) {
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

// onward prepares a request for the server: who it is from, and nothing by
// which that was proved.
func (h *handler) onward(r *http.Request, who Identity, record audit.Record) *http.Request {
	r = r.WithContext(context.WithValue(tenant.WithCaller(r.Context(), who.Name), callerKey{}, &Caller{Identity: who, h: h, record: record}))
	r.Header.Del("Authorization")
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Remote-") {
			r.Header.Del(name)
		}
	}
	by := who.CreatedByType()
	said, err := json.Marshal(core.SystemData{CreatedBy: who.Name, CreatedByType: by, LastModifiedBy: who.Name, LastModifiedByType: by})
	if err == nil {
		r.Header.Set(headerSystemData, string(said))
	}
	return r
}

// Caller is who a request is from, as the server behind sees them.
type Caller struct {
	Identity
	h *handler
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
