//go:build integration

package conformance

import (
	"context"
	"sync/atomic"
	"testing"

	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// firstWatchEnds ends its first watch after one event, as the API server does with a watcher that falls behind.
type firstWatchEnds struct {
	client.WithWatch
	watches atomic.Int32
}

func (c *firstWatchEnds) Watch(ctx context.Context, list client.ObjectList, o ...client.ListOption) (watch.Interface, error) {
	w, err := c.WithWatch.Watch(ctx, list, o...)
	if err != nil || c.watches.Add(1) > 1 {
		return w, err
	}
	events := make(chan watch.Event, 1)
	go func() {
		defer close(events)
		defer w.Stop()
		if e, ok := <-w.ResultChan(); ok {
			events <- e
		}
	}()
	return watch.NewProxyWatcher(events), nil
}

func TestScenarioOutlivesItsWatch(t *testing.T) {
	w := newWorld(t, "")
	w.Client = &firstWatchEnds{WithWatch: w.Client}
	x := &T{World: w, ctx: t.Context()}
	x.do(func(x *T) {
		r := x.identity(x.service(x.project(), "a"))
		x.apply(r)
		if o := x.awaitResult(r); o.Status.Phase != v1alpha1.PhaseReady {
			x.errorf("got %s, want Ready", o.Status.Phase)
		}
	})
	for _, f := range x.failures {
		t.Error(f)
	}
}
