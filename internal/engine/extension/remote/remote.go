// Package remote carries calls to extensions that serve contract v2 of Bicep's
// extensibility over HTTP. A [Client] is an extension at an address;
// [Client.Version] is a [contract.Carrier] of one of its versions.
package remote

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	sdk "github.com/radial-project/radial/extensionsdk"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/redact"
	"github.com/radial-project/radial/internal/engine/extension/contract"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/platform/telemetry"
)

const (
	// Timeout is how long one request may take.
	Timeout = 60 * time.Second
	// attempts is how often a call is made that does not reach the extension, or
	// that it is too busy for.
	attempts = 5
	// firstPause grows twofold with each attempt.
	firstPause = 500 * time.Millisecond
	// longestPause is what an extension may ask us to wait before it is asked
	// again.
	longestPause = 60 * time.Second
)

// Options say where an extension is and how to talk to it.
type Options struct {
	// Name is the extension's, for errors.
	Name string
	// URL is its address, https but on loopback.
	URL string
	// CAFile holds authorities in PEM beside the system's; "" is none.
	CAFile string
	// TokenFile holds the bearer token, and is read for each call so that the
	// token can be renewed; "" sends none.
	TokenFile string
	// Timeout of one request; 0 is the contract's.
	Timeout time.Duration
	// Sleep waits between attempts; nil is the clock's.
	Sleep func(context.Context, time.Duration) error
}

// Client talks to one extension. It is safe for concurrent use.
type Client struct {
	o      Options
	base   *url.URL
	http   *http.Client
	values redact.Values // tokens that were sent
}

// New makes a client; it connects to nothing yet.
func New(o Options) (*Client, error) {
	base, err := checkURL(o.URL)
	if err != nil {
		return nil, err
	}
	var ca []byte
	if o.CAFile != "" {
		if ca, err = os.ReadFile(o.CAFile); err != nil {
			return nil, fmt.Errorf("its authorities cannot be read: %w", err)
		}
	}
	roots, err := httpclient.Roots(ca)
	if err != nil {
		return nil, err
	}
	if o.TokenFile != "" {
		if _, err := os.ReadFile(o.TokenFile); err != nil {
			return nil, fmt.Errorf("its token cannot be read: %w", err)
		}
	}
	o.Timeout = cmp.Or(o.Timeout, Timeout)
	if o.Sleep == nil {
		o.Sleep = core.Pause
	}
	// Redirects stay refused: they would take the configuration and the token to an
	// address that nobody registered.
	client := httpclient.New(httpclient.Options{Roots: roots, Timeout: o.Timeout, MaxBytes: sdk.MaxResponse})
	return &Client{o: o, base: base, http: client}, nil
}

// CheckURL refuses an address that a client would not take.
func CheckURL(text string) error {
	_, err := checkURL(text)
	return err
}

// checkURL refuses addresses at which secrets would be read by others.
func checkURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return nil, errors.New("its address is not a URL with a host")
	}
	switch {
	case u.User != nil:
		return nil, errors.New("its URL holds a user or password: put a token into tokenFile")
	case u.RawQuery != "" || u.Fragment != "":
		return nil, errors.New("its URL has a query or a fragment: it is the base of the contract's paths")
	case u.Scheme == "https":
	case u.Scheme == "http" && loopback(u.Hostname()):
	case u.Scheme == "http":
		return nil, fmt.Errorf("http://%s would send secrets in clear text: only loopback addresses go without TLS, use https", u.Host)
	default:
		return nil, fmt.Errorf("its URL has the scheme %q: it is https, or http on loopback", u.Scheme)
	}
	u.Path = strings.TrimSuffix(u.Path, "/")
	return u, nil
}

func loopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// Place is where the extension is, for texts.
func (c *Client) Place() string { return c.base.Redacted() }

// Secrets are the tokens with which the extension is asked, which no text may
// quote.
func (c *Client) Secrets() *redact.Values { return &c.values }

// Version returns the carrier to one version of the extension.
func (c *Client) Version(version string) contract.Carrier { return carrier{c, version} }

// Close gives up idle connections.
func (c *Client) Close() { c.http.CloseIdleConnections() }

type carrier struct {
	c       *Client
	version string
}

func (c carrier) Preview(ctx context.Context, s sdk.Specification) (sdk.Resource, error) {
	var r sdk.Resource
	a, err := c.post(ctx, "resource/preview", s)
	if err != nil {
		return r, err
	}
	return r, c.decode(a, &r)
}

