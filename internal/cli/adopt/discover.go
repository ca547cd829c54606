package adopt

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/lazyregexp"
	"github.com/radial-project/radial/internal/core/workload"
)

var (
	// addressName matches the name of a setting that has an address. Related settings start with the same prefix.
	addressName = lazyregexp.New(
		`(?i)^(.*?)(host(?:name)?|server|service|addr(?:ess)?|ur[li]|endpoint|dsn|broker|connection(?:_?string)?)s?$`)
	// inboundName matches the names of settings whose addresses the workload does not connect to.
	inboundName = lazyregexp.New(`(?i)(^|[_.-])(no_proxy|allowed|origins?|listen|bind|advertised?|image)($|[_.-])`)
	// relatedProperties maps the end of a related setting's name to the property that it provides.
	relatedProperties = map[string]string{
		"port": "port", "port-number": "port", "user": "username", "username": "username", "password": "password", "pass": "password",
		"pwd": "password", "database": "database", "db": "database", "dbname": "database", "name": "database",
	}
)

// dependency is a setting that refers to a server.
type dependency struct {
	address
	user    *Adoption
	setting setting
	// related has the settings beside the address, by property.
	related map[string]setting
	// service is the Service that the host names, if any, and backends are the workloads that it selects.
	service  *corev1.Service
	backends []Workload
	// technology is nil if it is unknown. evidence says how it was recognized.
	technology *technology
	evidence   string
}

func (d dependency) reason() string {
	if d.service != nil {
		return d.setting.place + " points to Service " + d.service.Name
	}
	return d.setting.place + " is an address of " + d.technology.title
}

// discover connects a workload to other workloads and to the Recipes whose outputs it uses. It returns the
// dependencies that need a Recipe.
func (p *Plan) discover(ns Namespace, a *Adoption) (found []dependency) {
	groups := a.workload.settings(func(o Object) (map[string]string, bool) {
		data, known := ns.Data[o]
		return data, known
	})
	for _, group := range groups {
		for _, s := range group {
			if name := ns.recipeThatWrites(s); name != "" {
				a.connect(Object{kindRecipe, name}, "the Recipe provides "+s.place)
				continue
			}
			d, ok := ns.examine(a, s, group)
			switch name := ns.recipeThatCreated(d.service); {
			case !ok:
			case name != "":
				a.connect(Object{kindRecipe, name}, d.reason()+", which the Recipe created")
			case d.technology != nil && (d.host != "" || s.secret()):
				found = append(found, d)
			case len(d.backends) > 0:
				for _, w := range d.backends {
					if w.skipReason() == "" {
						a.connect(w.object(), d.reason())
					}
				}
			case d.technology != nil || d.service != nil || s.unread || d.related["password"].name != "":
				p.note("%s: %s may be an address, but its target was not recognized", a.Object, s.place)
			}
		}
	}
	return found
}

// examine reports whether a setting may be the address of something other than the workload itself.
func (ns Namespace) examine(a *Adoption, s setting, group []setting) (dependency, bool) {
	d := dependency{address: parseAddress(s.value), user: a, setting: s, related: map[string]setting{}}
	named := addressName().FindStringSubmatch(s.name)
	switch {
	case sensitiveName().MatchString(s.name), inboundName().MatchString(s.name), d.local(),
		d.host == "" && d.scheme == "" && !s.unread,
		named == nil && d.scheme == "" && d.port == 0 && d.database == "":
		return d, false
	case named != nil:
		d.bare = d.bare || s.unread && strings.HasPrefix(strings.ToLower(named[2]), "host")
		for _, other := range group {
			if rest, ok := strings.CutPrefix(other.name, named[1]); ok && named[1] != "" && relatedProperties[toName(rest)] != "" {
				d.related[relatedProperties[toName(rest)]] = other
			}
		}
	}
	d.service, d.backends = ns.resolve(d.host)
	if slices.ContainsFunc(d.backends, func(w Workload) bool { return w.object() == a.Object }) {
		return d, false
	}
	if d.bare && d.service == nil && len(ns.Services) > 0 && !s.unread && !strings.Contains(d.host, ".") {
		return d, false // A single word that names no Service, such as "true", is not a host.
	}
	d.technology, d.evidence = d.recognize()
	return d, true
}

