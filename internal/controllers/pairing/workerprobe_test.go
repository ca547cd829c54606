package pairing_test

import (
	"context"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/controller"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/radial-project/radial/internal/controllers/pairing"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// gatedSource wraps a source and queues one more request. It syncs when gate is closed, like a watch whose
// cache has filled.
type gatedSource struct {
	inner         source.Source
	started, gate chan struct{}
}

func (g gatedSource) Start(ctx context.Context, q workqueue.TypedRateLimitingInterface[reconcile.Request]) error {
	if err := g.inner.Start(ctx, q); err != nil {
		return err
	}
	q.Add(reconcile.Request{NamespacedName: types.NamespacedName{Namespace: "n", Name: "a"}})
	close(g.started)
	return nil
}

func (g gatedSource) WaitForSync(ctx context.Context) error {
	select {
	case <-g.gate:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func TestWorkerProbeWaitsForWorkers(t *testing.T) {
	t.Parallel()
	w, requested := pairing.NewWorkerProbe(), make(chan reconcile.Request, 10)
	c, err := controller.NewUnmanaged("working", controller.Options{
		SkipNameValidation: ptr.To(true),
		Reconciler: w.Wrap(reconcile.Func(func(_ context.Context, req reconcile.Request) (reconcile.Result, error) {
			requested <- req
			return reconcile.Result{}, nil
		})),
	})
	if err != nil {
		t.Fatal(err)
	}
	g := gatedSource{w.Source(), make(chan struct{}), make(chan struct{})}
	if err := c.Watch(g); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- c.Start(ctx) }()
	<-g.started
	select {
	case <-w.Started():
		t.Error("Started was closed before the sources synced")
	case req := <-requested:
		t.Errorf("%v is reconciled before the sources are synced", req)
	default:
	}
	close(g.gate)
	wait.Receive(t, "Started is closed after the sources have synced", w.Started())
	if req := wait.Receive(t, "the queued object is reconciled", requested); req.Name != "a" {
		t.Errorf("reconciled %q, want n/a", req)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if len(requested) > 0 {
		t.Errorf("the reconciler received the unexpected request %v", <-requested)
	}
}
