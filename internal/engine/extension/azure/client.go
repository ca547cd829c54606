package azure

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	armpolicy "github.com/Azure/azure-sdk-for-go/sdk/azcore/arm/policy"
	armruntime "github.com/Azure/azure-sdk-for-go/sdk/azcore/arm/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/cloud"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
	"github.com/radial-project/radial/internal/platform/httpclient"
	"github.com/radial-project/radial/internal/text/document"
)

const (
	// maxThrottled limits how often one request is repeated after a 429, and maxRetryAfter the wait that ARM may ask for.
	maxThrottled  = 12
	maxRetryAfter = 10 * time.Minute
	// maxPages limits the pages of one list.
	maxPages = 200
)

// client sends requests through the SDK's pipeline for ARM.
type client struct {
	identity cloudauth.Azure
	endpoint *url.URL
	pipeline runtime.Pipeline
	// pause waits without occupying a worker.
	pause func(context.Context, time.Duration) error

	stateMu sync.Mutex
	// notBefore is when ARM accepts requests again. One 429 delays them all, because they count against the same limit.
	notBefore time.Time
	// objectID is the identity's principal in its tenant, as its last token says.
	objectID string
}

func newClient(identity cloudauth.Azure) (*client, error) {
	if len(identity.Cloud.Services) == 0 {
		identity.Cloud = cloud.AzurePublic
	}
	if identity.Transport == nil {
		identity.Transport = httpclient.New(httpclient.Options{Timeout: time.Minute, MaxBytes: 8 << 20})
	}
	c := &client{identity: identity, pause: core.Pause}
	options := policy.ClientOptions{
		Cloud: identity.Cloud, Transport: identity.Transport, Telemetry: policy.TelemetryOptions{ApplicationID: "radial/" + core.Version},
		Retry: policy.RetryOptions{StatusCodes: []int{408, 500, 502, 503, 504}}, // The client itself handles 429.
	}
	var err error
	if c.endpoint, err = url.Parse(identity.Cloud.Services[cloud.ResourceManager].Endpoint); err == nil {
		// The SDK's own registration of providers would also run in previews, and polls at a fixed interval.
		c.pipeline, err = armruntime.NewPipeline("radial", core.Version, c, runtime.PipelineOptions{PerCall: []policy.Policy{c}},
			&armpolicy.ClientOptions{ClientOptions: options, DisableRPRegistration: true})
	}
	if err != nil {
		return nil, core.Errorf(core.CodeTarget, "the server's settings for Azure are invalid: %w", err)
	}
	return c, nil
}

// GetToken implements [azcore.TokenCredential]. It notes the principal, by which some types record their creator.
func (c *client) GetToken(ctx context.Context, o policy.TokenRequestOptions) (azcore.AccessToken, error) {
	token, err := c.identity.Credential.GetToken(ctx, o)
	var claims struct{ OID string }
	if parts := strings.Split(token.Token, "."); len(parts) == 3 {
		if payload, err := base64.RawURLEncoding.DecodeString(parts[1]); err == nil && json.Unmarshal(payload, &claims) == nil {
			c.stateMu.Lock()
			c.objectID = claims.OID
			c.stateMu.Unlock()
		}
	}
	return token, err
}

// errOtherHost refuses a URL in a response that leads away from ARM.
var errOtherHost = errors.New("its answer refers to another host, to which Radial sends no token")

// Do implements [policy.Policy] for every request, including polls. It runs before the token is added.
func (c *client) Do(r *policy.Request) (*http.Response, error) {
	if httpclient.SameOrigin(c.endpoint, r.Raw().URL) != nil {
		return nil, errOtherHost
	}
	for attempt := 0; ; attempt++ {
		c.stateMu.Lock()
		wait := time.Until(c.notBefore)
		c.stateMu.Unlock()
		if wait > 0 {
			if err := c.pause(r.Raw().Context(), wait); err != nil {
				return nil, err
			}
		}
		resp, err := r.Next()
		switch {
		case err != nil || attempt == maxThrottled:
			return resp, err
		case resp.StatusCode == http.StatusTooManyRequests && !readRefusal(resp).isQuota():
			c.stateMu.Lock()
			if next := time.Now().Add(delay(resp, retryBackoff, attempt)); next.After(c.notBefore) {
				c.notBefore = next
			}
			c.stateMu.Unlock()
		case resp.StatusCode != http.StatusUnauthorized || attempt > 0: // After a 401, the pipeline requests a new token.
			return resp, nil
		}
		runtime.Drain(resp)
	}
}

// These delays apply if ARM names none.
var (
	pollBackoff  = core.Backoff{Initial: 20 * time.Millisecond, Max: 10 * time.Second}
	retryBackoff = core.Backoff{Initial: 200 * time.Millisecond, Max: 15 * time.Second}
)

