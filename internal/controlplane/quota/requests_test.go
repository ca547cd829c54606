package quota

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/armhttp"
	"github.com/radial-project/radial/internal/controlplane/tenant"
	"github.com/radial-project/radial/internal/core"
)

func TestRequestsAreAdmittedUpToTheLimitOfTheirClass(t *testing.T) {
	t.Parallel()
	q := NewRequests(DefaultRequests)
	for pattern, want := range map[string]int{
		"operationstatuses/{operation}":          2048,
		"operationstatuses/{operation}/messages": 2048,
		"services/{project}/{service}":           2048,
		"watch/changes":                          64,
		"planes":                                 256, // Asking to wait does not make it a long poll.
	} {
		r := &armhttp.Request{Request: httptest.NewRequestWithContext(tenant.WithCaller(t.Context(), "ann"), "GET", "/", nil)}
		r.Pattern = pattern
		r.Header.Set("Prefer", "wait=5")
		admitted := 0
		var nested armhttp.Handler
		nested = func(w http.ResponseWriter, r *armhttp.Request) error {
			admitted++
			return q.Serve(nested, w, r)
		}
		if err := q.Serve(nested, nil, r); !core.IsCode(err, core.CodeTooManyRequests) || admitted != want || len(q.active) != 0 {
			t.Errorf("%s: %d admitted, want %d; then %v; still active: %v", pattern, admitted, want, err, q.active)
		}
	}
}
