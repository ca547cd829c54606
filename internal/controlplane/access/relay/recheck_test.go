package relay

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/platform/multiplex"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// get returns the status of a GET request, whose body must be its path.
func (f *fixture) get(ctx context.Context, uri string) int {
	f.t.Helper()
	request := httptest.NewRequestWithContext(ctx, "GET", uri, nil)
	response := must(f.RoundTrip(request))
	defer response.Body.Close()
	if body := must(io.ReadAll(response.Body)); string(body) != request.URL.Path {
		f.t.Errorf("GET %s: got the body %q", uri, body)
	}
	return response.StatusCode
}

// inRecheck calls run with the context of a recheck.
func inRecheck(t *testing.T, run func(context.Context)) {
	err := listwatch.Loop[*unstructured.Unstructured]{
		List: func(ctx context.Context) (string, error) {
			if !listwatch.IsRecheck(ctx) {
				return "", listwatch.ErrNotServed
			}
			run(ctx)
			return "", listwatch.ErrDone
		},
		Backoff: map[listwatch.Reason]core.Backoff{listwatch.NotServed: {Initial: time.Millisecond, Max: time.Millisecond}},
	}.Run(wait.Context(t))
	if err != nil {
		t.Fatal(err)
	}
}

func TestRechecksNeedNoCallUntilTheResponseChanges(t *testing.T) {
	for name, c := range map[string]struct {
		uri          string
		status       int
		becomesKnown bool
	}{
		"a missing group":      {"/apis/example.com", http.StatusNotFound, true},
		"a discovery document": {"/apis/apps/v1", http.StatusOK, true},
		"a refused watch":      {"/api/v1/pods?watch=true", http.StatusForbidden, true},
		"a list":               {"/api/v1/pods", http.StatusOK, false},
		"a missing object":     {"/api/v1/namespaces/shop", http.StatusNotFound, false},
		"a failure":            {"/apis/example.com", http.StatusServiceUnavailable, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := startShared(t)
			var requests atomic.Int32
			f.startAgent(func(w http.ResponseWriter, r *http.Request) {
				requests.Add(1)
				w.WriteHeader(c.status)
				_, _ = io.WriteString(w, r.URL.Path)
			})
			reachesCluster := func(ctx context.Context) bool {
				before := requests.Load()
				if status := f.get(ctx, c.uri); status != c.status {
					t.Errorf("got the status %d, want %d", status, c.status)
				}
				return requests.Load() > before
			}

			inRecheck(t, func(ctx context.Context) {
				reachesCluster(ctx)
				s, key := f.Watches.sessionOf("east"), request{uri: c.uri}
				s.mu.Lock()
				known := s.known[key]
				s.mu.Unlock()
				if (known != nil) != c.becomesKnown {
					t.Fatalf("the response is known: %t", known != nil)
				}
				if known == nil {
					return
				}
				defer s.forget(key, known)

				wait.Until(t, "a recheck without a call", func() bool { return !reachesCluster(ctx) })
				if !reachesCluster(t.Context()) {
					t.Error("a request that is no recheck got the known response")
				}
				s.mu.Lock()
				known.watch.receive(multiplex.Part{End: true})
				s.mu.Unlock()
				if !reachesCluster(ctx) {
					t.Error("a recheck got a response that has changed")
				}
			})
		})
	}
}
