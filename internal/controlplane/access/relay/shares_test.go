package relay

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/runtime/budget"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/testenv/sharetest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestGreedyTenantLeavesCallsToACluster(t *testing.T) {
	f := start(t)
	f.Calls = &Shares{}
	f.startAgent(func(http.ResponseWriter, *http.Request) {})
	sharetest.Greedy(t, f.Calls.poolOf("east"), func(ctx context.Context) { _, _ = f.send(ctx, arm.Call{Method: "GET", URI: secretPath}) })
}

func TestWorkerServesARequestForItsTenantAndUntilItsCallerLeaves(t *testing.T) {
	q := WorkerQueue[string, string]{Relay: start(t).Relay, Name: "_test", Timeout: time.Hour}
	served := make(chan context.Context, 1)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		q.Serve(t.Context(), slog.New(slog.DiscardHandler), func(ctx context.Context, _ string) (string, error) {
			served <- ctx
			<-ctx.Done()
			return "", nil
		})
	})
	caller, leave := context.WithCancel(share.WithTenant(t.Context(), "user:ann"))
	running.Go(func() { _, _ = q.Ask(caller, "") })
	ctx := <-served
	if leave(); share.TenantOf(ctx) != "user:ann" || budget.From(ctx) == nil {
		t.Errorf("the work has the tenant %q, want that of its caller and a budget", share.TenantOf(ctx))
	}
	wait.Until(t, "the work ends", func() bool { return ctx.Err() != nil })
}
