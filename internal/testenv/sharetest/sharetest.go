// Package sharetest tries a greedy tenant against the work that a pool limits.
package sharetest

import (
	"context"
	"fmt"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// Greedy checks that work waits for a tenant that holds its share of a pool, and meanwhile does not wait for another tenant.
// It does the same for a member cluster with any number of namespaces. work may fail once it has got its slot.
func Greedy(t *testing.T, pool *share.Pool, work func(context.Context)) {
	t.Helper()
	for _, tenant := range []func(int) string{
		func(int) string { return share.Caller("eve") },
		func(i int) string { return share.Namespace(core.Namespace{Cluster: "east", Name: fmt.Sprint("n", i)}) },
	} {
		held := 0
		for pool.TryAcquire(tenant(held)) {
			held++
		}
		greedy, cancel := context.WithCancel(share.WithTenant(t.Context(), tenant(held)))
		waiting, other := start(greedy, work), share.WithTenant(t.Context(), share.Caller("bob"))
		wait.Until(t, "the greedy tenant waits", func() bool { return pool.Waiting() > 0 })
		wait.Until(t, "the work of another tenant ends", start(other, work))
		cancel()
		wait.Until(t, "the waiting work ends with its caller", waiting)
		for i := range held {
			pool.Release(tenant(i))
		}
	}
}

func start(ctx context.Context, work func(context.Context)) (ended func() bool) {
	running, done := context.WithCancel(context.Background())
	go func() {
		defer done()
		work(ctx)
	}()
	return func() bool { return running.Err() != nil }
}
