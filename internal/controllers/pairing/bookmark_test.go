package pairing_test

import (
	"context"
	"log/slog"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	kube "sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/controllers/pairing"
)

// oneConfigMap is a cluster that holds at most one ConfigMap.
type oneConfigMap struct {
	kube.Client
	data map[string]string
}

func (c *oneConfigMap) Get(_ context.Context, key kube.ObjectKey, o kube.Object, _ ...kube.GetOption) error {
	if c.data == nil {
		return apierrors.NewNotFound(corev1.Resource("configmaps"), key.Name)
	}
	o.(*corev1.ConfigMap).Data = c.data
	return nil
}

func (c *oneConfigMap) Create(_ context.Context, o kube.Object, _ ...kube.CreateOption) error {
	c.data = o.(*corev1.ConfigMap).Data
	return nil
}

func (c *oneConfigMap) Delete(context.Context, kube.Object, ...kube.DeleteOption) error {
	c.data = nil
	return nil
}

func TestABookmarkLeavesOutWhatMayLackAChange(t *testing.T) {
	t.Parallel()
	o := object("web")
	change, reset := arm.Change{ID: environmentOf(o).String()}, arm.Change{Reset: true}
	for name, c := range map[string]struct {
		// These happen during the reconcile, after it, and in the next process before it looks at the object.
		during, after, next script
		version             string
		resumed             bool
	}{
		"nothing has changed":               {resumed: true},
		"another resource has changed":      {after: script{arm.Change{ID: environmentOf(object("other")).String()}}, resumed: true},
		"the object has changed":            {version: " and more"},
		"a change during the reconcile":     {during: script{change}},
		"a change that is still queued":     {after: script{change}},
		"a reset that is still queued":      {after: script{reset}},
		"a change while no controller ran":  {next: script{change}},
		"a stream that cannot be continued": {next: script{reset}},
	} {
		t.Run(name, func(t *testing.T) {
			cluster := &oneConfigMap{}
			var w *pairing.Waker
			run := func(events script) {
				w = pairing.NewWaker(events, slog.New(slog.DiscardHandler))
				w.Bookmarks = &pairing.Bookmarks{Writer: cluster, Reader: cluster, Namespace: "system"}
				if err := w.Start(t.Context()); err != nil {
					t.Fatal(err)
				}
			}

			begin := func() {
				w.Track(o, false, environmentOf(o))
				w.Reconcile(t.Context(), o, nil, func(context.Context) (reconcile.Result, error) { return reconcile.Result{}, nil })
			}
			first := append(script{reset, client.StreamPosition{Source: "server", Seq: 7}, begin}, c.during...)
			run(append(append(first, func() { w.Settle(o, "version", "12") }), c.after...))

			run(append(c.next, func() {
				w.Track(o, false, environmentOf(o))
				if secret, resumed := w.Resume(o, "version"+c.version); resumed != c.resumed || (resumed && secret != "12") {
					t.Errorf("Resume = %q, %t, want %t", secret, resumed, c.resumed)
				}
			}))
		})
	}
}
