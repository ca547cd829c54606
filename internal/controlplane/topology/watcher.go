package topology

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubewatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/budget"
	"github.com/radial-project/radial/internal/core/task"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/httpclient"
)

const requestTimeout = 15 * time.Second

var (
	watchBackoff = core.Backoff{Initial: 100 * time.Millisecond, Max: 5 * time.Second}
	// slowBackoff is for a cluster that works but does not allow or serve a kind, which rarely changes.
	slowBackoff = core.Backoff{Initial: 500 * time.Millisecond, Max: 30 * time.Second}
)

// watcher lists and watches the objects of one scope, and reports them to the model.
type watcher struct {
	model   *model
	watch   *watch
	scope   scope
	cluster *clusterState
	// failures counts the attempts since the watch last worked. mayOnlyList is true if the last one could list the
	// objects but not watch them.
	failures    int
	mayOnlyList bool
	// incomplete holds the tenants of the objects that the last list has omitted.
	incomplete map[string]bool
}

func (w *watcher) run(ctx context.Context) {
	for ; ; w.failures++ {
		err := task.Catch(func() error { return w.listAndWatch(ctx) })
		backoff := watchBackoff
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
		case errors.Is(err, extension.ErrNotServed), apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
			backoff = slowBackoff
			w.replace(nil, synced)
		case apierrors.IsForbidden(err):
			backoff = slowBackoff
			w.replace(nil, forbidden)
		case errors.Is(err, errEndlessList):
			backoff = core.Backoff{Initial: slowBackoff.Max, Max: slowBackoff.Max}
			w.replace(nil, overLimit)
		default:
			// The objects remain, so that unregistered ones do not disappear during an outage.
			w.model.update(func() { w.model.setState(w.watch, unreachable) })
			if !w.cluster.logged.Swap(true) {
				w.model.o.Log.Warn("cannot watch a cluster for the topology; will retry", "cluster", w.scope.cluster, "kind", w.scope.kind,
					"error", err.Error())
			}
		}
		if core.Sleep(ctx, backoff.Delay(w.failures)) != nil {
			return
		}
	}
}

// listAndWatch returns nil if the watch has ended in a way that only requires another list.
func (w *watcher) listAndWatch(ctx context.Context) error {
	client, objects, version, err := w.list(ctx)
	if err != nil {
		return err
	}
	// Opening a watch through the relay can take seconds, so the list does not wait for that without a reason.
	if !w.mayOnlyList {
		w.replace(objects, synced)
	}
	for {
		opened := time.Now()
		events, err := client.Watch(ctx, metav1.ListOptions{ResourceVersion: version, AllowWatchBookmarks: true})
		if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
			return nil
		}
		if err != nil {
			w.mayOnlyList = apierrors.IsForbidden(err)
			return err
		}
		if w.mayOnlyList {
			w.mayOnlyList = false
			w.replace(objects, synced)
		}
		objects = nil
		if version = w.consume(events, version); time.Since(opened) < time.Second {
			return nil
		}
		if w.failures = 0; version == "" {
			return nil
		}
	}
}

// list reads the objects page by page, so that only their summaries accumulate. It returns the version to watch from.
func (w *watcher) list(ctx context.Context) (client dynamic.ResourceInterface, objects map[string]*object, version string, err error) {
	select {
	case w.cluster.slots <- struct{}{}:
		defer func() { <-w.cluster.slots }()
	case <-ctx.Done():
		return nil, nil, "", ctx.Err()
	}
	limited, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if client, err = connect(limited, w.model.o.Resolver, w.scope); err != nil {
		return nil, nil, "", err
	}
	funds := budget.Start(ctx, w.model.o.Memory)
	defer funds.End()
	funds.Assign("the topology of cluster " + w.scope.cluster)
	objects, version, err = w.readPages(funds, client)
	return client, objects, version, err
}

// errEndlessList is the error of a list that has more pages than are read.
var errEndlessList = errors.New("the list has too many pages")

