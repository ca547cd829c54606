package kubernetes

import (
	"context"
	"fmt"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/task"
)

// A cluster may be a tenant's own, so its answers are limited in count as well as in size.
const (
	// MaxPages limits the pages of one list.
	MaxPages = 2000
	// maxDiscovered limits the versions in an answer about API groups, and the resources of one version.
	maxDiscovered = 2000
	// maxVersions limits the versions of a group in which a kind is looked for.
	maxVersions = 32
)

// ErrTooManyPages is the error of a list that has more than [MaxPages] pages.
var ErrTooManyPages = fmt.Errorf("%w: the list has too many pages", listwatch.ErrOverLimit)

// checkKind refuses an object of another kind than was requested. The error does not quote the answer.
func checkKind(o *unstructured.Unstructured, want schema.GroupKind) error {
	if o.GroupVersionKind().GroupKind() == want {
		return nil
	}
	return core.Errorf(core.CodeTarget, "the cluster answered a request for %s objects with an object of another kind", want.Kind)
}

// clientOf returns a client for the objects of a kind in all namespaces, which refuses to read objects of other kinds.
func (c *Cluster) clientOf(gvk schema.GroupVersionKind, resource string) kindClient {
	return newKindClient(c.dynamic, gvk, resource)
}

func newKindClient(through dynamic.Interface, gvk schema.GroupVersionKind, resource string) kindClient {
	all := through.Resource(gvk.GroupVersion().WithResource(resource))
	return kindClient{all, all, gvk.GroupKind()}
}

// kindClient implements [dynamic.NamespaceableResourceInterface].
type kindClient struct {
	dynamic.ResourceInterface
	all  dynamic.NamespaceableResourceInterface
	kind schema.GroupKind
}

func (c kindClient) Namespace(name string) dynamic.ResourceInterface {
	c.ResourceInterface = c.all.Namespace(name)
	return c
}

func (c kindClient) Get(ctx context.Context, name string, o metav1.GetOptions, subresources ...string) (*unstructured.Unstructured, error) {
	object, err := c.ResourceInterface.Get(ctx, name, o, subresources...)
	if err == nil && len(subresources) == 0 {
		err = checkKind(object, c.kind)
	}
	if err != nil {
		return nil, err
	}
	return object, nil
}

func (c kindClient) List(ctx context.Context, o metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	list, err := c.ResourceInterface.List(ctx, o)
	for i := 0; err == nil && i < len(list.Items); i++ {
		err = checkKind(&list.Items[i], c.kind)
	}
	if err != nil {
		return nil, err
	}
	return list, nil
}

func (c kindClient) Watch(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) {
	source, err := c.ResourceInterface.Watch(ctx, o)
	if err != nil {
		return nil, err
	}
	stopped := make(chan struct{})
	w := kindWatch{make(chan watch.Event), sync.OnceFunc(func() { close(stopped); source.Stop() })}
	task.Go(func() error {
		for event := range source.ResultChan() {
			select {
			case w.events <- c.checkEvent(event):
			case <-stopped:
				return nil
			}
		}
		return nil
	}, func(error) { close(w.events) })
	return w, nil
}

// checkEvent replaces an event about an object of another kind with an error.
func (c kindClient) checkEvent(event watch.Event) watch.Event {
	if event.Type == watch.Error {
		return event
	}
	object, ok := event.Object.(*unstructured.Unstructured)
	if !ok {
		object = &unstructured.Unstructured{}
	}
	if err := checkKind(object, c.kind); err != nil {
		return watch.Event{Type: watch.Error, Object: &apierrors.NewInternalError(err).ErrStatus}
	}
	return event
}

// kindWatch implements [watch.Interface]. Unlike [watch.Filter], it ends even if nobody reads its last event.
type kindWatch struct {
	events chan watch.Event
	stop   func()
}

func (w kindWatch) Stop()                          { w.stop() }
func (w kindWatch) ResultChan() <-chan watch.Event { return w.events }
