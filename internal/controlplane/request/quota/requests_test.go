package quota

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/controlplane/request/tenant"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
)

func TestRequestsAreAdmittedUpToTheLimitOfTheirClass(t *testing.T) {
	t.Parallel()
	q := NewRequests(DefaultRequests)
	for name, c := range map[string]struct {
		class  Class
		prefer string
		want   int
	}{
		"a long poll":                    {LongPolls, "wait=5", 2048},
		"a poll that does not wait":      {LongPolls, "", 256},
		"a stream":                       {Streams, "", 64},
		"a listed action":                {Evaluations.ForActions("whatIf"), "", 8},
		"another action":                 {Evaluations.ForActions("validate"), "", 256},
		"a wait on an ordinary endpoint": {Class{}, "wait=5", 256},
	} {
		r := &armhttp.Request{Request: httptest.NewRequestWithContext(tenant.WithCaller(t.Context(), "ann"), "GET", "/", nil)}
		r.Segments = []string{"WHATIF"}
		r.Header.Set("Prefer", c.prefer)
		admitted := 0
		var nested armhttp.Handler
		nested = func(w http.ResponseWriter, r *armhttp.Request) error {
			admitted++
			return q.Serve(c.class, nested, w, r)
		}
		if err := q.Serve(c.class, nested, nil, r); !core.IsCode(err, core.CodeTooManyRequests) || admitted != c.want {
			t.Errorf("%s: %d admitted, want %d; then %v", name, admitted, c.want, err)
		}
	}
}

func TestAccountsOfManyNamespacesLeaveRequestsOfEveryClass(t *testing.T) {
	t.Parallel()
	for name, pool := range NewRequests(DefaultRequests).classes {
		for i := 0; pool.TryAcquire(share.Caller(fmt.Sprint("system:serviceaccount:n", i, ":a"))); {
			i++
		}
		if !pool.TryAcquire(share.Caller("bob")) {
			t.Errorf("%s: nothing is left for another caller", name)
		}
	}
}