// readPages omits the objects that exceed the share of their namespace, and notes their tenants in w.incomplete.
func (w *watcher) readPages(funds *budget.Budget, client dynamic.ResourceInterface) (map[string]*object, string, error) {
	objects, options, sizes := map[string]*object{}, metav1.ListOptions{Limit: 100}, newObjectUsage()
	if w.incomplete = map[string]bool{}; w.scope.isEvents() {
		options.Limit = 1 // Only later events matter.
	}
	for range kubernetes.MaxPages {
		page, err := readPage(funds, client, options)
		if tooLarge(err) && options.Limit > 1 { // The large objects of one namespace must not hide those of the others.
			options.Limit /= 10
			continue
		}
		if err != nil {
			return nil, "", err
		}
		if w.scope.isEvents() {
			return nil, page.GetResourceVersion(), nil
		}
		free := sizes.Free()
		for i := range page.Items {
			u := &page.Items[i]
			if key, o := w.scope.keyOf(u.GetNamespace(), u.GetName()), summarize(w.scope, u); o.size(key) <= sizes.Left(o.tenant) {
				objects[key] = o
				sizes.Add(o.tenant, o.size(key))
			} else if len(w.incomplete) < maxIncomplete {
				w.incomplete[o.tenant] = true
			}
		}
		if options.Continue = page.GetContinue(); options.Continue == "" {
			return objects, page.GetResourceVersion(), nil
		}
		if err := funds.Charge(free - sizes.Free()); err != nil {
			return nil, "", err
		}
	}
	return nil, "", errEndlessList
}

func readPage(ctx context.Context, client dynamic.ResourceInterface, options metav1.ListOptions) (*unstructured.UnstructuredList, error) {
	part := budget.Part(ctx, budget.Limits{})
	defer part.End()
	ctx, cancel := context.WithTimeout(part, requestTimeout)
	defer cancel()
	return client.List(ctx, options)
}

func tooLarge(err error) bool {
	return errors.Is(err, httpclient.ErrRefused) || core.IsCode(err, core.CodeTooLarge)
}

func (w *watcher) replace(objects map[string]*object, state watchState) {
	m := w.model
	m.update(func() {
		if !maps.Equal(w.watch.incomplete, w.incomplete) {
			clear(w.watch.incomplete)
			maps.Copy(w.watch.incomplete, w.incomplete)
			m.touchUsers(w.watch)
		}
		for key := range w.watch.objects {
			if objects[key] == nil {
				m.setObject(w.watch, key, nil)
			}
		}
		for key, o := range objects {
			m.setObject(w.watch, key, o)
		}
		m.setState(w.watch, state)
	})
}

// consume reports events until the watch ends. It returns the version to resume from, or "" if there is none.
func (w *watcher) consume(events kubewatch.Interface, version string) string {
	defer events.Stop()
	m := w.model
	for event := range events.ResultChan() {
		u, ok := event.Object.(*unstructured.Unstructured)
		if !ok || event.Type == kubewatch.Error {
			return ""
		}
		version = u.GetResourceVersion()
		deleted := event.Type == kubewatch.Deleted
		switch {
		case event.Type == kubewatch.Bookmark, w.scope.isEvents() && deleted:
		case w.scope.isEvents():
			m.update(func() { m.addEvent(w.scope, u) })
		default:
			var o *object
			if !deleted {
				o = summarize(w.scope, u)
			}
			m.update(func() { m.setObject(w.watch, w.scope.keyOf(u.GetNamespace(), u.GetName()), o) })
		}
	}
	return version
}

// connect returns a client for the objects of a scope.
func connect(ctx context.Context, resolver extension.Resolver, s scope) (dynamic.ResourceInterface, error) {
	if resolver == nil {
		return nil, core.Errorf(core.CodeTarget, "cannot reach cluster %q: the server has no clusters", s.cluster)
	}
	target, err := kubernetes.Resolve(ctx, resolver, extension.Scope{Extension: "Kubernetes", Cluster: s.cluster})
	if err != nil {
		return nil, err
	}
	client, namespaced, err := target.ClientForKind(ctx, schema.GroupKind{Group: s.group, Kind: s.kind})
	switch {
	case err != nil:
		return nil, err
	case !namespaced:
		return client, nil
	case s.namespace == "" && !s.isOwners():
		// No object has an id without its namespace, and such an id must not start a watch across the cluster.
		return nil, fmt.Errorf("a %s needs a namespace: %w", s.kind, extension.ErrNotServed)
	}
	return client.Namespace(s.namespace), nil
}