func (c carrier) CreateOrUpdate(ctx context.Context, s sdk.Specification) (sdk.Answer, error) {
	a, err := c.post(ctx, "resource/createOrUpdate", s)
	if err != nil {
		return sdk.Answer{}, err
	}
	return c.answer(a)
}

func (c carrier) Get(ctx context.Context, r sdk.Reference) (sdk.Resource, error) {
	var out sdk.Resource
	a, err := c.post(ctx, "resource/get", r)
	if err != nil {
		return out, absent(err)
	}
	err = c.decode(a, &out)
	out.RetryAfterSeconds = a.retryAfter
	return out, err
}

func (c carrier) Delete(ctx context.Context, r sdk.Reference) (sdk.Answer, error) {
	a, err := c.post(ctx, "resource/delete", r)
	if err != nil {
		return sdk.Answer{}, absent(err)
	}
	if a.status == http.StatusNoContent || a.status == http.StatusOK && len(bytes.TrimSpace(a.body)) == 0 {
		return sdk.Answer{}, nil
	}
	return c.answer(a)
}

func (c carrier) Follow(ctx context.Context, handle map[string]any) (sdk.Operation, error) {
	var o sdk.Operation
	a, err := c.post(ctx, "longRunningOperation/get", handle)
	if err != nil {
		return o, err
	}
	return o, c.decode(a, &o)
}

// absent gives refusals by status 404 the code that says so, whatever the
// extension calls it.
func absent(err error) error {
	var e *sdk.Error
	if errors.As(err, &e) && e.HTTPStatus == http.StatusNotFound {
		e.Code = sdk.CodeNotFound
	}
	return err
}

// answer is a resource (200, 201) or an operation (202).
func (c carrier) answer(a *answer) (sdk.Answer, error) {
	if a.status == http.StatusAccepted {
		var o sdk.Operation
		err := c.decode(a, &o)
		return sdk.Answer{Operation: &o}, err
	}
	var r sdk.Resource
	err := c.decode(a, &r)
	r.RetryAfterSeconds = a.retryAfter
	return sdk.Answer{Resource: &r}, err
}

// answer is what came back of a request that was answered with success.
type answer struct {
	status     int
	body       []byte
	retryAfter *int
}

func (c carrier) decode(a *answer, into any) error {
	if err := sdk.Unmarshal(a.body, into); err != nil {
		return c.c.fault("answered with status %d and a body that is not what the contract says: check its address and its log", a.status)
	}
	return nil
}

func (c *Client) fault(format string, args ...any) error {
	return core.Errorf(core.CodeTarget, "the extension %s at %s %w", c.o.Name, c.Place(), fmt.Errorf(format, args...))
}

// post asks until there is an answer, the extension refuses, or attempts are
// used up. Every call of the contract may be made twice.
func (c carrier) post(ctx context.Context, path string, body any) (*answer, error) {
	raw, err := json.Marshal(body)
	if err != nil {
		return nil, c.c.fault("cannot be asked: %w", err)
	}
	if len(raw) > sdk.MaxRequest {
		return nil, core.Errorf(core.CodeTooLarge, "the extension %s takes requests of at most 4 MB, this one has %d bytes: make the resource smaller", c.c.o.Name, len(raw))
	}
	id := uuid.NewString()
	backoff, retry := core.Backoff{Initial: firstPause, Max: longestPause}, 0
	for attempt := 1; ; attempt++ {
		a, wait, err := c.once(ctx, path, id, raw)
		if err == nil || wait < 0 || ctx.Err() != nil {
			return a, err
		}
		if attempt == attempts {
			return nil, core.Errorf(core.CodeOf(err), "%w (asked %d times)", err, attempts)
		}
		if wait == 0 {
			wait = backoff.Delay(retry)
			retry++
		}
		if wait > longestPause {
			return nil, core.Errorf(core.CodeOf(err), "%w; it wants to be asked again in %s, which is longer than a deployment waits", err, wait)
		}
		if err := c.c.o.Sleep(ctx, wait); err != nil {
			return nil, err
		}
	}
}

