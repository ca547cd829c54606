package inspect

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/arm"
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

var (
	serviceKind = schema.GroupKind{Kind: "Service"}
	ingressKind = schema.GroupKind{Group: "networking.k8s.io", Kind: "Ingress"}
	routeKind   = schema.GroupKind{Group: "gateway.networking.k8s.io", Kind: "HTTPRoute"}
)

// entrance is a Service, an Ingress or an HTTP route.
type entrance struct {
	kind      schema.GroupKind
	name      string
	addresses []string
	// selector selects the pods of a Service, and services names the Services that an Ingress or a route leads to.
	selector map[string]string
	services []string
}

// entranceOf returns an entrance without addresses for an object of another kind. It leaves out paths, which may be secret.
func entranceOf(live *unstructured.Unstructured) entrance {
	e := entrance{kind: live.GroupVersionKind().GroupKind(), name: live.GetName()}
	switch e.kind {
	case serviceKind:
		e.readService(decode[corev1.Service](live))
	case ingressKind:
		e.readIngress(decode[networkingv1.Ingress](live))
	case routeKind:
		e.readRoute(decode[httpRoute](live))
	}
	return e
}

func decode[T any](live *unstructured.Unstructured) *T {
	var o T
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(live.Object, &o) // The cluster has validated it.
	return &o
}

func (e *entrance) readService(s *corev1.Service) {
	hosts := []string{fmt.Sprintf("%s.%s.svc", s.Name, s.Namespace)}
	for _, balancer := range s.Status.LoadBalancer.Ingress {
		hosts = append(hosts, balancer.Hostname, balancer.IP)
	}
	for _, host := range slices.DeleteFunc(hosts, func(host string) bool { return host == "" }) {
		for _, p := range s.Spec.Ports[:min(len(s.Spec.Ports), maxFacts)] {
			e.addresses = append(e.addresses, net.JoinHostPort(host, strconv.Itoa(int(p.Port))))
		}
	}
	e.selector = s.Spec.Selector
}

func (e *entrance) readIngress(i *networkingv1.Ingress) {
	backends := []*networkingv1.IngressBackend{i.Spec.DefaultBackend}
	for _, rule := range i.Spec.Rules {
		scheme := "http://"
		if slices.ContainsFunc(i.Spec.TLS, func(t networkingv1.IngressTLS) bool { return slices.Contains(t.Hosts, rule.Host) }) {
			scheme = "https://"
		}
		if rule.Host != "" {
			e.addresses = append(e.addresses, scheme+rule.Host)
		}
		for j := 0; rule.HTTP != nil && j < len(rule.HTTP.Paths); j++ {
			backends = append(backends, &rule.HTTP.Paths[j].Backend)
		}
	}
	for _, b := range backends {
		if b != nil && b.Service != nil {
			e.services = append(e.services, b.Service.Name)
		}
	}
}

// httpRoute is the part of an HTTPRoute of the Gateway API that names its hosts and its backends.
type httpRoute struct {
	Spec struct {
		Hostnames []string `json:"hostnames"`
		Rules     []struct {
			BackendRefs []struct {
				Name      string `json:"name"`
				Namespace string `json:"namespace"`
			} `json:"backendRefs"`
		} `json:"rules"`
	} `json:"spec"`
}

// readRoute assumes plain HTTP, because only the route's Gateway knows whether it has TLS.
func (e *entrance) readRoute(r *httpRoute) {
	for _, host := range r.Spec.Hostnames {
		e.addresses = append(e.addresses, "http://"+host)
	}
	for _, rule := range r.Spec.Rules {
		for _, b := range rule.BackendRefs {
			if b.Namespace == "" {
				e.services = append(e.services, b.Name)
			}
		}
	}
}

// addFacts sets the endpoints, the ports and the connection variables of an object. around returns the Services, Ingresses and routes in
// the object's namespace, and is called only for a workload.
func addFacts(o *arm.ClusterObject, live *unstructured.Unstructured, around func() []entrance) {
	w := workload.Of(live)
	if w == nil {
		o.Endpoints = distinct(entranceOf(live).addresses)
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

// addressesOf returns the addresses that lead to the pods with some labels. The Services come first among the entrances.
func addressesOf(pod labels.Set, entrances []entrance) (addresses []string) {
	services := map[string]bool{}
	for _, e := range entrances {
		selects := len(e.selector) > 0 && labels.SelectorFromSet(e.selector).Matches(pod)
		if selects {
			services[e.name] = true
		}
		if selects || slices.ContainsFunc(e.services, func(name string) bool { return services[name] }) {
			addresses = append(addresses, e.addresses...)
		}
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
type entrances struct{ byNamespace sync.Map }

// around returns the Services, Ingresses and routes in the namespace of an object. They need not belong to a resource, so it returns only
// the kinds that the guard allows reading. It also leaves out the kinds that the cluster lacks, or that the server may not list.
func (n *entrances) around(ctx context.Context, cluster *kubernetes.Target, guard extension.Guard, o arm.ClusterObject) []entrance {
	if o.Denied != "" {
		return nil
	}
	read, _ := n.byNamespace.LoadOrStore(o.Cluster+"/"+o.Namespace, sync.OnceValue(func() (all []entrance) {
		for _, kind := range []schema.GroupKind{serviceKind, ingressKind, routeKind} {
			list, _ := cluster.InspectAll(ctx, kind, o.Namespace, metav1.ListOptions{Limit: maxEntrances})
			for i := range list[:budget.From(ctx).Take(min(len(list), maxEntrances))] {
				all = append(all, entranceOf(&list[i]))
			}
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
