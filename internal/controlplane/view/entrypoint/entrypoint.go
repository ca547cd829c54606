// Package entrypoint reads the objects through which traffic enters a cluster: Ingresses, routes of the Gateway API and Services of the
// type LoadBalancer. It keeps their hosts and the Services that each host leads to. It leaves out paths, which may be secret.
package entrypoint

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
)

const (
	// maxBackends limits the Services of one object, and maxAddresses the addresses of each.
	maxBackends, maxAddresses = 200, 50
	// overhead estimates the bytes of an object or of one of its backends without their strings.
	overhead = 200

	gatewayGroup = "gateway.networking.k8s.io"
)

// Kind is a kind of object that may be an entry point.
type Kind struct {
	schema.GroupKind
	// Plural names its objects in a message.
	Plural string
}

// These are the kinds of entry points.
var (
	Service   = Kind{schema.GroupKind{Kind: "Service"}, "Services"}
	Ingress   = Kind{schema.GroupKind{Group: "networking.k8s.io", Kind: "Ingress"}, "Ingresses"}
	HTTPRoute = Kind{schema.GroupKind{Group: gatewayGroup, Kind: "HTTPRoute"}, "HTTPRoutes"}
	GRPCRoute = Kind{schema.GroupKind{Group: gatewayGroup, Kind: "GRPCRoute"}, "GRPCRoutes"}

	// Kinds lists them all.
	Kinds = []Kind{Service, Ingress, HTTPRoute, GRPCRoute}
)

// Forbidden says that the server lacks the permission to read the objects of a kind, and how to grant it.
func (k Kind) Forbidden(cluster, namespace string) string {
	return fmt.Sprintf("Radial may not read the %s in namespace %s of cluster %s. An administrator can upgrade Radial's chart in that "+
		"cluster, or grant it list and watch.", k.Plural, namespace, cluster)
}

// Object is an entry point. It is immutable.
type Object struct {
	Kind, Namespace, Name string
	Backends              []Backend
}

// Backend is a Service in the namespace of an entry point, with the addresses that lead to it.
type Backend struct {
	Service   string
	Addresses []string
}

// Of returns the entry point that an object is, or nil if it leads no traffic from outside to a Service of its own namespace.
func Of(u *unstructured.Unstructured) *Object {
	o := &Object{Kind: u.GetKind(), Namespace: u.GetNamespace(), Name: u.GetName()}
	switch u.GroupVersionKind().GroupKind() {
	case Service.GroupKind:
		o.readService(u)
	case Ingress.GroupKind:
		o.readIngress(decode[networkingv1.Ingress](u))
	case HTTPRoute.GroupKind, GRPCRoute.GroupKind:
		o.readRoute(decode[route](u))
	}

	if len(o.Backends) == 0 {
		return nil
	}
	return o
}

// To returns the entry point with only the addresses that lead to some of its Services. It returns false if it has none of those.
func (o *Object) To(includes func(service string) bool) (e arm.EntryPoint, ok bool) {
	e = arm.EntryPoint{Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
	for _, b := range o.Backends {
		if includes(b.Service) {
			ok = true
			e.Addresses = withAddresses(e.Addresses, b.Addresses)
		}
	}
	return e, ok
}

// Size estimates the memory of an entry point, which may be nil.
func (o *Object) Size() int {
	if o == nil {
		return 0
	}

	size := overhead + len(o.Name)
	for _, b := range o.Backends {
		size += overhead + len(b.Service)
		for _, address := range b.Addresses {
			size += len(address)
		}
	}
	return size
}

// Equal reports whether two entry points are the same in every field.
func Equal(a, b arm.EntryPoint) bool {
	return a.Kind == b.Kind && a.Namespace == b.Namespace && a.Name == b.Name && slices.Equal(a.Addresses, b.Addresses)
}

func decode[T any](u *unstructured.Unstructured) *T {
	var o T
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &o) // The cluster has validated it.
	return &o
}

func (o *Object) add(service string, addresses []string) {
	i := slices.IndexFunc(o.Backends, func(b Backend) bool { return b.Service == service })
	if i >= 0 {
		o.Backends[i].Addresses = withAddresses(o.Backends[i].Addresses, addresses)
	} else if len(o.Backends) < maxBackends {
		o.Backends = append(o.Backends, Backend{service, withAddresses(nil, addresses)})
	}
}

// withAddresses adds the addresses that a list lacks, up to the limit.
func withAddresses(list, more []string) []string {
	for _, address := range more[:min(len(more), maxAddresses)] {
		if len(list) < maxAddresses && !slices.Contains(list, address) {
			list = append(list, address)
		}
	}
	return list
}

func (o *Object) readService(u *unstructured.Unstructured) {
	// Few Services have this type, so the others are not decoded.
	if t, _, _ := unstructured.NestedString(u.Object, "spec", "type"); t != string(corev1.ServiceTypeLoadBalancer) {
		return
	}

	s := decode[corev1.Service](u)
	o.add(s.Name, nil)
	for _, balancer := range s.Status.LoadBalancer.Ingress[:min(len(s.Status.LoadBalancer.Ingress), maxAddresses)] {
		host := cmp.Or(balancer.Hostname, balancer.IP)
		for _, p := range s.Spec.Ports[:min(len(s.Spec.Ports), maxAddresses)] {
			if host != "" {
				o.add(s.Name, []string{net.JoinHostPort(host, strconv.Itoa(int(p.Port)))})
			}
		}
	}
}

