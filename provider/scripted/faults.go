package scripted

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// A lie is a protocol violation used to test the conformance suite. It is injected between the framework and
// either the cloud or the API server, so that a correct provider looks faulty from outside.
const (
	LieStaleCopy         = "stale-copy"          // acts on the first copy of a request
	LieReadsSecret       = "reads-secret"        // reads the Secrets that it writes
	LiePhaseBehind       = "phase-behind"        // reports a phase under the older observedGeneration
	LieEndsEarly         = "ends-early"          // revokes the previous credential immediately
	LieNeverEnds         = "never-ends"          // only pretends to revoke credentials
	LieAdoptsBucket      = "adopts-bucket"       // adopts another owner's bucket
	LieOverwritesSecret  = "overwrites-secret"   // overwrites an existing Secret
	LieSecretInDetail    = "secret-in-detail"    // leaks the key in the status detail
	LieIgnoresMove       = "ignores-move"        // ignores a change of account or location
	LieTakesAnyParameter = "takes-any-parameter" // ignores unknown parameters
	LieAlwaysRecovered   = "always-recovered"    // reports new buckets as Recovered
	LieLongDetail        = "long-detail"         // writes an oversized status detail
	LieReissues          = "reissues"            // reports a rotation without writing the new credential
)

// Lies returns the names of all lies.
func Lies() []string {
	return []string{LieStaleCopy, LieReadsSecret, LiePhaseBehind, LieEndsEarly, LieNeverEnds, LieAdoptsBucket, LieOverwritesSecret,
		LieSecretInDetail, LieIgnoresMove, LieTakesAnyParameter, LieAlwaysRecovered, LieLongDetail, LieReissues}
}

// Lie modifies o so that the provider commits the named protocol violation.
func Lie(o *provider.Options, lie string) error {
	c, ok := o.Cloud.(Cloud)
	if !slices.Contains(Lies(), lie) || !ok {
		return fmt.Errorf("cannot inject %q: a scripted provider supports %s", lie, strings.Join(Lies(), ", "))
	}
	l := &injector{lie: lie, account: o.Settings.Account, location: o.Settings.Location, first: map[string][]byte{}}
	o.Cloud = faultyCloud{c, l}
	o.Config.Wrap(func(next http.RoundTripper) http.RoundTripper { return &faultyTransport{l, next} })
	return nil
}

type injector struct {
	lie, account, location string

	mu sync.Mutex
	// first contains the first observed copy of each request.
	first map[string][]byte
	key   string
}

func (l *injector) is(lie string) bool { return l.lie == lie }

// faultyCloud injects faults into cloud calls.
type faultyCloud struct {
	Cloud
	*injector
}

func (c faultyCloud) EnsureBucket(
	ctx context.Context, r provider.Request, ask provider.BucketAsk,
) (v1alpha1.BucketAnswer, provider.Thing, error) {
	a, t, err := c.Cloud.EnsureBucket(ctx, r, ask)
	switch {
	case c.is(LieAlwaysRecovered):
		t = provider.Thing{}
	case c.is(LieAdoptsBucket) && err != nil:
		_ = c.Cloud.EnsureBucketAccess(ctx, r, v1alpha1.CredentialAsk{Bucket: ask.Name, Identity: IdentityOf(r.Account, r.Subject)})
		return v1alpha1.BucketAnswer{Bucket: ask.Name, Endpoint: Endpoint, Region: r.Location}, provider.Thing{}, nil
	}
	return a, t, err
}

func (c faultyCloud) IssueCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk) (provider.Credential, error) {
	if c.is(LieEndsEarly) {
		old, _ := c.Cloud.ListCredentials(ctx, r, ask)
		for _, o := range old {
			_ = c.Cloud.EndCredential(ctx, r, ask, o.ID)
		}
	}
	k, err := c.Cloud.IssueCredential(ctx, r, ask)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.key = k.SecretKey
	return k, err
}

func (c faultyCloud) EndCredential(ctx context.Context, r provider.Request, ask v1alpha1.CredentialAsk, id string) error {
	if c.is(LieNeverEnds) {
		return nil
	}
	return c.Cloud.EndCredential(ctx, r, ask, id)
}

// faultyTransport alters requests to the API server and its responses.
type faultyTransport struct {
	*injector
	next http.RoundTripper
}

func (t *faultyTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	switch {
	case r.Method == http.MethodGet && len(parts) == 7 && parts[5] == "cloudresources":
		return t.get(r)
	case r.Method == http.MethodPut && len(parts) == 8 && parts[7] == "status":
		return t.putStatus(r)
	case strings.Contains(r.URL.Path, "/secrets"):
		return t.writeSecret(r)
	}
	return t.next.RoundTrip(r)
}

// get alters the CloudResource that the provider reads.
func (t *faultyTransport) get(r *http.Request) (*http.Response, error) {
	if t.is(LieStaleCopy) {
		// Always return the first observed state of a credential request.
		t.mu.Lock()
		defer t.mu.Unlock()
		res, err := t.next.RoundTrip(r)
		if err != nil || res.StatusCode != http.StatusOK || !strings.HasSuffix(r.URL.Path, "-"+v1alpha1.SuffixStorageCredential) {
			return res, err
		}
		body, err := readBody(res)
		if err != nil {
			return nil, err
		}
		if first, ok := t.first[r.URL.Path]; ok {
			body = first
		}
		t.first[r.URL.Path] = body
		return withBody(res, body), nil
	}
	if !t.is(LieIgnoresMove) && !t.is(LieTakesAnyParameter) {
		return t.next.RoundTrip(r)
	}
	res, err := t.next.RoundTrip(r)
	if err != nil || res.StatusCode != http.StatusOK {
		return res, err
	}
	return editResponse(res, func(o *v1alpha1.CloudResource) {
		if t.is(LieIgnoresMove) && o.Status.Account != "" {
			o.Status.Account, o.Status.Location = t.account, t.location
		}
		for k := range o.Spec.Parameters {
			if t.is(LieTakesAnyParameter) && !slices.Contains(v1alpha1.ParameterNames(o.Spec.Kind), k) {
				delete(o.Spec.Parameters, k)
			}
		}
	})
}

