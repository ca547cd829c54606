package plan

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/boundary"
)

// Request is the HTTP request that applies a plan. It contains secrets.
type Request struct {
	Method   string     `json:"method"`
	Segments []string   `json:"segments"`
	Query    url.Values `json:"query"`
	OwnerUID string     `json:"ownerUid,omitempty"`
	Body     []byte     `json:"body,omitempty"`
	// Boundary has the environment that the author chose.
	Boundary boundary.Boundary `json:"boundary,omitzero"`
}

// Source is the HTTP request from which a [Proposal] comes. It is zero for a change that the server makes by itself.
type Source struct {
	HTTP *armhttp.Request
	// Body is the request's body, as []byte or as a value to encode.
	Body any
	// Withheld means that the body has credentials that are never stored. Its plan is applied by sending it again.
	Withheld bool
	// Method and Segments, if set, name the route that applies the plan. They default to those of HTTP.
	Method   string
	Segments []string
}

// Plan returns the name of the plan that the request names, or "".
func (s Source) Plan() string {
	if s.HTTP == nil {
		return ""
	}
	return s.HTTP.Query("plan")
}

// request returns what a plan stores of its source, or nil.
func (s Source) request() *Request {
	if s.HTTP == nil || s.Withheld {
		return nil
	}
	r := &Request{Method: s.Method, Segments: s.Segments, Query: url.Values{}, OwnerUID: s.HTTP.Header.Get(arm.HeaderOwnerUID)}
	r.Boundary = boundary.From(s.HTTP.Context())
	if r.Method == "" {
		r.Method, r.Segments = s.HTTP.Method, s.HTTP.Segments
	}
	for name, values := range s.HTTP.URL.Query() {
		if !strings.EqualFold(name, "savePlan") && !strings.EqualFold(name, "plan") {
			r.Query[name] = values
		}
	}
	raw, encoded := s.Body.([]byte)
	if !encoded && s.Body != nil {
		var err error
		if raw, err = json.Marshal(s.Body); err != nil {
			return nil
		}
	}
	r.Body = raw
	return r
}

// build returns the request that applies the named plan. It has the connection and the caller of another request, and that
// request's boundary if there is one.
func (r *Request) build(from *http.Request, plan string) *http.Request {
	ctx := from.Context()
	if boundary.From(ctx).IsZero() {
		ctx = boundary.With(ctx, r.Boundary)
	}

	r.Query.Set("plan", plan)
	to := &url.URL{Path: "/" + strings.Join(r.Segments, "/"), RawQuery: r.Query.Encode()}
	out, _ := http.NewRequestWithContext(ctx, r.Method, to.String(), strings.NewReader(string(r.Body))) // Both were valid before.
	out.Host, out.RemoteAddr, out.TLS = from.Host, from.RemoteAddr, from.TLS
	out.Header.Set(arm.HeaderRequestKey, from.Header.Get(arm.HeaderRequestKey))
	if r.OwnerUID != "" {
		out.Header.Set(arm.HeaderOwnerUID, r.OwnerUID)
	}
	return out
}

type sourceKey struct{}

// WithSource returns the context in which a provider serves a request for one resource, whose gate needs the source.
func WithSource(ctx context.Context, s Source) context.Context {
	return context.WithValue(ctx, sourceKey{}, s)
}

func sourceOf(ctx context.Context) Source {
	s, _ := ctx.Value(sourceKey{}).(Source)
	return s
}