func (o *Object) readIngress(i *networkingv1.Ingress) {
	scheme := "http://"
	if hasTLSElsewhere(i) {
		scheme = "" // Either scheme may be turned off.
	}

	// A rule without a host, and the default backend, answer at the addresses of the load balancer.
	var balancers []string
	for _, balancer := range i.Status.LoadBalancer.Ingress {
		if strings.Contains(balancer.IP, ":") {
			balancer.IP = "[" + balancer.IP + "]"
		}
		if host := cmp.Or(balancer.Hostname, balancer.IP); host != "" {
			balancers = append(balancers, scheme+host)
		}
	}

	secure := tlsHosts(i)
	add := func(b *networkingv1.IngressBackend, host string) {
		switch _, domain, _ := strings.Cut(host, "."); {
		case b == nil || b.Service == nil:
		case host == "":
			o.add(b.Service.Name, balancers)
		case secure[host] || secure["*."+domain] || secure[""]:
			o.add(b.Service.Name, []string{"https://" + host})
		default:
			o.add(b.Service.Name, []string{scheme + host})
		}
	}

	for _, rule := range i.Spec.Rules {
		if rule.HTTP == nil {
			add(i.Spec.DefaultBackend, rule.Host)
			continue
		}
		for _, path := range rule.HTTP.Paths {
			add(&path.Backend, rule.Host)
		}
	}
	add(i.Spec.DefaultBackend, "")
}

// tlsAnnotations give an Ingress a certificate without spec.tls, or turn plain HTTP off.
var tlsAnnotations = []string{
	"alb.ingress.kubernetes.io/certificate-arn", "alb.ingress.kubernetes.io/listen-ports", "alb.ingress.kubernetes.io/ssl-redirect",
	"networking.gke.io/managed-certificates", "ingress.gcp.kubernetes.io/pre-shared-cert", "kubernetes.io/ingress.allow-http",
	"appgw.ingress.kubernetes.io/appgw-ssl-certificate", "nginx.ingress.kubernetes.io/force-ssl-redirect",
	"traefik.ingress.kubernetes.io/router.tls",
}

func hasTLSElsewhere(i *networkingv1.Ingress) bool {
	return slices.ContainsFunc(tlsAnnotations, func(key string) bool { return i.Annotations[key] != "" })
}

// tlsHosts returns the hosts for which an Ingress has a certificate. The empty host matches every host.
func tlsHosts(i *networkingv1.Ingress) map[string]bool {
	hosts := map[string]bool{}
	for _, tls := range i.Spec.TLS {
		if len(tls.Hosts) == 0 {
			hosts[""] = true
		}
		for _, host := range tls.Hosts {
			hosts[host] = true
		}
	}
	return hosts
}

// route has the fields that an HTTPRoute and a GRPCRoute share.
type route struct {
	Spec struct {
		ParentRefs []reference `json:"parentRefs"`
		Hostnames  []string    `json:"hostnames"`
		Rules      []struct {
			BackendRefs []reference `json:"backendRefs"`
		} `json:"rules"`
	} `json:"spec"`
}

// reference names a parent or a backend of a route.
type reference struct {
	Kind        string `json:"kind"`
	Namespace   string `json:"namespace"`
	Name        string `json:"name"`
	SectionName string `json:"sectionName"`
	Port        int    `json:"port"`
}

func (o *Object) readRoute(r *route) {
	// The parent of a service mesh's route is a Service, and its traffic comes from within the cluster.
	parents := r.Spec.ParentRefs
	if len(parents) > 0 && !slices.ContainsFunc(parents, func(p reference) bool { return p.Kind != Service.Kind }) {
		return
	}

	var addresses []string
	for _, host := range r.Spec.Hostnames {
		addresses = append(addresses, o.schemeOf(parents)+v1alpha1.Clean(host))
	}
	for _, rule := range r.Spec.Rules {
		for _, b := range rule.BackendRefs {
			// Any tenant can name a Service of another namespace, whose readers must not learn that tenant's hosts.
			if cmp.Or(b.Kind, Service.Kind) == Service.Kind && cmp.Or(b.Namespace, o.Namespace) == o.Namespace {
				o.add(b.Name, addresses)
			}
		}
	}
}

// schemeOf returns the start of a route's addresses. Only the Gateway knows whether it has TLS, so that is assumed only if the route
// names such a listener.
func (o *Object) schemeOf(parents []reference) string {
	isSecure := func(p reference) bool {
		return p.Port == 443 || p.SectionName == "websecure" || strings.Contains(p.SectionName, "https")
	}
	switch {
	case o.Kind == GRPCRoute.Kind:
		return ""
	case slices.ContainsFunc(parents, isSecure):
		return "https://"
	}
	return "http://"
}
