package address

import (
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// This file resolves hosts as the DNS of a cluster does.

// maxAliases limits the Services of type ExternalName that are followed in a row.
const maxAliases = 8

var (
	// podName matches the host name of a StatefulSet's pod, and one that is made of a pod's IP address.
	podName = lazyregexp.New(`-\d+$`)
	// domainName matches a name with a dot whose last label can be a top-level domain.
	domainName = lazyregexp.New(`^(?:[a-z0-9][a-z0-9-]*\.)+[a-z][a-z0-9-]+$`)
	// wholeHost matches a name that begins with a letter, and whose labels are complete.
	wholeHost = lazyregexp.New(`^[a-z](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$`)
	// clusterSuffix matches the end of a name that only the cluster's DNS can answer.
	clusterSuffix = lazyregexp.New(`\.(?:svc|svc\.cluster|cluster\.local|localhost)$|\.svc\..*\.local$`)
)

// Services finds the Services of one cluster. Its methods return nil if there is none.
type Services interface {
	ServiceNamed(namespace, name string) *corev1.Service
	ServiceAt(clusterIP string) *corev1.Service
}

// Route says where an address leads. It is zero if the candidate is no address, or leads nowhere.
type Route struct {
	// Services begins with the one that the host names. Each but the last is of type ExternalName, and points to the next.
	Services []*corev1.Service
	// ExternalHost is set if the address, or the last of the Services, leads out of the cluster. Port is then 0 if it is unknown.
	ExternalHost string
	Port         int
}

// Target returns the last of the Services, or nil.
func (r Route) Target() *corev1.Service {
	if len(r.Services) == 0 {
		return nil
	}
	return r.Services[len(r.Services)-1]
}

// Resolve returns the route of a candidate from a pod in a namespace.
func Resolve(services Services, namespace string, c Candidate) (r Route) {
	switch s := Lookup(services, namespace, c.Host); {
	case s == nil && c.external:
		r.ExternalHost = c.Host
	case s != nil && c.Means(s):
		r.Services = Follow(services, s)
		if alias := aliasOf(r.Target()); isExternal(alias) {
			r.ExternalHost = alias
		}
	}

	if r.ExternalHost != "" && c.publicPort {
		r.Port = c.Port
	}
	return r
}

// Lookup returns the Service that a host means to a pod in a namespace, or nil. The host is a cluster IP, or has the form
// [POD.]SERVICE[.NAMESPACE[.svc[.DOMAIN]]]. Any domain counts as that of the cluster.
func Lookup(services Services, namespace, host string) *corev1.Service {
	if _, err := netip.ParseAddr(host); err == nil {
		return services.ServiceAt(host)
	}

	labels := strings.Split(host, ".")
	if qualified := qualifiedLabels(labels); qualified != nil {
		return lookupQualified(services, qualified)
	}

	switch len(labels) {
	case 1:
		return services.ServiceNamed(namespace, host)
	case 2: // The search path has the pod's own namespace first.
		if s := lookupQualified(services, []string{labels[0], labels[1], namespace}); s != nil && podName().MatchString(labels[0]) {
			return s
		}
	case 3:
		if !strings.Contains(labels[0], "-") { // A name such as www.example.com is no pod.
			return nil
		}
	}
	return lookupQualified(services, labels)
}

// qualifiedLabels returns the labels before "svc", or nil if the name does not have that label after a Service and a namespace.
func qualifiedLabels(labels []string) []string {
	for _, i := range []int{2, 3} {
		if i < len(labels) && labels[i] == "svc" {
			return labels[:i]
		}
	}
	return nil
}

// lookupQualified returns the Service of the labels [POD.]SERVICE.NAMESPACE, or nil. Only a headless Service has names for its pods.
func lookupQualified(services Services, labels []string) *corev1.Service {
	switch len(labels) {
	case 2:
		return services.ServiceNamed(labels[1], labels[0])
	case 3:
		if s := services.ServiceNamed(labels[2], labels[1]); s != nil && isHeadless(s) {
			return s
		}
	}
	return nil
}

// Follow returns a Service, and those that it points to through ExternalName. Such a name is absolute, so the search path does not apply.
func Follow(services Services, s *corev1.Service) []*corev1.Service {
	chain := []*corev1.Service{s}
	for len(chain) <= maxAliases {
		s = lookupQualified(services, qualifiedLabels(strings.Split(aliasOf(s), ".")))
		if s == nil || slices.Contains(chain, s) {
			break
		}
		chain = append(chain, s)
	}
	return chain
}

// Selects reports whether a Service leads to a workload of its namespace whose pods have some labels. Jobs often share the labels of a
// server without serving anything.
func Selects(s *corev1.Service, kind *workload.Kind, podLabels map[string]string) bool {
	for key, value := range s.Spec.Selector {
		if label, ok := podLabels[key]; !ok || label != value {
			return false
		}
	}
	return len(s.Spec.Selector) > 0 && s.Spec.ExternalName == "" && kind.Runs == workload.Continuously
}

func aliasOf(s *corev1.Service) string {
	return strings.ToLower(strings.TrimSuffix(s.Spec.ExternalName, "."))
}

func isHeadless(s *corev1.Service) bool { return s.Spec.ClusterIP == corev1.ClusterIPNone }

// isExternal reports whether a host that names no Service can be outside the cluster.
func isExternal(host string) bool {
	if ip, err := netip.ParseAddr(host); err == nil {
		return !ip.IsLoopback() && !ip.IsUnspecified() && !strings.HasPrefix(host, "::") // In ::80, the number is a port.
	}
	return domainName().MatchString(host) && !clusterSuffix().MatchString(host)
}
