package worker_test

import (
	"context"
	"sync"
	"testing"

	"github.com/radial-project/radial/internal/controlplane/request/worker"
)

func TestPoolIsHealthyOnceItHasStarted(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	pool := worker.New(worker.Options{Queue: f.s, Reader: f.s, Work: f.feed.Work(), Worker: "w"})
	if pool.CheckHealth() == nil {
		t.Error("the pool is healthy before it runs")
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { pool.Run(ctx) })
	<-pool.Started()
	if err := pool.CheckHealth(); err != nil {
		t.Errorf("after the start: %v", err)
	}
	stop()
	running.Wait()
	if pool.CheckHealth() == nil {
		t.Error("the pool is healthy after it has stopped")
	}
}
