//go:build integration && slow

package s3

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// override sets the handler for a call, which is an IAM action or "METHOD query" for S3. A nil handler removes
// the override.
func (f *faultProxy) override(call string, h http.HandlerFunc) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.overrides[call] = h
}

// errorXML returns a handler that responds with an S3 or IAM error.
func errorXML(status int, code, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/xml")
		w.WriteHeader(status)
		text := fmt.Sprintf("<Code>%s</Code><Message>%s</Message>", code, message)
		if r.Form.Get("Action") != "" {
			fmt.Fprintf(w, "<ErrorResponse><Error><Type>Sender</Type>%s</Error><RequestId>r</RequestId></ErrorResponse>", text)
			return
		}
		fmt.Fprintf(w, "<Error>%s<RequestId>r</RequestId></Error>", text)
	}
}

func newFaultProxy(t *testing.T, s *store) *faultProxy {
	t.Helper()
	f := &faultProxy{overrides: map[string]http.HandlerFunc{}}
	startProxy := func(target string) string {
		u, err := url.Parse(target)
		if err != nil {
			t.Fatal(err)
		}
		proxy := &httputil.ReverseProxy{Transport: s.transport, Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(u); r.Out.Host = r.In.Host }}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			form, _ := url.ParseQuery(string(body))
			call := strings.TrimSpace(r.Method + " " + strings.TrimSuffix(r.URL.RawQuery, "="))
			if a := form.Get("Action"); a != "" {
				call = a
			}
			f.mu.Lock()
			f.calls = append(f.calls, call)
			h := f.overrides[call]
			f.mu.Unlock()
			if h == nil {
				proxy.ServeHTTP(w, r)
				return
			}
			r.Form = form
			r.Body = io.NopCloser(bytes.NewReader(body))
			h(w, r)
		}))
		t.Cleanup(server.Close)
		return server.URL
	}
	f.s3, f.iam = startProxy(s.s3URL), startProxy(s.iamURL)
	return f
}

