// Package client is the HTTP client that Radial's programs use to call the control plane. It reuses
// connections, tracks asynchronous operations with the ARM SDK's pollers and resume tokens, and reads the
// change stream.
//
// # Guarantees
//
//   - An error response is returned as a [core.Error] with the server's code, details and additional
//     information. If there is no response, the code is [core.CodeUnavailable] and the message names the
//     server's URL and a next step. Context errors can be matched with errors.Is.
//   - Requests are sent only to the base URL. A resume token contains absolute URLs and may be stored where
//     users can edit it. The client replaces its host, so an old token works after the server moves and a
//     forged token cannot redirect a request.
//   - No call outlasts its context. If that has no deadline, [Options.Timeout] limits each attempt.
package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/telemetry"
	"github.com/radial-project/radial/internal/text/document"
)

// maxResponseBytes limits the size of a response body.
const maxResponseBytes = 64 << 20

// Options configure a Client. The zero value is valid.
type Options struct {
	// Transport sends the requests. If it is nil, the client creates a transport with its own connection pool.
	Transport http.RoundTripper
	// UserAgent names the program, such as "radial-controller/1.0".
	UserAgent string
	// Timeout limits calls whose context has no deadline, except long polls and the change stream. It defaults
	// to 30 seconds.
	Timeout time.Duration
	// Random returns the jitter of retry delays, in [0,1). It defaults to math/rand.
	Random func() float64
	// AwaitApproval, if set, is called with the error of a request that waits for approval. If it returns nil, the request is
	// sent again.
	AwaitApproval func(ctx context.Context, refusal error) error
	// Patience is how long a call keeps trying after it has lost the server. A write is repeated only after the server has been asked
	// whether it arrived. Zero suits programs that retry by themselves.
	Patience time.Duration
	// OnOutage, if set, is called when a call has been trying for long enough that a user would wonder.
	OnOutage func()
}

// Client calls one control plane. It is safe for concurrent use.
type Client struct {
	base     *url.URL
	http     *http.Client
	agent    string
	timeout  time.Duration
	random   func() float64
	pipeline runtime.Pipeline
	// awaitApproval may be nil.
	awaitApproval func(context.Context, error) error

	patience time.Duration
	onOutage func()
	// reached and gaveUp say how the last call has ended. They keep a command from waiting for a server that it has never reached, or
	// from waiting anew in each call.
	reached, gaveUp atomic.Bool

	// environment is nil until [Client.LimitTo] is called.
	environment atomic.Pointer[string]
}

// New returns a client for the server at baseURL, with or without the prefix /apis/api.ucp.dev/v1alpha3. To
// keep setup simple, New returns no error: an invalid URL makes every call fail instead.
func New(baseURL string, o Options) *Client {
	base, err := url.Parse(strings.TrimRight(baseURL, "/"))
	if err != nil || base.Host == "" {
		base = &url.URL{Path: baseURL} // Without a host, no request leaves the process.
	}
	if o.Transport == nil {
		o.Transport = &http.Transport{
			Proxy:                 http.ProxyFromEnvironment,
			DialContext:           (&net.Dialer{Timeout: 5 * time.Second, KeepAlive: 15 * time.Second}).DialContext,
			ForceAttemptHTTP2:     true,
			MaxIdleConnsPerHost:   16,
			IdleConnTimeout:       90 * time.Second,
			TLSHandshakeTimeout:   5 * time.Second,
			ExpectContinueTimeout: time.Second,
		}
	}
	if o.Random == nil {
		o.Random = rand.Float64
	}
	o.Timeout = cmp.Or(o.Timeout, 30*time.Second)
	o.UserAgent = cmp.Or(o.UserAgent, "radial/"+core.Version)
	c := &Client{
		base: base, http: &http.Client{Transport: telemetry.Transport(o.Transport)}, agent: o.UserAgent, timeout: o.Timeout, random: o.Random,
		awaitApproval: o.AwaitApproval, patience: o.Patience, onOutage: o.OnOutage,
	}
	// The SDK's pipeline is used only for polling. Retries are disabled because every caller has its own. It
	// gets no credential because the SDK refuses to send one without TLS, which developer mode does not use.
	c.pipeline = runtime.NewPipeline("radial", core.Version, runtime.PipelineOptions{}, &policy.ClientOptions{
		Retry:     policy.RetryOptions{MaxRetries: -1},
		Telemetry: policy.TelemetryOptions{Disabled: true},
		Transport: pollerTransport{c},
	})
	return c
}

