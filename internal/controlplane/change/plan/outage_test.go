package plan_test

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

// faultyStore fails one read of a request, as a store does in a short outage.
type faultyStore struct {
	store.Store
	// countdown falls with each read of a request. The read that brings it to zero fails.
	countdown atomic.Int64
}

func (f *faultyStore) Get(ctx context.Context, id core.ID) (core.Resource, *core.Operation, error) {
	if ctx.Value(http.ServerContextKey) != nil && f.countdown.Add(-1) == 0 {
		return core.Resource{}, nil, store.ReportOutage(ctx, store.Unavailable(store.Outage{Summary: "the store cannot be reached"}))
	}
	return f.Store.Get(ctx, id)
}

// A client repeats a request after status 503. It takes any other answer for the truth about its template.
func TestAnOutageIsNeverTakenForAVerdict(t *testing.T) {
	body := template(prod, "large", "a", "c")
	for name, c := range map[string]struct{ method, path, body string }{
		"validation of a deployment": {"POST", deploys + "d/validate", template(prod, "large", "c")},
		"preview of a deployment":    {"POST", deploys + "d/whatIf", template(prod, "large", "c")},
		"validation of a stack":      {"POST", stacks + "s/validate", body},
		"preview of a stack":         {"POST", stacks + "s/whatIf", body},
		"saved plan":                 {"POST", stacks + "s/whatIf?savePlan=true", body},
		"stack that needs approval":  {"PUT", stacks + "s", body},
		"deletion of a stack":        {"DELETE", stacks + "s", ""},
		"write of a resource":        {"PUT", extenders + "db", extender(prod, "large")},
		"deletion of a resource":     {"DELETE", extenders + "db", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := start(t, "All")
			for read := int64(1); ; read++ {
				p.faulty.countdown.Store(read)
				got := p.send(c.method, c.path, c.body)
				if p.faulty.countdown.Swap(0) > 0 {
					if read == 1 || got.status != http.StatusOK && got.err.Code != string(core.CodeApprovalRequired) {
						t.Errorf("after %d reads without a fault, got %d %s, want a preview or a plan", read-1, got.status, got.raw)
					}
					break
				}
				if got.status != http.StatusServiceUnavailable {
					t.Errorf("read %d failed, and got %d %.300s, want 503", read, got.status, got.raw)
				}
			}
			if plans := p.send("GET", "/planes/radius/local/providers/System.Resources/plans", ""); plans.status != http.StatusOK ||
				strings.Contains(plans.raw, "cannot be reached") {
				t.Errorf("got the plans %s, want none that records the outage", plans.raw)
			}
		})
	}
}
