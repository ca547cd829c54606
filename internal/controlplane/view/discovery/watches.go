package discovery

// This file watches the Services, the Ingresses and the routes of the clusters in which resources have objects.

import (
	"context"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/radial-project/radial/internal/controlplane/view/entrypoint"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/share"
)

// notServedBackoff has no quick first retries. Many clusters lack the Gateway API for good, and in a member each of those would cost
// several calls, which are writes to the store.
var notServedBackoff = core.Backoff{Initial: 30 * time.Second, Max: 30 * time.Second}

type objectName struct{ namespace, name string }

// object is what a watch keeps of a Kubernetes object. It is immutable.
type object struct {
	objectName
	// service is nil for other kinds, and entryPoint for an object that is none.
	service    *service
	entryPoint *entrypoint.Object
	size       int
}

// watchState says whether the objects of a watch are known.
type watchState int

const (
	starting watchState = iota
	synced
	// refused means that a permission is missing or a limit is exceeded. An unreachable watch keeps its objects.
	refused
	unreachable
	// notServed means that the cluster lacks the kind.
	notServed
)

// kindWatch holds the objects of a kind in a namespace, or in a cluster if the name of in is empty. The mutex of the finder guards it.
type kindWatch struct {
	in      core.Namespace
	kind    entrypoint.Kind
	state   watchState
	objects map[objectName]*object
	// lacking holds the namespaces whose objects exceed their share.
	lacking map[string]bool
	// stop is nil if the watch exceeds the limit.
	stop func()
}

func (w *kindWatch) newObject(u *unstructured.Unstructured) *object {
	o := &object{objectName: objectName{u.GetNamespace(), u.GetName()}, entryPoint: entrypoint.Of(u)}
	o.size = entryOverhead + len(o.name) + o.entryPoint.Size()
	if w.kind == entrypoint.Service {
		o.service = newService(w.in.Cluster, u)
		o.size += o.service.size
	}
	return o
}

// serviceNamed returns a Service of a watch, or nil. The watch may be nil.
func (w *kindWatch) serviceNamed(namespace, name string) *service {
	if w == nil {
		return nil
	}
	if o := w.objects[objectName{namespace, name}]; o != nil {
		return o.service
	}
	return nil
}

// clusterKind identifies the objects of a kind in a cluster.
type clusterKind struct {
	cluster string
	kind    entrypoint.Kind
}

// clusterWatches holds the watches of one kind in one cluster.
type clusterWatches struct {
	across *kindWatch
	// namespaces has watches only while the one across the cluster is refused.
	namespaces map[string]*kindWatch
}

func (c *clusterWatches) all() []*kindWatch {
	if c == nil {
		return nil
	}

	all := []*kindWatch{c.across}
	for _, w := range c.namespaces {
		all = append(all, w)
	}
	return all
}

// watchOf returns the watch that covers a kind in a namespace, or nil.
func (f *Finder) watchOf(kind entrypoint.Kind, in core.Namespace) *kindWatch {
	c := f.clusters[clusterKind{in.Cluster, kind}]
	switch {
	case c == nil:
		return nil
	case c.across.state != refused:
		return c.across
	}
	return c.namespaces[in.Name]
}

// syncWatches watches the clusters with possible targets. Where it may not watch a whole cluster, it watches the namespaces of those
// targets. An address never starts a watch, so that nobody can probe other namespaces with one.
func (f *Finder) syncWatches(ctx context.Context, residents map[core.Namespace][]*core.ID) {
	used := map[string]bool{}
	for in := range residents {
		used[in.Cluster] = true
	}

	for key, c := range f.clusters {
		for namespace, w := range c.namespaces {
			if c.across.state != refused || residents[w.in] == nil {
				f.stopWatch(w)
				delete(c.namespaces, namespace)
			}
		}
		if !used[key.cluster] {
			f.stopWatch(c.across)
			delete(f.clusters, key)
		}
	}

	for _, kind := range entrypoint.Kinds {
		for name := range used {
			key := clusterKind{name, kind}
			if f.clusters[key] == nil {
				f.clusters[key] = &clusterWatches{namespaces: map[string]*kindWatch{}}
			}
			f.clusters[key].across = f.ensureWatch(ctx, f.clusters[key].across, kind, core.Namespace{Cluster: name})
		}
		for in := range residents {
			if c := f.clusters[clusterKind{in.Cluster, kind}]; c.across.state == refused {
				c.namespaces[in.Name] = f.ensureWatch(ctx, c.namespaces[in.Name], kind, in)
			}
		}
	}
}