// URL returns the base URL for use in messages.
func (c *Client) URL() string { return c.base.String() }

// pollerTransport sends the SDK's requests to the client's server, regardless of the host in their URL. It
// accepts only paths under /planes/, so that an edited resume token cannot block the caller on a stream.
type pollerTransport struct{ c *Client }

func (t pollerTransport) Do(r *http.Request) (*http.Response, error) {
	if !strings.Contains(strings.ToLower(r.URL.Path), "/planes/") {
		return nil, core.Errorf(core.CodeBadRequest, "invalid resume token: %s is not the path of an operation", r.URL.Path)
	}
	r.URL.Scheme, r.URL.Host, r.Host = t.c.base.Scheme, t.c.base.Host, ""
	return t.c.send(r)
}

// requestURL joins the base URL with a path and a query.
func (c *Client) requestURL(path string, query url.Values) string {
	u := *c.base
	u.Path, u.RawPath = c.base.Path+path, ""
	u.RawQuery = query.Encode()
	return u.String()
}

// namespaceKey is the context key used by [WithNamespace].
type namespaceKey struct{}

// WithNamespace returns a context for the requests that a controller sends on behalf of a namespace. The server limits
// them to that namespace's permissions. Like a trace, the namespace is carried in the context so that it
// reaches every request of a reconcile, including those of the SDK's pollers.
func WithNamespace(ctx context.Context, n core.Namespace) context.Context {
	return context.WithValue(ctx, namespaceKey{}, n)
}

// LimitTo makes the server refuse every later request that would change something outside the environment with an id.
func (c *Client) LimitTo(environment string) { c.environment.Store(&environment) }

// send adds the client's headers to a request, sends it and converts transport errors.
func (c *Client) send(r *http.Request) (*http.Response, error) {
	if p := PrefetchedFrom(r.Context()); p != nil {
		return p.respond(r, c.base.Path)
	}
	r.Header.Set("User-Agent", c.agent)
	if n, ok := r.Context().Value(namespaceKey{}).(core.Namespace); ok && n.Name != "" {
		r.Header.Set(arm.HeaderOwnerNamespace, n.String())
	}
	if environment := c.environment.Load(); environment != nil {
		r.Header.Set(arm.HeaderEnvironment, *environment)
	}
	resp, err := c.http.Do(r)
	if err != nil {
		return nil, c.transportError(r.Context(), err)
	}
	return resp, nil
}

// transportError converts the error of a request that received no complete response.
func (c *Client) transportError(ctx context.Context, err error) error {
	if ctx.Err() != nil && !errors.Is(context.Cause(ctx), errTimeout) {
		return ctx.Err()
	}
	var tokenErr *core.Error
	if errors.As(err, &tokenErr) {
		return tokenErr // The transport could not obtain a token.
	}
	var u *url.Error
	if errors.As(err, &u) {
		err = u.Err // The wrapper only repeats the method and the URL.
	}

	advice := "is it running, and is the address correct?"
	if errors.As(err, new(x509.UnknownAuthorityError)) || errors.As(err, new(x509.CertificateInvalidError)) {
		advice = "its CA may have changed or expired: save the current one, which the chart publishes in ConfigMap radial-server-tls-ca"
	}
	return core.Errorf(core.CodeUnavailable, "cannot reach the Radial server at %s: %w; %s", c.URL(), err, advice).WithTarget(c.URL())
}

var errTimeout = errors.New("timed out waiting for a response")

// withDefaultTimeout applies the client's timeout to a context that has no deadline.
func (c *Client) withDefaultTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return withTimeout(ctx, c.timeout)
}

func withTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	if _, ok := ctx.Deadline(); ok {
		return ctx, func() {}
	}
	return context.WithTimeoutCause(ctx, timeout, errTimeout)
}

// response is an HTTP response whose body has been read.
type response struct {
	*http.Response
	body []byte
}

// call sends a request and reads the whole response. It returns an error for a status of 400 or above.
func (c *Client) call(ctx context.Context, method, path string, query url.Values, header http.Header, body any) (*response, error) {
	return c.callWithin(ctx, c.timeout, method, path, query, header, body)
}

// callWithin is call with the timeout for a context without a deadline. A wait for approval does not count against it.
func (c *Client) callWithin(
	ctx context.Context, timeout time.Duration, method, path string, query url.Values, header http.Header, body any,
) (*response, error) {
	for ; ; timeout = previewTimeout { // The server previews an approved request again.
		a, err := c.outlast(ctx, &request{method: method, path: path, query: query, header: header, body: body, timeout: timeout})
		if c.awaitApproval == nil || !core.IsCode(err, core.CodeApprovalRequired) {
			return a, err
		}
		if err := c.awaitApproval(ctx, err); err != nil {
			return nil, err
		}
	}
}