// delay returns the wait that a response asks for, or else the next one of a backoff.
func delay(resp *http.Response, b core.Backoff, attempt int) time.Duration {
	var d time.Duration
	for _, h := range []struct{ name, unit string }{{"Retry-After-Ms", "ms"}, {"X-Ms-Retry-After-Ms", "ms"}, {"Retry-After", "s"}} {
		text := resp.Header.Get(h.name)
		if _, err := strconv.ParseUint(text, 10, 32); err == nil && d == 0 {
			d, _ = time.ParseDuration(text + h.unit) // The number has just been checked.
		} else if at, err := http.ParseTime(text); err == nil && d == 0 {
			d = time.Until(at)
		}
	}
	return min(cmp.Or(max(d, 0), b.Delay(attempt)), maxRetryAfter)
}

// request describes a request to ARM. Either link, which ARM has returned, or path and version are set.
type request struct {
	method, path, version, link string
	body                        map[string]any
	// query has the parameters other than the version.
	query url.Values
	// ifAbsent asks the providers that support it not to replace a resource.
	ifAbsent bool
	// ifMatch, if set, is the entity tag that the resource must still have.
	ifMatch string
}

// answer is a successful response.
type answer struct {
	resp *http.Response
	body any
}

func (a answer) object() map[string]any {
	if object, ok := a.body.(map[string]any); ok {
		return object
	}
	return map[string]any{}
}

// isAsync reports whether the response names an operation that has to be polled.
func (a answer) isAsync() bool {
	return a.resp.Header.Get("Azure-AsyncOperation") != "" || a.resp.StatusCode == http.StatusAccepted && a.resp.Header.Get("Location") != ""
}

// send returns a [*refusal] for a response that is not a success.
func (c *client) send(ctx context.Context, q request) (answer, error) {
	u, query := *c.endpoint, url.Values{"api-version": {q.version}}
	maps.Copy(query, q.query)
	u.Path, u.RawQuery = strings.TrimSuffix(u.Path, "/")+q.path, query.Encode()
	r, err := runtime.NewRequest(ctx, q.method, cmp.Or(q.link, u.String()))
	if err != nil {
		return answer{}, errOtherHost
	}
	if r.Raw().Header.Set("Accept", "application/json"); q.ifAbsent {
		r.Raw().Header.Set("If-None-Match", "*")
	}
	if q.ifMatch != "" {
		r.Raw().Header.Set("If-Match", q.ifMatch)
	}
	if q.body != nil {
		if err := runtime.MarshalAsJSON(r, q.body); err != nil {
			return answer{}, err
		}
	}
	resp, err := c.pipeline.Do(r)
	if err != nil {
		return answer{}, err
	}
	if resp.StatusCode < 200 || resp.StatusCode > 299 {
		return answer{}, readRefusal(resp)
	}
	payload, err := runtime.Payload(resp)
	if err != nil {
		return answer{}, err
	}
	return decode(resp, payload)
}

var errNotJSON = errors.New("its answer is not JSON")

func decode(resp *http.Response, payload []byte) (answer, error) {
	a := answer{resp: resp}
	if len(payload) > 0 && document.Unmarshal(payload, &a.body) != nil {
		return a, errNotJSON
	}
	return a, nil
}

// await follows the operation of an answer, if it has one, and returns its result. Other resources proceed meanwhile.
func (c *client) await(ctx context.Context, first answer, hooks extension.WaitHooks) (answer, error) {
	if !first.isAsync() {
		return first, nil
	}
	poller, err := runtime.NewPoller[json.RawMessage](first.resp, c.pipeline, nil)
	if err != nil {
		return first, err
	}
	var result json.RawMessage
	err = hooks.Idle(func() (err error) {
		for attempt, last := 0, first.resp; !poller.Done(); attempt++ {
			if err := c.pause(ctx, delay(last, pollBackoff, attempt)); err != nil {
				return err
			}
			if last, err = poller.Poll(ctx); err != nil {
				return err
			}
		}
		result, err = poller.Result(ctx)
		return err
	})
	if failed := (*azcore.ResponseError)(nil); errors.As(err, &failed) && failed.RawResponse != nil {
		return first, readRefusal(failed.RawResponse) // The SDK's own message quotes the whole response.
	}
	if err != nil {
		return first, err
	}
	return decode(first.resp, result)
}

// list returns the resources of all pages of a collection.
func (c *client) list(ctx context.Context, path, version string) (items []map[string]any, _ error) {
	q := request{method: http.MethodGet, path: path, version: version}
	for range maxPages {
		page, err := c.send(ctx, q)
		if err != nil {
			return nil, err
		}
		values, ok := page.object()["value"].([]any)
		if !ok && page.object()["value"] != nil {
			return nil, errNotJSON
		}
		for _, v := range values {
			if item, ok := v.(map[string]any); ok {
				items = append(items, item)
			}
		}
		if q.link = core.StringAt(page.object(), "nextLink"); q.link == "" {
			return items, nil
		}
	}
	return nil, core.Errorf(core.CodeTarget, "the list has more than %d pages", maxPages)
}
