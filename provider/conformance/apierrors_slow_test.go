//go:build integration && slow

package conformance

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/provider"
)

// faultInjector fails the first calls of each category with a series of API server errors.
type faultInjector struct {
	mu    sync.Mutex
	calls map[string]int
}

// faultsFor returns a call's category and the errors to inject for it.
func faultsFor(r *http.Request) (category string, faults []error) {
	of := schema.GroupResource{Resource: "things"}
	always := []error{
		apierrors.NewInternalError(errors.New("etcd is unavailable")), apierrors.NewTooManyRequestsError("too many"),
		apierrors.NewResourceExpired("too old"), apierrors.NewTimeoutError("timed out", 0),
		apierrors.NewUnauthorized("the token has just expired"),
	}
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	switch {
	case strings.Contains(r.URL.RawQuery, "watch=true"):
		return "watch", []error{apierrors.NewResourceExpired("too old")}
	case parts[len(parts)-1] == "cloudresources":
		return "list", nil
	case parts[len(parts)-1] == "status":
		// The conflict is spurious: there is no other writer.
		return "status", append(always, apierrors.NewConflict(of, "x", errors.New("the object has been modified")))
	case strings.Contains(r.URL.Path, "/secrets"):
		return r.Method + " secret", always
	}
	return r.Method, always
}

func (f *faultInjector) wrap(next http.RoundTripper) http.RoundTripper {
	return roundTripper(func(r *http.Request) (*http.Response, error) {
		category, faults := faultsFor(r)
		f.mu.Lock()
		n := f.calls[category]
		f.calls[category]++
		f.mu.Unlock()
		// Every second call succeeds, so that each fault occurs in isolation.
		if n%2 == 1 || n/2 >= len(faults) {
			return next.RoundTrip(r)
		}
		var status apierrors.APIStatus
		if !errors.As(faults[n/2], &status) {
			return nil, faults[n/2]
		}
		s := status.Status()
		s.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
		raw, err := json.Marshal(s)
		return &http.Response{StatusCode: int(s.Code), Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1, Request: r,
			Header: http.Header{"Content-Type": {"application/json"}}, ContentLength: int64(len(raw)), Body: io.NopCloser(bytes.NewReader(raw))}, err
	})
}

// Despite API server errors, one credential is issued per generation and its predecessor is revoked.
func TestRotationSurvivesAPIServerErrors(t *testing.T) {
	t.Parallel()
	f := &faultInjector{calls: map[string]int{}}
	w := newWorld(t, "", func(o *provider.Options) {
		o.Recheck = time.Hour
		o.Config.Wrap(f.wrap)
	})
	x := &T{World: w, ctx: t.Context()}
	x.do(func(x *T) {
		s := x.service(x.project(), "reports")
		c := x.prepareCredential(s)
		for generation := int64(1); generation <= 4; generation++ {
			c.generation = generation
			x.apply(c)
			// A rejected call may make the request Failed until it is retried.
			x.await(c, "Ready", func(o *v1alpha1.CloudResource) bool {
				return o.Status.ObservedGeneration == o.Generation && o.Status.CredentialGeneration == generation && o.Status.Phase.Done()
			})
		}
		access, key := keyPair(x.secret(s.namespace(), v1alpha1.StorageSecretName(s.Subject)))
		x.eventually("one credential is left", func() bool { return len(w.Scripted.Account.Live(s.Project)) == 1 })
		if !w.Scripted.Account.Reaches(access, key, c.parameters[v1alpha1.ParamBucket]) {
			x.errorf("the credential in the Secret was revoked")
		}
		if got := w.Scripted.records(s.Project, "issued"); len(got) != 4 {
			x.errorf("%d credentials were issued for four generations", len(got))
		}
	})
	x.do((*T).finish)
	for _, f := range x.failures {
		t.Error(f)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, category := range []string{"watch", "GET", "status", "POST secret", "PATCH secret"} {
		if f.calls[category] < 2 {
			t.Errorf("%s was called %d times, too few to recover from a fault", category, f.calls[category])
		}
	}
	t.Log(f.calls)
}