func (c *Client) callOnce(ctx context.Context, method, path string, query url.Values, header http.Header, body any) (*response, error) {
	var content io.Reader
	if body != nil {
		raw, ok := body.(json.RawMessage)
		if !ok {
			var err error
			if raw, err = json.Marshal(body); err != nil {
				return nil, fmt.Errorf("encode the body of %s %s: %w", method, path, err)
			}
		}
		content = bytes.NewReader(raw)
	}
	r, err := http.NewRequestWithContext(ctx, method, c.requestURL(path, query), content)
	if err != nil {
		return nil, core.Errorf(core.CodeBadRequest, "invalid request %s %s: %w", method, path, err)
	}
	maps.Copy(r.Header, header)
	r.Header.Set("Accept", "application/json")
	if body != nil {
		r.Header.Set("Content-Type", "application/json")
	}
	resp, err := c.send(r)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	data, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes+1))
	switch {
	case err != nil:
		return nil, c.transportError(ctx, fmt.Errorf("incomplete response: %w", err))
	case len(data) > maxResponseBytes:
		return nil, core.Errorf(core.CodeTooLarge, "the response to %s %s is larger than %d bytes; request fewer items at a time",
			method, path, maxResponseBytes)
	case resp.StatusCode >= 400:
		return nil, c.responseError(resp, data)
	}
	// The SDK's poller reads the body again.
	resp.Body = io.NopCloser(bytes.NewReader(data))
	return &response{Response: resp, body: data}, nil
}

// decode reads the response's body into out. what names the body in the error.
func (a *response) decode(what string, out any) error {
	if document.Unmarshal(a.body, out) != nil {
		return core.Errorf(core.CodeInternal, "cannot decode %s: unexpected JSON structure", what)
	}
	return nil
}

// fetch sends a request and returns the decoded response. what names the response in errors.
func fetch[T any](ctx context.Context, c *Client, what, method, path, apiVersion string, body any) (out T, err error) {
	a, err := c.call(ctx, method, path, versionQuery(apiVersion), nil, body)
	if err == nil {
		err = a.decode(what, &out)
	}
	return out, err
}

// statusCodes maps HTTP statuses to error codes, for responses whose body has no code.
var statusCodes = map[int]core.Code{
	401: core.CodeUnauthorized, 403: core.CodeForbidden, 404: core.CodeNotFound, 405: core.CodeMethodNotAllowed,
	409: core.CodeConflict, 412: core.CodePrecondition,
	429: core.CodeUnavailable, 502: core.CodeUnavailable, 503: core.CodeUnavailable, 504: core.CodeUnavailable,
}

// responseError converts an error response to a core.Error.
func (c *Client) responseError(resp *http.Response, body []byte) error {
	e := decodeError(body)
	if e == nil {
		e = decodeFlatError(body)
	}
	if e != nil {
		if e.Code == core.CodeTooManyRequests {
			e.Code = core.CodeUnavailable // Callers retry it as they retry an outage.
		}
		return e
	}
	code := cmp.Or(statusCodes[resp.StatusCode], core.CodeInternal)
	e = core.Errorf(code, "%s %s: the server at %s returned %s without an explanation; is it a Radial server?",
		resp.Request.Method, resp.Request.URL.Path, c.URL(), resp.Status)
	if code == core.CodeUnavailable {
		return e.WithTarget(c.URL()) // A proxy has answered in place of the server.
	}
	return e
}

// decodeError returns the "error" field of an error envelope or an operation status, or nil if there is none.
func decodeError(body []byte) *core.Error {
	var e struct {
		Error *core.Error `json:"error"`
	}
	if json.Unmarshal(body, &e) != nil || e.Error == nil || e.Error.Code == "" {
		return nil
	}
	return e.Error
}

// Owner returns the current owner reported by a NameConflict error.
func Owner(err error) (arm.Owner, bool) {
	var e *core.Error
	if !errors.As(err, &e) {
		return arm.Owner{}, false
	}
	for _, info := range e.Info {
		if info.Type != "owner" {
			continue
		}
		var o arm.Owner
		raw, err := json.Marshal(info.Info)
		if err == nil && json.Unmarshal(raw, &o) == nil && o.UID != "" {
			return o, true
		}
	}
	return arm.Owner{}, false
}