// once asks one time. wait is -1 where asking again is of no use, 0 where the
// extension did not say when.
func (c carrier) once(ctx context.Context, path, id string, raw []byte) (a *answer, wait time.Duration, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.c.base.JoinPath(c.version, path).String(), bytes.NewReader(raw))
	if err != nil {
		return nil, -1, c.c.fault("cannot be asked: %w", err)
	}
	if err := c.headers(ctx, r, id); err != nil {
		return nil, -1, err
	}
	response, err := c.c.http.Do(r)
	if err != nil {
		return nil, c.again(err), c.unreached(ctx, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	switch {
	case errors.Is(err, httpclient.ErrRefused):
		return nil, -1, c.c.fault("answered %s with more than 20 MB, which is dropped", path)
	case err != nil:
		return nil, c.again(err), c.unreached(ctx, err)
	}
	a = &answer{status: response.StatusCode, body: body, retryAfter: seconds(response.Header.Get("Retry-After"))}
	if a.status >= 200 && a.status < 300 {
		return a, 0, nil
	}
	wait, err = c.refused(response, a)
	return nil, wait, err
}

// again is whether a request that got no answer is made once more: not one that
// used up its time or that the client refused.
func (c carrier) again(err error) time.Duration {
	if timedOut(err) || errors.Is(err, httpclient.ErrRefused) {
		return -1
	}
	return 0
}

// timedOut reports whether a request, and not only its connection attempt, ran out of time.
func timedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) && !errors.As(err, new(*net.OpError))
}

func (c carrier) unreached(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if timedOut(err) {
		return c.c.fault("did not answer within %s: what takes longer must be answered with a status or an operation to follow", c.c.o.Timeout)
	}
	return c.c.fault("cannot be reached: %w", httpclient.Explain(err))
}

// refused is the error of a status that is no success.
func (c carrier) refused(response *http.Response, a *answer) (time.Duration, error) {
	var wait time.Duration = -1
	switch a.status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		wait = 0
		if a.retryAfter != nil {
			wait = time.Duration(*a.retryAfter) * time.Second
		}
	case http.StatusBadGateway, http.StatusGatewayTimeout:
		wait = 0
	}
	var envelope struct {
		Error *sdk.Error `json:"error"`
	}
	if json.Unmarshal(a.body, &envelope) == nil && envelope.Error != nil && (envelope.Error.Code != "" || envelope.Error.Message != "") {
		e := envelope.Error
		e.HTTPStatus = a.status
		if wait >= 0 {
			return wait, c.c.fault("is too busy (status %d, %s): %s", a.status, e.Code, e.Message)
		}
		return wait, e
	}
	switch {
	case a.status >= 300 && a.status < 400:
		return -1, c.c.fault("answers with a redirect (%d): redirects are not followed, register the address it is at", a.status)
	case a.status == http.StatusUnauthorized || a.status == http.StatusForbidden:
		return -1, c.c.fault("refuses who asks (status %d): look at its tokenFile", a.status)
	case a.status == http.StatusNotFound:
		return -1, c.c.fault("does not serve version %s of the contract's paths (status 404 for %s)", c.version, response.Request.URL.Path)
	}
	return wait, c.c.fault("answered with status %d and no error of the contract", a.status)
}

// headers are those that the contract wants.
func (c carrier) headers(ctx context.Context, r *http.Request, id string) error {
	h := r.Header
	h.Set("Content-Type", "application/json")
	h.Set("Accept", "application/json")
	h.Set("Accept-Language", "en")
	h.Set("User-Agent", "radial/"+core.Version)
	h.Set("Referer", "https://radial.invalid/")
	h.Set("x-ms-client-request-id", id)
	h.Set("x-ms-correlation-request-id", id)
	// The contract requires both trace headers, so an untraced call starts an unsampled trace.
	parent := telemetry.Traceparent(ctx)
	if parent == "" {
		random := uuid.New()
		parent = fmt.Sprintf("00-%x-%x-00", random[:], random[8:])
	}
	h.Set("traceparent", parent)
	h.Set("tracestate", "radial=1")
	if c.c.o.TokenFile != "" {
		raw, err := os.ReadFile(c.c.o.TokenFile)
		if err != nil {
			return c.c.fault("cannot be asked: its token cannot be read: %w", err)
		}
		token := strings.TrimSpace(string(raw))
		c.c.values.Add(token)
		h.Set("Authorization", "Bearer "+token)
	}
	return nil
}

// seconds reads Retry-After, as seconds or as a date; nil where it says neither.
func seconds(text string) *int {
	if n, err := strconv.Atoi(text); err == nil && n >= 0 {
		return &n
	}
	if at, err := http.ParseTime(text); err == nil {
		n := max(0, int(time.Until(at).Round(time.Second)/time.Second))
		return &n
	}
	return nil
}
