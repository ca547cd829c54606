package topology

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubewatch "k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/budget"
)

const (
	requestTimeout = 15 * time.Second
	// watchSeconds limits one request of a watch, because an API server checks permissions only when a request begins.
	watchSeconds int64 = 300
)

// watcher lists and watches the objects of one [watchKey], and reports them to the model.
type watcher struct {
	model    *model
	watch    *watch
	watchKey watchKey
	cluster  *clusterState
	// client is that of the last list, and pages counts the pages of that list.
	client kindClient
	pages  int
	// backfill is nil unless new parts are being listed.
	backfill *backfill
}

func (w *watcher) run(ctx context.Context) {
	_ = w.loop(ctx).Run(ctx) // It ends only with ctx.
}

func (w *watcher) loop(ctx context.Context) listwatch.Loop[*unstructured.Unstructured] {
	return listwatch.Loop[*unstructured.Unstructured]{
		List: w.listAll, Watch: w.open, Wake: w.watch.newParts, Woken: w.fill,
		Changed: func(ctx context.Context, u *unstructured.Unstructured, deleted bool) error {
			if w.report(ctx, u, deleted); w.backfill != nil && len(w.backfill.overtaken) > maxOvertaken {
				return listwatch.ErrRelist
			}
			return nil
		},
		Failed: func(f listwatch.Failure) error {
			w.fail(ctx, f)
			return nil
		},
	}
}

func (w *watcher) fail(ctx context.Context, f listwatch.Failure) {
	switch m := w.model; {
	case f.Reason == listwatch.NotServed, f.Reason == listwatch.Unsupported:
		w.update(ctx, func() { m.replace(newListing(w.watch, m.partsOf(w.watch))) })
	case f.FallsBack():
		state := forbidden
		if f.Reason == listwatch.OverLimit {
			state = overLimit
		}
		w.update(ctx, func() { m.refuse(w.watch, state) })
	default:
		w.update(ctx, func() { m.markUnreachable(w.watch) })
		if !w.cluster.logged.Swap(true) {
			m.o.Log.Warn("cannot watch a cluster for the topology; will retry", "cluster", w.watchKey.cluster, "kind", w.watchKey.kind,
				"error", f.Err.Error())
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

// listAll replaces all objects, and returns the version to watch from.
func (w *watcher) listAll(ctx context.Context) (version string, err error) {
	w.backfill = nil
	err = w.withSlot(ctx, func(workBudget *budget.Budget) (err error) {
		limited, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		if w.client, err = connect(limited, w.model.o.Resolver, w.watchKey); err != nil {
			return err
		}
		l := newListing(w.watch, w.parts(func(*watch) bool { return true }))
		if err := l.read(workBudget, w.client); err != nil {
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
	if w.watchKey.across {
		slots = w.cluster.slotsAcross
	}
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-ctx.Done():
		return ctx.Err()
	}
	workBudget := budget.Start(ctx, w.model.o.Memory)
	defer workBudget.End()
	workBudget.Assign("the topology of cluster " + w.watchKey.cluster)
	return list(workBudget)
}

// parts returns some of the parts of the watch.
func (w *watcher) parts(wanted func(*watch) bool) map[string]*watch {
	w.model.mu.Lock()
	defer w.model.mu.Unlock()
	parts := w.model.partsOf(w.watch)
	maps.DeleteFunc(parts, func(_ string, part *watch) bool { return !wanted(part) })
	return parts
}

func (w *watcher) open(ctx context.Context, options metav1.ListOptions) (kubewatch.Interface, error) {
	if w.client.all == nil {
		return nil, errors.New("the last list has not reached the kind") // Only a probe can get here, and a list follows it.
	}
	options.TimeoutSeconds = new(watchSeconds)
	return w.client.Watch(ctx, options)
}

// report passes the change of an object on to the watch that holds it.
func (w *watcher) report(ctx context.Context, u *unstructured.Unstructured, deleted bool) {
	m, part, coming := w.model, w.filledPart(u.GetNamespace()), w.backfill.partIn(u.GetNamespace())
	if w.watchKey.isEvents() {
		if !deleted && (part != nil || !w.watchKey.across) {
			w.update(ctx, func() { m.addEvent(cmp.Or(part, w.watch).watchKey, u) })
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
		w.backfill.overtaken[key] = placed{holder, o}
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
	if !w.watchKey.across {
		return nil
	}
	w.model.mu.Lock()
	defer w.model.mu.Unlock()
	if part := w.model.watches[w.watchKey.in(namespace)]; part != nil && part.filled {
		return part
	}
	return nil
}

// kindClient reads the objects of one [watchKey]. Its field all reads the objects of the same kind in any namespace.
type kindClient struct {
	dynamic.ResourceInterface
	all dynamic.NamespaceableResourceInterface
}

// connect returns a client for the objects that a watch key selects.
func connect(ctx context.Context, resolver extension.Resolver, s watchKey) (none kindClient, _ error) {
	if resolver == nil {
		return none, core.Errorf(core.CodeTarget, "cannot reach cluster %q: the server has no clusters", s.cluster)
	}
	target, err := kubernetes.Resolve(ctx, resolver, extension.Scope{Extension: "Kubernetes", Cluster: s.cluster})
	if err != nil {
		return none, err
	}
	client, namespaced, err := target.TrimmingClientForKind(ctx, schema.GroupKind{Group: s.group, Kind: s.kind})
	switch {
	case errors.Is(err, extension.ErrNotServed):
		return none, listwatch.ErrNotServed
	case err != nil:
		return none, err
	case !namespaced && s.across:
		return none, fmt.Errorf("a %s has no namespace: %w", s.kind, listwatch.ErrNotServed)
	case !namespaced:
		return kindClient{client, client}, nil
	case s.namespace == "" && !s.across:
		// No object has an id without its namespace, and such an id must not start a watch across the cluster.
		return none, fmt.Errorf("a %s needs a namespace: %w", s.kind, listwatch.ErrNotServed)
	}
	return kindClient{client.Namespace(s.namespace), client}, nil
}
