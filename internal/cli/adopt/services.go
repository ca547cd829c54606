package adopt

import (
	"iter"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// This file says where an address leads.

// ServiceNamed implements [address.Services].
func (ns Namespace) ServiceNamed(namespace, name string) *corev1.Service {
	services := ns.Services
	if namespace != ns.Name {
		services = ns.Neighbors[namespace].Services
	}
	return findService(services, func(s *corev1.Service) bool { return s.Name == name })
}

// ServiceAt implements [address.Services].
func (ns Namespace) ServiceAt(ip string) *corev1.Service {
	hasIP := func(s *corev1.Service) bool { return s.Spec.ClusterIP == ip }
	if s := findService(ns.Services, hasIP); s != nil {
		return s
	}
	for _, other := range ns.Neighbors {
		if s := findService(other.Services, hasIP); s != nil {
			return s
		}
	}
	return nil
}

func findService(all []corev1.Service, matches func(*corev1.Service) bool) *corev1.Service {
	for i := range all {
		if matches(&all[i]) {
			return &all[i]
		}
	}
	return nil
}

// destination is what is behind a host. It is zero if the host names no Service.
type destination struct {
	// service is the one that the host names, and target the last that it points to through ExternalName.
	service, target *corev1.Service
	// home is the namespace of the target, and backends are the workloads that the target selects.
	home     Namespace
	backends []Workload
}

func (ns Namespace) resolve(host string) destination {
	service := address.Lookup(ns, ns.Name, host)
	if service == nil {
		return destination{}
	}

	chain := address.Follow(ns, service)
	d := destination{service: service, target: chain[len(chain)-1], home: ns}
	if other, known := ns.Neighbors[d.target.Namespace]; known && other.Name != ns.Name {
		d.home = other
	}
	for _, w := range d.home.Workloads {
		if address.Selects(d.target, workload.KindNamed(w.Kind), w.Template.Labels) {
			d.backends = append(d.backends, w)
		}
	}
	return d
}

// recipe returns the Recipe for which Radial created the target, or nil.
func (d destination) recipe() *radapp.Recipe {
	for i, r := range d.home.Recipes {
		if r.Status.Resource != "" && strings.EqualFold(r.Status.Resource, d.target.Annotations[radapp.AnnotationOwner]) {
			return &d.home.Recipes[i]
		}
	}
	return nil
}

// topLevelDomains end the names of two labels that are taken for external although the namespaces are unknown.
var topLevelDomains = []string{"com", "net", "org", "io", "internal", "local", "lan", "corp", "example", "test"}

// mayBeElsewhere reports whether a host that names no known Service may name one of another namespace.
func (ns Namespace) mayBeElsewhere(host string) bool {
	labels := strings.Split(host, ".")
	if i := slices.Index(labels, "svc"); i == 2 || i == 3 {
		return labels[i-1] != ns.Name
	}
	if len(labels) != 2 || labels[1] == ns.Name {
		return false
	}

	_, isNamespace := ns.Neighbors[labels[1]]
	return isNamespace || (ns.NeighborsUnknown && !slices.Contains(topLevelDomains, labels[1]))
}

// routes yields the addresses that the server finds by itself, which reads no Secret, with their routes.
func (ns Namespace) routes(w Workload) iter.Seq2[address.Candidate, address.Route] {
	public := func(o Object) (map[string]string, bool) {
		if o.Kind == kindSecret {
			return nil, false
		}
		return ns.read(o)
	}
	return func(yield func(address.Candidate, address.Route) bool) {
		for c := range w.settings().Candidates(public) {
			if !yield(c, address.Resolve(ns, ns.Name, c)) {
				return
			}
		}
	}
}

func (ns Namespace) read(o Object) (map[string]string, bool) {
	data, known := ns.Data[o]
	return data, known
}

// Reaches returns the other namespaces that the addresses of the selected workloads lead to. [Propose] needs their workloads and Recipes.
func (ns Namespace) Reaches(o Options) []string {
	var names []string
	for _, w := range ns.Workloads {
		if !o.Selects(w) {
			continue
		}
		for r := range address.Find(w.settings().Settings(ns.read), nil) {
			if d := ns.resolve(r.Host); d.service != nil && d.home.Name != ns.Name {
				names = append(names, d.home.Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// shortHost removes the namespace and the cluster's domain from a host name in that namespace.
func shortHost(host, namespace string) string {
	if name, _, ok := strings.Cut(host+".", "."+namespace+".svc."); ok {
		return name
	}
	if name, rest, _ := strings.Cut(host, "."); rest == namespace {
		return name
	}
	return host
}
