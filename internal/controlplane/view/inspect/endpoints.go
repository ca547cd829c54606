package inspect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/controlplane/view/entrypoint"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/runtime/budget"
)

const (
	// maxEntrances limits the objects of one kind that are read in a namespace.
	maxEntrances = 200
	// maxFacts limits the endpoints, the ports and the variables of one object.
	maxFacts = 200
)

// entrance is a Service, an Ingress or a route.
type entrance struct {
	kind schema.GroupKind
	name string
	// selector selects the pods of a Service, and internal has its addresses within the cluster.
	selector map[string]string
	internal []string
	// entryPoint is nil unless the object is one.
	entryPoint *entrypoint.Object
}

// entranceOf returns an entrance without addresses for an object of another kind.
func entranceOf(live *unstructured.Unstructured) entrance {
	e := entrance{kind: live.GroupVersionKind().GroupKind(), name: live.GetName(), entryPoint: entrypoint.Of(live)}
	if e.kind != entrypoint.Service.GroupKind {
		return e
	}

	s := decode[corev1.Service](live)
	e.selector = s.Spec.Selector
	for _, p := range s.Spec.Ports[:min(len(s.Spec.Ports), maxFacts)] {
		e.internal = append(e.internal, net.JoinHostPort(s.Name+"."+s.Namespace+".svc", strconv.Itoa(int(p.Port))))
	}
	return e
}

// addressesTo returns the addresses of the entrance that lead to some Services.
func (e entrance) addressesTo(includes func(service string) bool) (addresses []string) {
	if includes(e.name) {
		addresses = e.internal
	}
	if e.entryPoint == nil {
		return addresses
	}
	external, _ := e.entryPoint.To(includes)
	return slices.Concat(addresses, external.Addresses)
}

func decode[T any](live *unstructured.Unstructured) *T {
	var o T
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &o) // The cluster has validated it.
	return &o
}

// addFacts sets the endpoints, the ports and the connection variables of an object. around returns the Services, Ingresses and routes in
// the object's namespace, and is called only for a workload.
func addFacts(o *arm.ClusterObject, live *unstructured.Unstructured, around func() []entrance) {
	w := workload.Of(live)
	if w == nil {
		o.Endpoints = distinct(entranceOf(live).addressesTo(func(string) bool { return true }))
		return
	}
	template := w.Template()
	for _, c := range slices.Concat(template.Spec.InitContainers, template.Spec.Containers) {
		for _, p := range c.Ports {
			o.Ports = append(o.Ports, int(p.ContainerPort))
		}
		for _, v := range c.Env {
			o.Variables = append(o.Variables, v.Name)
		}
		for _, source := range c.EnvFrom {
			o.Variables = append(o.Variables, source.Prefix+"*")
		}
	}
	o.Variables = slices.DeleteFunc(o.Variables, func(name string) bool { return !strings.HasPrefix(name, "CONNECTION_") })
	o.Ports, o.Variables, o.Endpoints = distinct(o.Ports), distinct(o.Variables), distinct(addressesOf(template.Labels, around()))
}

// addressesOf returns the addresses that lead to the pods with some labels.
func addressesOf(pod labels.Set, entrances []entrance) (addresses []string) {
	services := map[string]bool{}
	for _, e := range entrances {
		if len(e.selector) > 0 && labels.SelectorFromSet(e.selector).Matches(pod) {
			services[e.name] = true
		}
	}
	for _, e := range entrances {
		addresses = append(addresses, e.addressesTo(func(name string) bool { return services[name] })...)
	}
	return addresses
}

// distinct returns the first maxFacts different values, in their order.
func distinct[T comparable](all []T) (first []T) {
	for _, v := range all {
		if len(first) < maxFacts && !slices.Contains(first, v) {
			first = append(first, v)
		}
	}
	return first
}

// entrances reads the entrances of each namespace once for a request. The zero value is ready for use.
type entrances struct {
	byNamespace sync.Map

	mu sync.Mutex
	// unread says which entrances could not be read.
	unread []string
}

// around returns the Services, Ingresses and routes in the namespace of an object. They need not belong to a resource, so it returns only
// the kinds that the guard allows reading.
func (n *entrances) around(ctx context.Context, cluster *kubernetes.Target, guard extension.Guard, o arm.ClusterObject) []entrance {
	if o.Denied != "" {
		return nil
	}
	read, _ := n.byNamespace.LoadOrStore(o.Cluster+"/"+o.Namespace, sync.OnceValue(func() (all []entrance) {
		for _, kind := range entrypoint.Kinds {
			all = append(all, n.read(ctx, cluster, kind, o)...)
		}
		return all
	}))
	allowed := map[schema.GroupKind]bool{}
	return slices.DeleteFunc(slices.Clone(read.(func() []entrance)()), func(e entrance) bool {
		if _, known := allowed[e.kind]; !known {
			allowed[e.kind] = cluster.CheckRead(ctx, guard, e.kind, o.Namespace, "") == nil
		}
		return !allowed[e.kind]
	})
}

// read returns the entrances of a kind in the namespace of an object, and records why it could not read them all.
func (n *entrances) read(ctx context.Context, cluster *kubernetes.Target, kind entrypoint.Kind, o arm.ClusterObject) (all []entrance) {
	list, err := cluster.InspectAll(ctx, kind.GroupKind, o.Namespace, metav1.ListOptions{Limit: maxEntrances + 1})
	for i := range list[:budget.From(ctx).Take(min(len(list), maxEntrances))] {
		all = append(all, entranceOf(&list[i]))
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	switch {
	case errors.Is(err, extension.ErrNotServed), core.IsCode(err, core.CodeNotFound): // The cluster has no such objects.
	case core.IsCode(err, core.CodeForbidden):
		n.unread = append(n.unread, kind.Forbidden(o.Cluster, o.Namespace))
	case err != nil:
		n.unread = append(n.unread, fmt.Sprintf("Radial cannot read the %s in namespace %s of cluster %s.", kind.Plural, o.Namespace, o.Cluster))
	case len(all) < len(list):
		n.unread = append(n.unread, fmt.Sprintf("Radial has read only %d of the %s in namespace %s.", len(all), kind.Plural, o.Namespace))
	}
	return all
}