// resolve returns the Service that a host names and the workloads behind it.
func (ns Namespace) resolve(host string) (service *corev1.Service, backends []Workload) {
	host = shortHost(host, ns.Name)
	pod, domain, _ := strings.Cut(host, ".")
	i := slices.IndexFunc(ns.Services, func(s corev1.Service) bool {
		return host != "" && (s.Name == host || s.Spec.ClusterIP == host) ||
			s.Name == domain && s.Spec.ClusterIP == corev1.ClusterIPNone && strings.Contains(pod, "-")
	})
	if i < 0 {
		return nil, nil
	}
	service = &ns.Services[i]
	selector := labels.SelectorFromSet(service.Spec.Selector)
	for _, w := range ns.Workloads {
		// Jobs often share the labels of a server without serving anything.
		if !selector.Empty() && workload.KindNamed(w.Kind).Runs == workload.Continuously && selector.Matches(labels.Set(w.Template.Labels)) {
			backends = append(backends, w)
		}
	}
	return service, backends
}

// effectivePort returns the port that the workload connects to, or 0 if it is unknown. It may come from a Secret.
func (d dependency) effectivePort() int {
	port := cmp.Or(d.port, parsePort(d.related["port"].value))
	if port == 0 && d.service != nil && len(d.service.Spec.Ports) == 1 {
		return int(d.service.Spec.Ports[0].Port)
	}
	return port
}

// recognize identifies the server's technology by the strongest evidence.
func (d dependency) recognize() (*technology, string) {
	if d.scheme != "" && d.scheme != "tcp" && d.scheme != "plaintext" {
		return technologyNamed(d.scheme), "the URL's scheme"
	}
	for _, w := range d.backends {
		image, _, _ := strings.Cut(path.Base(w.Template.Spec.Containers[0].Image), ":")
		if t := technologyNamed(strings.TrimSuffix(image, "@sha256")); t != nil {
			return t, "the image of " + w.object().String()
		}
	}
	if t := technologyOnPort(d.effectivePort()); t != nil {
		return t, "its port"
	}
	if len(d.backends) > 0 || !addressName().MatchString(d.setting.name) {
		return nil, ""
	}
	names := d.setting.name + " " + d.setting.key + " " + d.host
	if d.setting.unread {
		names += " " + d.setting.from.Name
	}
	return technologyNamed(words(names)...), "its name only"
}

// recipeThatWrites returns the name of the Recipe that writes a setting's value into its Secret, if any.
func (ns Namespace) recipeThatWrites(s setting) string {
	for _, r := range ns.Recipes {
		if s.secret() && r.Spec.SecretName == s.from.Name && (r.Status.Secret == nil || slices.Contains(r.Status.Secret.Keys, s.key)) {
			return r.Name
		}
	}
	return ""
}

// recipeThatCreated returns the name of the Recipe for which Radial created a Service, if any.
func (ns Namespace) recipeThatCreated(s *corev1.Service) string {
	for _, r := range ns.Recipes {
		if s != nil && r.Status.Resource != "" && strings.EqualFold(r.Status.Resource, s.Annotations[radapp.AnnotationOwner]) {
			return r.Name
		}
	}
	return ""
}

// server identifies the server within one run. It may contain parts of a Secret's value.
func (d dependency) server(namespace string) string {
	if d.host == "" {
		return d.origin(namespace)
	}
	return fmt.Sprint(shortHost(d.host, namespace), " ", cmp.Or(d.effectivePort(), d.technology.port))
}

// databaseName returns the database on the server, if the technology has such. It may come from a Secret.
func (d dependency) databaseName() string {
	if !strings.HasSuffix(d.technology.resourceType, "Databases") {
		return ""
	}
	return cmp.Or(d.database, d.related["database"].value)
}