// The store's errors become readable messages that never contain the provider's key.
func TestStoreErrorsAreClassifiedAndRedacted(t *testing.T) {
	s := sharedStore(t)
	f := newFaultProxy(t, s)
	c := f.cloud(t, s)
	providerKey, err := c.providerKey.Retrieve(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	r := newRequest("faults")
	ask := provisionStorage(t, c, r)
	bucket := func() error {
		x := newRequest("faults")
		_, _, err := c.EnsureBucket(t.Context(), x, bucketParams(t, x))
		return err
	}
	identity := func() error {
		_, _, err := c.EnsureIdentity(t.Context(), newRequest("faults"), v1alpha1.IdentityAsk{})
		return err
	}
	issue := func() error { _, err := c.IssueCredential(t.Context(), r, ask); return err }
	const waiting, failed = v1alpha1.PhaseWaiting, v1alpha1.PhaseFailed
	for _, x := range []struct {
		call    string
		status  int
		code    string
		message string
		do      func() error
		phase   v1alpha1.Phase
		substr  string
	}{
		{"PUT", 403, "AccessDenied", "Access Denied", bucket, failed, "s3:CreateBucket"},
		{"PUT", 503, "SlowDown", "Reduce your request rate", bucket, waiting, "s3:CreateBucket"},
		{"PUT", 500, "InternalError", "We encountered an internal error", bucket, waiting, "retrying"},
		{"PUT", 400, "TooManyBuckets", "You have attempted to create more buckets than allowed", bucket, failed, "reached a limit"},
		{"PUT", 409, "BucketAlreadyExists", "taken", bucket, failed, "someone else"},
		{"PUT", 400, "InvalidBucketName", "no", bucket, failed, "name prefix"},
		{"GET tagging", 403, "SignatureDoesNotMatch", "key AKID and SECRET do not match", bucket, failed, "no proxy changes"},
		{"GET tagging", 403, "RequestTimeTooSkewed", "clocks", bucket, waiting, "clocks"},
		{"PUT", 418, "Teapot", "the key AKID with SECRET is a teapot", bucket, failed, "Teapot"},
		{"PUT", 418, "Teapot", strings.Repeat("hostile SECRET ", 1<<14), bucket, failed, "Teapot"},
		{"PUT", 507, "InsufficientStorage", "full", bucket, failed, "limit"},
		{"CreateUser", 409, "LimitExceeded", "Cannot exceed quota for UsersPerAccount: 5000", identity, failed, "iam:CreateUser"},
		{"CreateUser", 403, "AccessDenied", "no", identity, failed, "iam:CreateUser"},
		{"ListUsers", 400, "Throttling", "Rate exceeded", identity, waiting, "Throttling"},
		{"ListUsers", 403, "InvalidClientTokenId", "AKID is not valid", identity, failed, "provider's access key"},
		{"ListUsers", 400, "InvalidAction", "Could not find operation ListUsers", identity, failed, "does not support iam:ListUsers"},
		{"CreateAccessKey", 409, "LimitExceeded", "Cannot exceed quota for AccessKeysPerUser: 2", issue, failed, "limit"},
		{"CreateAccessKey", 503, "ServiceUnavailable", "later", issue, waiting, "iam:CreateAccessKey"},
	} {
		t.Run(x.call+" "+x.code, func(t *testing.T) {
			f.override(x.call, errorXML(x.status, x.code,
				strings.NewReplacer("AKID", providerKey.AccessKeyID, "SECRET", providerKey.SecretAccessKey).Replace(x.message)))
			defer f.override(x.call, nil)
			err := x.do()
			wantPhase(t, err, x.phase, x.substr)
			if err != nil && (strings.Contains(err.Error(), providerKey.AccessKeyID) || strings.Contains(err.Error(), providerKey.SecretAccessKey)) {
				t.Error("the error contains the provider's key")
			}
			if err != nil && len(err.Error()) > 1024 {
				t.Errorf("the error has %d bytes, want at most 1024", len(err.Error()))
			}
			// The call succeeds once the fault is cleared.
			f.override(x.call, nil)
			if err := x.do(); err != nil {
				t.Errorf("unexpected error after clearing the fault: %v", err)
			}
		})
	}
	t.Run("users left by failed key creations can be deleted", func(t *testing.T) {
		listed, err := c.ListCredentials(t.Context(), r, ask)
		if err != nil || len(listed) != 4 {
			t.Fatalf("listed %d credentials, %v; want 4", len(listed), err)
		}
		for _, i := range listed {
			if err := c.EndCredential(t.Context(), r, ask, i.ID); err != nil {
				t.Error(err)
			}
		}
	})
	t.Run("unreachable store", func(t *testing.T) {
		unreachable := s.cloud(t, func(c *Config) { c.Endpoint, c.IAMEndpoint = "https://"+freePort(), "https://"+freePort() })
		_, _, err := unreachable.EnsureBucket(t.Context(), r, bucketParams(t, r))
		wantPhase(t, err, waiting, "cannot be reached")
	})
	t.Run("timeout", func(t *testing.T) {
		ended := make(chan struct{})
		f.override("GET tagging", func(_ http.ResponseWriter, r *http.Request) {
			select {
			case <-r.Context().Done():
			case <-ended:
			}
		})
		defer f.override("GET tagging", nil)
		defer close(ended)
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		_, err := c.OwnsBucket(ctx, r, ask.Bucket)
		wantPhase(t, err, waiting, "timed out")
	})
	t.Run("untrusted certificate", func(t *testing.T) {
		_, _, err := s.cloud(t, func(c *Config) { c.CAFile = "" }).EnsureBucket(t.Context(), r, bucketParams(t, r))
		wantPhase(t, err, waiting, "--ca-file")
	})
}

// The SDK must not retry after a lost response, because that could create a second key.
func TestIssueCredentialDoesNotRetry(t *testing.T) {
	s := sharedStore(t)
	f := newFaultProxy(t, s)
	c := f.cloud(t, s)
	r := newRequest("once")
	ask := provisionStorage(t, c, r)
	f.override("CreateAccessKey", func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	if _, err := c.IssueCredential(t.Context(), r, ask); err == nil {
		t.Fatal("IssueCredential succeeded, want an error")
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	n := 0
	for _, call := range f.calls {
		if call == "CreateAccessKey" {
			n++
		}
	}
	if n != 1 {
		t.Errorf("CreateAccessKey was called %d times, want once", n)
	}
}

// The requested lifecycle rule and KMS key are applied, and foreign rules are preserved. The proxy simulates
// these two APIs because the test store supports neither; all other calls reach the store.
func TestLifecycleAndEncryptionFollowRequest(t *testing.T) {
	s := sharedStore(t)
	f := newFaultProxy(t, s)
	c := f.cloud(t, s)
	fakeSetting := func(call, notFoundCode string) *string {
		stored := new(string)
		f.override("GET "+call, func(w http.ResponseWriter, r *http.Request) {
			if *stored == "" {
				errorXML(404, notFoundCode, "none")(w, r)
				return
			}
			_, _ = io.WriteString(w, *stored)
		})
		f.override("PUT "+call, func(_ http.ResponseWriter, r *http.Request) {
			raw, _ := io.ReadAll(r.Body)
			*stored = string(raw)
		})
		f.override("DELETE "+call, func(w http.ResponseWriter, _ *http.Request) { *stored = ""; w.WriteHeader(http.StatusNoContent) })
		return stored
	}
	lifecycle := fakeSetting("lifecycle", "NoSuchLifecycleConfiguration")
	encryption := fakeSetting("encryption", "ServerSideEncryptionConfigurationNotFoundError")
	r := newRequest("lifecycle")
	ask := bucketParams(t, r)
	ensure := func() {
		t.Helper()
		must[v1alpha1.BucketAnswer, provider.Thing](t)(c.EnsureBucket(t.Context(), r, ask))
	}
	ensure()
	if *lifecycle != "" || *encryption != "" {
		t.Errorf("got lifecycle %q and encryption %q, want neither by default", *lifecycle, *encryption)
	}
	days := int64(30)
	ask.Versioning, ask.SoftDeleteDays, ask.NoncurrentVersionDays, ask.KMSKey = true, 7, &days, "keys/one"
	ensure()
	if !strings.Contains(*lifecycle, "<NoncurrentDays>30</NoncurrentDays>") || strings.Count(*lifecycle, "<Rule>") != 1 ||
		!strings.Contains(*encryption, "<KMSMasterKeyID>keys/one</KMSMasterKeyID>") {
		t.Errorf("want one 30-day rule and the KMS key, got:\n%s\n%s", *lifecycle, *encryption)
	}
	*lifecycle = strings.Replace(*lifecycle, "<Rule>",
		"<Rule><ID>foreign</ID><Status>Enabled</Status><Filter><Prefix>tmp/</Prefix></Filter>"+
			"<Expiration><Days>1</Days></Expiration></Rule><Rule>", 1)
	days = 60
	ensure()
	if !strings.Contains(*lifecycle, "<NoncurrentDays>60</NoncurrentDays>") || strings.Count(*lifecycle, "<Rule>") != 2 ||
		!strings.Contains(*lifecycle, "foreign") {
		t.Errorf("want the 60-day rule and the foreign rule, got: %s", *lifecycle)
	}
	before := len(f.calls)
	ensure()
	for _, call := range f.calls[before:] {
		if strings.HasPrefix(call, "PUT") {
			t.Errorf("unexpected call %s for an up-to-date bucket", call)
		}
	}
	ask.NoncurrentVersionDays, ask.KMSKey = nil, ""
	ensure()
	if strings.Contains(*lifecycle, "Noncurrent") || !strings.Contains(*lifecycle, "foreign") || *encryption != "" {
		t.Errorf("want only the foreign rule and no encryption, got:\n%s\n%s", *lifecycle, *encryption)
	}
}

func TestBucketIsTaggedWhenCreateIgnoresTags(t *testing.T) {
	s := sharedStore(t)
	f := newFaultProxy(t, s)
	c := f.cloud(t, s)
	r := newRequest("tags")
	ask := bucketParams(t, r)
	f.override("PUT", func(w http.ResponseWriter, _ *http.Request) { createForeignBucket(t, s.S3(s.root), ask.Name, nil, r) })
	_, _, err := c.EnsureBucket(t.Context(), r, ask)
	if err != nil {
		t.Fatal(err)
	}
	if owns, err := c.OwnsBucket(t.Context(), r, ask.Name); !owns || err != nil {
		t.Errorf("OwnsBucket = %v, %v; want true, nil", owns, err)
	}
}
