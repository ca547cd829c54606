package conformance

import (
	"context"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
)

// history records every observed state of the requests in a namespace.
type history struct {
	namespace string
	mu        sync.Mutex
	changed   chan struct{}
	states    map[string][]*v1alpha1.CloudResource
	stop      func()
}

func (h *history) add(r *v1alpha1.CloudResource) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.states[r.Name] = append(h.states[r.Name], r)
	close(h.changed)
	h.changed = make(chan struct{})
}

// observe starts the history of an empty namespace. The API server ends a watch that is old or falls behind, so it is resumed.
func (t *T) observe(namespace string) *history {
	var empty v1alpha1.CloudResourceList
	t.must(t.Client.List(t.ctx, &empty, client.InNamespace(namespace)))
	w, err := watchtools.NewRetryWatcherWithContext(t.ctx, empty.ResourceVersion, &cache.ListWatch{
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
			return t.Client.Watch(ctx, &v1alpha1.CloudResourceList{}, &client.ListOptions{Namespace: namespace, Raw: &o})
		},
	})
	t.must(err)
	h := &history{namespace: namespace, changed: make(chan struct{}), states: map[string][]*v1alpha1.CloudResource{}, stop: w.Stop}
	go func() {
		for e := range w.ResultChan() {
			if r, ok := e.Object.(*v1alpha1.CloudResource); ok && e.Type != watch.Deleted {
				h.add(r)
			}
		}
	}()
	return h
}
