package discovery

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/platform/listwatch"
	"github.com/radial-project/radial/internal/runtime/share"
)

// serviceOverhead and portOverhead estimate the bytes of a Service and of one of its ports without their strings.
const serviceOverhead, portOverhead = 1000, 100

var serviceKind = schema.GroupKind{Kind: "Service"}

// service has the fields of a Service that decide where its name leads. It is immutable.
type service struct {
	corev1.Service
	// keys are those of the ids of the Service and of the object that controls it.
	keys []string
	size int
}

func newService(cluster string, u *unstructured.Unstructured) *service {
	s := &service{size: serviceOverhead}
	s.Namespace, s.Name = u.GetNamespace(), u.GetName()
	s.Spec.ClusterIP, _, _ = unstructured.NestedString(u.Object, "spec", "clusterIP")
	s.Spec.ExternalName, _, _ = unstructured.NestedString(u.Object, "spec", "externalName")
	s.Spec.Selector, _, _ = unstructured.NestedStringMap(u.Object, "spec", "selector")
	for key, value := range s.Spec.Selector {
		s.size += entryOverhead + len(key) + len(value)
	}

	value, _, _ := unstructured.NestedFieldNoCopy(u.Object, "spec", "ports")
	ports, _ := value.([]any)
	for _, p := range ports {
		fields, _ := p.(map[string]any)
		number, _ := fields["port"].(int64)
		s.Spec.Ports = append(s.Spec.Ports, corev1.ServicePort{Port: int32(number)})
		s.size += portOverhead
	}

	s.keys = []string{core.KubernetesID(cluster, s.Namespace, "", serviceKind.Kind, s.Name).Key()}
	if c := metav1.GetControllerOfNoCopy(u); c != nil { // An operator creates the Services of a database that a recipe has asked for.
		group := schema.FromAPIVersionAndKind(c.APIVersion, c.Kind).Group
		s.keys = append(s.keys, core.KubernetesID(cluster, s.Namespace, group, c.Kind, c.Name).Key())
		s.size += len(s.keys[1])
	}
	return s
}

// watchState says whether the objects of a watch are known.
type watchState int

const (
	starting watchState = iota
	synced
	// refused means that a permission is missing or a limit is exceeded. An unreachable watch keeps its Services.
	refused
	unreachable
)

type serviceName struct{ namespace, name string }

// serviceWatch holds the Services of a namespace, or of a cluster if the name of in is empty. The mutex of the finder guards it.
type serviceWatch struct {
	in       core.Namespace
	state    watchState
	services map[serviceName]*service
	// lacking holds the namespaces whose Services exceed their share.
	lacking map[string]bool
	// stop is nil if the watch exceeds the limit.
	stop func()
}

// cluster holds the watches of the Services of one cluster.
type cluster struct {
	across *serviceWatch
	// namespaces has watches only while the one across the cluster is refused.
	namespaces map[string]*serviceWatch
}

// watchOf returns the watch that covers a namespace, or nil.
func (c *cluster) watchOf(namespace string) *serviceWatch {
	if c.across.state != refused {
		return c.across
	}
	return c.namespaces[namespace]
}

// syncServices watches the Services of the clusters with adopted workloads. Where it may not watch a whole cluster, it watches the
// namespaces with possible targets. An address never starts a watch, so that nobody can probe other namespaces with one.
func (f *Finder) syncServices(ctx context.Context, residents map[core.Namespace][]*core.ID) {
	used := map[string]bool{}
	for id := range f.namespaces {
		used[id.Cluster] = true
	}
	for name := range used {
		if f.clusters[name] == nil {
			f.clusters[name] = &cluster{namespaces: map[string]*serviceWatch{}}
		}
		f.clusters[name].across = f.watchServices(ctx, f.clusters[name].across, core.Namespace{Cluster: name})
	}

	for name, c := range f.clusters {
		for namespace, w := range c.namespaces {
			if !used[name] || c.across.state != refused || residents[w.in] == nil {
				f.stopServices(w)
				delete(c.namespaces, namespace)
			}
		}
		if !used[name] {
			f.stopServices(c.across)
			delete(f.clusters, name)
		}
	}

	for id := range residents {
		if c := f.clusters[id.Cluster]; c != nil && c.across.state == refused {
			c.namespaces[id.Name] = f.watchServices(ctx, c.namespaces[id.Name], id)
		}
	}
}

