package topology

import (
	"cmp"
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
)

const (
	requestTimeout = 15 * time.Second
	// watchSeconds limits one request of a watch, because an API server checks permissions only when a request begins.
	watchSeconds int64 = 300
	// endlessListPause is the time until a list with too many pages is tried again.
	endlessListPause = 5 * time.Minute
)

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
	// client is that of the last attempt, and refused is true if the cluster has forbidden that.
	client  kindClient
	refused bool
	// failures counts the attempts since the watch last worked, and pages those of its last list.
	failures, pages int
	// filling is nil unless new parts are being listed.
	filling *filling
}

func (w *watcher) run(ctx context.Context) {
	for ; ; w.failures++ {
		err := task.Catch(func() error { return w.listAndWatch(ctx) })
		if ctx.Err() != nil {
			return
		}
		w.refused = apierrors.IsForbidden(err) && w.client.all != nil
		delay := watchBackoff.Delay(w.failures)
		var newParts <-chan struct{}
		switch m := w.model; {
		case err == nil:
		case errors.Is(err, extension.ErrNotServed), apierrors.IsNotFound(err), apierrors.IsMethodNotSupported(err):
			delay, newParts = slowBackoff.Delay(w.failures), w.watch.newParts
			w.update(ctx, func() { m.replace(newListing(w.watch, m.partsOf(w.watch))) })
		case apierrors.IsForbidden(err):
			// All watchers try again at the same moments, so that they share the calls to a registered cluster.
			period := slowBackoff.Delay(w.failures)
			delay = time.Until(time.Now().Truncate(period).Add(period))
			w.update(ctx, func() { m.refuse(w.watch, forbidden) })
		case errors.Is(err, errEndlessList):
			delay = endlessListPause
			w.update(ctx, func() { m.refuse(w.watch, overLimit) })
		default:
			w.update(ctx, func() { m.markUnreachable(w.watch) })
			if !w.cluster.logged.Swap(true) {
				m.o.Log.Warn("cannot watch a cluster for the topology; will retry", "cluster", w.scope.cluster, "kind", w.scope.kind,
					"error", err.Error())
			}
		}
		select {
		case <-time.After(delay):
		case <-newParts:
		case <-ctx.Done():
			return
		}
	}
}

// update changes the model unless the watcher has been stopped, because another may feed its watch by then.
func (w *watcher) update(ctx context.Context, change func()) {
	w.model.update(func() {
		if ctx.Err() == nil {
			change()
		}
	})
}

// listAndWatch returns nil if the watch has ended in a way that only requires another list.
func (w *watcher) listAndWatch(ctx context.Context) error {
	if w.refused {
		if err := w.tryWatch(ctx); apierrors.IsForbidden(err) {
			return err
		}
	}
	version, err := w.listAll(ctx)
	for err == nil && version != "" {
		opened := time.Now()
		if version, err = w.watchFrom(ctx, version); time.Since(opened) < time.Second {
			break
		} else if err == nil {
			w.failures = 0
		}
	}
	return err
}

// tryWatch opens and closes a watch. Unlike a list, that needs no call of its own in a registered cluster, and it does not
// make the objects appear for a moment if they may only be listed.
func (w *watcher) tryWatch(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	events, err := w.client.Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=radial-permission-check"})
	if err == nil {
		events.Stop()
	}
	return err
}

// listAll replaces all objects, and returns the version to watch from.
func (w *watcher) listAll(ctx context.Context) (version string, err error) {
	err = w.withSlot(ctx, func(funds *budget.Budget) (err error) {
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if w.client, err = connect(limited, w.model.o.Resolver, w.scope); err != nil {
			return err
		}
		l := newListing(w.watch, w.parts(func(*watch) bool { return true }))
		if err := l.read(funds, w.client); err != nil {
			return err
		}
		w.update(ctx, func() { w.model.replace(l) })
		version, w.pages = l.version, l.pages
		return nil
	})
	return version, err
}