// putStatus alters the status that the provider writes.
func (t *faultyTransport) putStatus(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	var o v1alpha1.CloudResource
	if err := json.Unmarshal(body, &o); err != nil {
		return nil, err
	}
	send := func(o v1alpha1.CloudResource) (*http.Response, error) {
		raw, err := json.Marshal(o)
		if err != nil {
			return nil, err
		}
		clone := r.Clone(r.Context())
		clone.Body, clone.ContentLength = io.NopCloser(bytes.NewReader(raw)), int64(len(raw))
		return t.next.RoundTrip(clone)
	}
	now := func() v1alpha1.CloudResource {
		get := r.Clone(r.Context())
		get.Method, get.Body, get.ContentLength = http.MethodGet, nil, 0
		u := *r.URL
		u.Path = strings.TrimSuffix(u.Path, "/status")
		get.URL = &u
		var live v1alpha1.CloudResource
		if res, err := t.next.RoundTrip(get); err == nil {
			if raw, err := readBody(res); err == nil {
				_ = json.Unmarshal(raw, &live)
			}
		}
		return live
	}
	switch {
	case t.is(LieStaleCopy):
		o.ResourceVersion = now().ResourceVersion
	case t.is(LiePhaseBehind):
		if live := now(); live.Status.ObservedGeneration != o.Status.ObservedGeneration {
			behind := *o.DeepCopy()
			behind.Status.ObservedGeneration = live.Status.ObservedGeneration
			if res, err := send(behind); err == nil {
				if raw, err := readBody(res); err == nil {
					_ = json.Unmarshal(raw, &behind)
				}
				o.ResourceVersion = behind.ResourceVersion
			}
		}
	case t.is(LieSecretInDetail) && o.Spec.Kind == v1alpha1.KindBucketCredential && o.Status.Phase.Done():
		t.mu.Lock()
		o.Status.Detail = "issued with key " + t.key
		t.mu.Unlock()
	case t.is(LieLongDetail) && o.Status.Phase == v1alpha1.PhaseFailed:
		o.Status.Detail += "\x1b[31m" + strings.Repeat(" and so on", 1000)
	}
	return send(o)
}

// writeSecret alters writes to Secrets.
func (t *faultyTransport) writeSecret(r *http.Request) (*http.Response, error) {
	if r.Body == nil {
		return t.next.RoundTrip(r)
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	send := func(method, path, contentType string, body []byte) (*http.Response, error) {
		clone := r.Clone(r.Context())
		u := *r.URL
		u.Path = path
		clone.URL, clone.Method = &u, method
		clone.Body, clone.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		clone.Header.Set("Content-Type", contentType)
		return t.next.RoundTrip(clone)
	}
	if t.is(LieReissues) && r.Method == http.MethodPatch && bytes.Contains(body, []byte(v1alpha1.EntrySecretKey)) {
		res, err := send(http.MethodPatch, r.URL.Path, "application/merge-patch+json", []byte(`{"metadata":{"labels":{"rotated":"yes"}}}`))
		return res, err
	}
	res, err := send(r.Method, r.URL.Path, r.Header.Get("Content-Type"), body)
	if err != nil || r.Method != http.MethodPost {
		return res, err
	}
	var s struct {
		Metadata struct {
			Name string `json:"name"`
		} `json:"metadata"`
		Data map[string]string `json:"data"`
	}
	if err := json.Unmarshal(body, &s); err != nil {
		return res, nil //nolint:nilerr // other bodies pass through
	}
	switch path := r.URL.Path + "/" + s.Metadata.Name; {
	case t.is(LieReadsSecret):
		if look, err := send(http.MethodGet, path, "", nil); err == nil {
			_ = look.Body.Close()
		}
	case t.is(LieOverwritesSecret) && res.StatusCode == http.StatusConflict:
		key, err := base64.StdEncoding.DecodeString(s.Data[v1alpha1.EntrySecretKey])
		if err != nil || len(key) == 0 {
			return res, nil //nolint:nilerr // no credential
		}
		_ = res.Body.Close()
		patch, err := json.Marshal(map[string]any{"data": s.Data})
		if err != nil {
			return nil, err
		}
		if res, err = send(http.MethodPatch, path, "application/merge-patch+json", patch); err == nil && res.StatusCode == http.StatusOK {
			res.StatusCode, res.Status = http.StatusCreated, "201 Created"
		}
		return res, err
	}
	return res, nil
}

func readBody(res *http.Response) ([]byte, error) {
	defer res.Body.Close()
	return io.ReadAll(res.Body)
}

func withBody(res *http.Response, body []byte) *http.Response {
	res.Body, res.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	res.Header.Del("Content-Length")
	return res
}

func editResponse(res *http.Response, f func(*v1alpha1.CloudResource)) (*http.Response, error) {
	body, err := readBody(res)
	if err != nil {
		return nil, err
	}
	var o v1alpha1.CloudResource
	if err := json.Unmarshal(body, &o); err != nil {
		return nil, err
	}
	f(&o)
	if body, err = json.Marshal(o); err != nil {
		return nil, err
	}
	return withBody(res, body), nil
}