// watchServices returns w, or a new watch if w is nil. It starts the watch unless that is running or exceeds the limit.
func (f *Finder) watchServices(ctx context.Context, w *serviceWatch, in core.Namespace) *serviceWatch {
	if w == nil {
		w = &serviceWatch{in: in}
	}
	if w.stop != nil {
		return w
	}

	w.state = starting
	w.stop = f.startWatch(ctx, share.Namespace(in), func(ctx context.Context) { f.runServices(ctx, w) })
	if w.stop == nil {
		w.state = refused
	}
	return w
}

func (f *Finder) stopServices(w *serviceWatch) {
	if w.stop != nil {
		w.stop()
	}
	f.clearServices(w)
}

func (f *Finder) runServices(ctx context.Context, w *serviceWatch) {
	_ = listwatch.Loop[*unstructured.Unstructured]{ // It ends only with ctx.
		List:  func(ctx context.Context) (string, error) { return f.listServices(ctx, w) },
		Watch: f.opener(selection{in: w.in, kind: serviceKind}),
		Changed: func(ctx context.Context, u *unstructured.Unstructured, deleted bool) error {
			s := newService(w.in.Cluster, u)
			f.update(ctx, func() {
				f.removeService(w, serviceName{s.Namespace, s.Name})
				if !deleted {
					f.addService(w, s)
				}
			})
			return nil
		},
		Failed: func(failure listwatch.Failure) error {
			f.update(ctx, func() {
				if failure.FallsBack() {
					w.state = refused
					f.clearServices(w)
				} else if w.state != refused {
					w.state = unreachable
				}
			})
			return nil
		},
	}.Run(ctx)
}

// listServices replaces all Services of a watch, and returns the version to watch from.
func (f *Finder) listServices(ctx context.Context, w *serviceWatch) (version string, err error) {
	var all []*service
	sizes, lacking := newByteUsage(), map[string]bool{}
	err = f.withSlot(ctx, w.in, func() error {
		version, err = f.list(ctx, selection{in: w.in, kind: serviceKind}, func(u *unstructured.Unstructured) {
			s := newService(w.in.Cluster, u)
			if tenant := w.tenantOf(s); s.size <= sizes.Left(tenant) {
				sizes.Add(tenant, s.size)
				all = append(all, s)
			} else {
				lacking[s.Namespace] = true
			}
		})
		return err
	})
	if err != nil {
		return "", err
	}

	f.update(ctx, func() {
		f.clearServices(w)
		w.state = synced
		w.services, w.lacking = make(map[serviceName]*service, len(all)), lacking
		for _, s := range all {
			f.addService(w, s)
		}
	})
	return version, nil
}

func (w *serviceWatch) tenantOf(s *service) string {
	return share.Namespace(core.Namespace{Cluster: w.in.Cluster, Name: s.Namespace})
}

func (f *Finder) addService(w *serviceWatch, s *service) {
	if s.size > f.bytes.Left(w.tenantOf(s)) {
		w.lacking[s.Namespace] = true
		return
	}
	f.bytes.Add(w.tenantOf(s), s.size)
	w.services[serviceName{s.Namespace, s.Name}] = s
}

func (f *Finder) removeService(w *serviceWatch, name serviceName) {
	if s := w.services[name]; s != nil {
		f.bytes.Add(w.tenantOf(s), -s.size)
		delete(w.services, name)
	}
}

func (f *Finder) clearServices(w *serviceWatch) {
	for name := range w.services {
		f.removeService(w, name)
	}
}