// withSlot runs a list when the cluster has a slot for it. The few lists across the cluster have slots of their own, so that
// they never wait behind those of many namespaces.
func (w *watcher) withSlot(ctx context.Context, list func(*budget.Budget) error) error {
	slots := w.cluster.slots
	if w.scope.across {
		slots = w.cluster.slotsAcross
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	funds := budget.Start(ctx, w.model.o.Memory)
	defer funds.End()
	funds.Assign("the topology of cluster " + w.scope.cluster)
	return list(funds)
}

// parts returns some of the parts of the watch.
func (w *watcher) parts(wanted func(*watch) bool) map[string]*watch {
	w.model.mu.Lock()
	defer w.model.mu.Unlock()
	parts := w.model.partsOf(w.watch)
	maps.DeleteFunc(parts, func(_ string, part *watch) bool { return !wanted(part) })
	return parts
}

// watchFrom reports events until one request ends. It returns the version to resume from, or "" if a list is needed.
func (w *watcher) watchFrom(ctx context.Context, version string) (string, error) {
	events, err := w.client.Watch(ctx,
		metav1.ListOptions{ResourceVersion: version, AllowWatchBookmarks: true, TimeoutSeconds: new(watchSeconds)})
	if apierrors.IsResourceExpired(err) || apierrors.IsGone(err) {
		return "", nil
	} else if err != nil {
		return "", err
	}
	defer events.Stop()
	return w.consume(ctx, events, version)
}

// consume is the part of [watcher.watchFrom] that reads the events, and fills the new parts meanwhile.
func (w *watcher) consume(ctx context.Context, events kubewatch.Interface, version string) (string, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w.filling = nil
	w.watch.signalParts() // Parts may have appeared during the list, or the previous request may have ended during a filling.
	for w.filling == nil || len(w.filling.overtaken) <= maxOvertaken {
		newParts, listed := w.watch.newParts, (<-chan error)(nil)
		if w.filling != nil {
			newParts, listed = nil, w.filling.done
		}
		select {
		case <-newParts:
			if !w.startFilling(ctx) {
				w.failures = 0 // The request has worked, however short it was.
				return "", nil
			}
		case err := <-listed:
			if err != nil {
				return "", err
			}
			w.endFilling(ctx)
		case event, open := <-events.ResultChan():
			if !open {
				return version, nil
			}
			u, ok := event.Object.(*unstructured.Unstructured)
			if !ok || event.Type == kubewatch.Error {
				return "", nil
			}
			if version = u.GetResourceVersion(); event.Type != kubewatch.Bookmark {
				w.report(ctx, u, event.Type == kubewatch.Deleted)
			}
		}
	}
	return "", nil
}

// report passes the change of an object on to the watch that holds it.
func (w *watcher) report(ctx context.Context, u *unstructured.Unstructured, deleted bool) {
	m, part, coming := w.model, w.filledPart(u.GetNamespace()), w.filling.partIn(u.GetNamespace())
	if w.scope.isEvents() {
		if !deleted && (part != nil || !w.scope.across) {
			w.update(ctx, func() { m.addEvent(cmp.Or(part, w.watch).scope, u) })
		}
		return
	}
	holder, key, o := w.watch.place(u, cmp.Or(part, coming))
	if key == "" {
		return
	}
	if deleted {
		holder, o = nil, nil
	}
	if coming != nil {
		w.filling.overtaken[key] = placed{holder, o}
	}
	w.update(ctx, func() {
		for _, other := range []*watch{w.watch, part} {
			if other != nil && other != holder {
				m.setObject(other, key, nil)
			}
		}
		if holder != nil && holder != coming {
			m.setObject(holder, key, o)
		}
	})
}

// filledPart returns the part that gets the changes in a namespace, or nil.
func (w *watcher) filledPart(namespace string) *watch {
	if !w.scope.across {
		return nil
	}
	w.model.mu.Lock()
	defer w.model.mu.Unlock()
	if part := w.model.watches[w.scope.in(namespace)]; part != nil && part.filled {
		return part
	}
	return nil
}

// kindClient reads the objects of a scope, and through all those of its kind in any namespace.
type kindClient struct {
	dynamic.ResourceInterface
	all dynamic.NamespaceableResourceInterface
}

// connect returns a client for the objects of a scope.
func connect(ctx context.Context, resolver extension.Resolver, s scope) (none kindClient, _ error) {
	if resolver == nil {
		return none, core.Errorf(core.CodeTarget, "cannot reach cluster %q: the server has no clusters", s.cluster)
	}
	target, err := kubernetes.Resolve(ctx, resolver, extension.Scope{Extension: "Kubernetes", Cluster: s.cluster})
	if err != nil {
		return none, err
	}
	client, namespaced, err := target.ClientForKind(ctx, schema.GroupKind{Group: s.group, Kind: s.kind})
	switch {
	case err != nil:
		return none, err
	case !namespaced && s.across:
		return none, fmt.Errorf("a %s has no namespace: %w", s.kind, extension.ErrNotServed)
	case !namespaced:
		return kindClient{client, client}, nil
	case s.namespace == "" && !s.across:
		// No object has an id without its namespace, and such an id must not start a watch across the cluster.
		return none, fmt.Errorf("a %s needs a namespace: %w", s.kind, extension.ErrNotServed)
	}
	return kindClient{client.Namespace(s.namespace), client}, nil
}