// ensureWatch returns w, or a new watch if w is nil. It starts the watch unless that is running or exceeds the limit.
func (f *Finder) ensureWatch(ctx context.Context, w *kindWatch, kind entrypoint.Kind, in core.Namespace) *kindWatch {
	if w == nil {
		w = &kindWatch{in: in, kind: kind}
	}
	if w.stop != nil {
		return w
	}

	w.state = starting
	w.stop = f.startWatch(ctx, share.Namespace(in), func(ctx context.Context) { f.runWatch(ctx, w) })
	if w.stop == nil {
		w.state = refused
	}
	return w
}

func (f *Finder) stopWatch(w *kindWatch) {
	if w.stop != nil {
		w.stop()
	}
	f.clearObjects(w)
}

func (f *Finder) runWatch(ctx context.Context, w *kindWatch) {
	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		List:  func(ctx context.Context) (string, error) { return f.listObjects(ctx, w) },
		Watch: f.opener(selection{in: w.in, kind: w.kind.GroupKind}),
		Changed: func(ctx context.Context, u *unstructured.Unstructured, deleted bool) error {
			o := w.newObject(u)
			f.update(ctx, func() {
				f.removeObject(w, o.objectName)
				if !deleted {
					f.addObject(w, o)
				}
			})
			return nil
		},
		Failed: func(failure listwatch.Failure) error {
			f.noteFailure(ctx, w, failure)
			return nil
		},
		Backoff: map[listwatch.Reason]core.Backoff{listwatch.NotServed: notServedBackoff},
	}.Run(ctx)
}

// noteFailure changes the state of a watch. A failure that changes nothing starts no pass, which would resolve all addresses again.
func (f *Finder) noteFailure(ctx context.Context, w *kindWatch, failure listwatch.Failure) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if ctx.Err() != nil {
		return // The watch has been stopped.
	}

	state := w.state
	switch {
	case failure.FallsBack():
		state = refused
	case failure.Reason == listwatch.NotServed:
		state = notServed
	case w.state != refused:
		state = unreachable
	}
	if state == w.state {
		return
	}

	w.state = state
	if state != unreachable {
		f.clearObjects(w)
	}
	f.Refresh()
}

// listObjects replaces all objects of a watch, and returns the version to watch from.
func (f *Finder) listObjects(ctx context.Context, w *kindWatch) (version string, err error) {
	var all []*object
	sizes, lacking := newByteUsage(), map[string]bool{}
	err = f.withSlot(ctx, w.in, func() error {
		version, err = f.list(ctx, selection{in: w.in, kind: w.kind.GroupKind}, func(u *unstructured.Unstructured) {
			o := w.newObject(u)
			if tenant := w.tenantOf(o); o.size <= sizes.Left(tenant) {
				sizes.Add(tenant, o.size)
				all = append(all, o)
			} else {
				lacking[o.namespace] = true
			}
		})
		return err
	})
	if err != nil {
		return "", err
	}

	f.update(ctx, func() {
		f.clearObjects(w)
		w.state = synced
		w.objects, w.lacking = make(map[objectName]*object, len(all)), lacking
		for _, o := range all {
			f.addObject(w, o)
		}
	})
	return version, nil
}

func (w *kindWatch) tenantOf(o *object) string {
	return share.Namespace(core.Namespace{Cluster: w.in.Cluster, Name: o.namespace})
}

func (f *Finder) addObject(w *kindWatch, o *object) {
	if o.size > f.bytes.Left(w.tenantOf(o)) {
		w.lacking[o.namespace] = true
		return
	}
	f.bytes.Add(w.tenantOf(o), o.size)
	w.objects[o.objectName] = o
}

func (f *Finder) removeObject(w *kindWatch, name objectName) {
	if o := w.objects[name]; o != nil {
		f.bytes.Add(w.tenantOf(o), -o.size)
		delete(w.objects, name)
	}
}

func (f *Finder) clearObjects(w *kindWatch) {
	for name := range w.objects {
		f.removeObject(w, name)
	}
}
