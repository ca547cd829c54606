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
	"github.com/radial-project/radial/internal/core/workload"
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
func (p *Proposal) discover(ns Namespace, a *Adoption) (found []dependency) {
	groups := a.workload.settings(func(o Object) (map[string]string, bool) {
		data, known := ns.Data[o]
		return data, known
	})
	var mentions []mention
	seen := map[*corev1.Service]bool{}
	add := func(s setting, group []setting) {
		d, ok := ns.examine(a, s, group)
		// An address inside a text, such as a wait for the server, is skipped if it repeats a Service and names no database.
		if repeated := s.embedded && d.service != nil && seen[d.service] && d.databaseName() == ""; ok && !repeated {
			if seen[d.service] = true; p.place(ns, d) {
				found = append(found, d)
			}
		}
	}
	for _, group := range groups {
		for _, s := range group {
			if name := ns.recipeThatWrites(s); name != "" {
				a.connect(Object{kindRecipe, name}, "the Recipe provides "+s.place)
				continue
			}
			if mentions = append(mentions, ns.mentions(s)...); s.name != "" {
				add(s, group)
			}
		}
	}
	for _, m := range mentions {
		add(m.setting, m.beside)
	}
	return found
}

// place connects the user of a dependency, or reports that the dependency needs a Recipe.
func (p *Proposal) place(ns Namespace, d dependency) (needsRecipe bool) {
	a, s := d.user, d.setting
	p.markUsed(d.service, d.backends)
	switch name := ns.recipeThatCreated(ns.target(d.service)); {
	case name != "":
		a.connect(Object{kindRecipe, name}, d.reason()+", which the Recipe created")
	case d.technology != nil && (d.host != "" || s.secret()):
		if _, named := d.related["database"]; named && s.embedded && d.technology.hasDatabases() && d.databaseName() == "" {
			p.note("%s: %s names several databases, and it is not clear which database belongs to which address; "+
				"give each its own Recipe", a.Object, s.place)
		}
		return true
	case len(d.backends) > 0:
		for _, w := range d.backends {
			if w.skipReason() == "" {
				a.connect(w.object(), d.reason())
			}
		}
	case d.service != nil:
		p.note("%s: %s, which selects no workload that Radial supports", a.Object, d.reason())
	case d.technology != nil || s.unread || d.related["password"].name != "":
		p.note("%s: %s may be an address, but its target was not recognized", a.Object, s.place)
	}
	return false
}

// examine reports whether a setting may be the address of something other than the workload itself.
func (ns Namespace) examine(a *Adoption, s setting, group []setting) (dependency, bool) {
	d := dependency{address: parseAddress(s.value), user: a, setting: s, related: map[string]setting{}}
	d.service, d.backends = ns.resolve(d.host)
	if !d.plausible(len(ns.Services) > 0) || d.namesDriver(group) {
		return d, false
	}
	if s.confined || sensitiveName().MatchString(s.name) {
		// Only the Service's own name and port remain, which are no secret.
		if !hasServicePort(d.service, d.port) {
			d.port = 0
		}
		d.address = address{scheme: d.scheme, host: d.service.Name, port: d.port}
		d.setting, group = setting{place: s.place, embedded: true}, nil
	} else if named := addressName().FindStringSubmatch(s.name); named != nil {
		d.bare = d.bare || s.unread && strings.HasPrefix(strings.ToLower(named[2]), "host")
		d.addRelated(named[1], group)
	}
	d.technology, d.evidence = d.recognize(group)
	d.addDatabaseDetails(group)
	return d, true
}

// plausible reports whether a setting's name and value together suggest an address. A value that names a Service needs the least further
// evidence.
func (d dependency) plausible(servicesKnown bool) bool {
	s := d.setting
	named, doubtful := addressName().MatchString(s.name), doubtfulName().MatchString(s.name) || sensitiveName().MatchString(s.name)
	switch {
	case d.isInbound(), d.local(), d.host == "" && d.scheme == "" && !s.unread,
		slices.ContainsFunc(d.backends, func(w Workload) bool { return w.object() == d.user.Object }):
		return false
	case d.service == nil && (doubtful || s.confined):
		return false
	case d.service == nil && d.bare && servicesKnown && !strings.Contains(d.host, "."):
		return false // A single word that names no Service, such as "true", is not a host.
	case d.scheme != "" || d.database != "" || named && !doubtful:
		return true
	case d.service == nil || d.port == 0:
		return d.port != 0 || d.service != nil && (named || s.embedded || d.host != d.service.Name || mayNameService(s.name))
	}
	// A number that is no port of the Service is more likely the tag of an image.
	anyPort := len(d.service.Spec.Ports) == 0 || d.service.Spec.ClusterIP == corev1.ClusterIPNone
	return hasServicePort(d.service, d.port) || anyPort && !doubtful
}

// service returns the Service that a host names, or nil.
func (ns Namespace) service(host string) *corev1.Service {
	if strings.Contains(host, ".") {
		host = shortHost(host, ns.Name)
	}
	pod, domain, _ := strings.Cut(host, ".")
	for i := range ns.Services {
		if s := &ns.Services[i]; host != "" && (s.Name == host || s.Spec.ClusterIP == host && host != corev1.ClusterIPNone) ||
			s.Name == domain && s.Spec.ClusterIP == corev1.ClusterIPNone && strings.Contains(pod, "-") {
			return s
		}
	}
	return nil
}

// target follows Services of type ExternalName as long as they point to a Service of the namespace. s may be nil.
func (ns Namespace) target(s *corev1.Service) *corev1.Service {
	for range ns.Services { // The names may form a cycle.
		if s == nil || !strings.Contains(s.Spec.ExternalName+".", "."+ns.Name+".svc.") {
			break
		}
		s = cmp.Or(ns.service(s.Spec.ExternalName), s)
	}
	return s
}

// resolve returns the Service that a host names and the workloads behind it.
func (ns Namespace) resolve(host string) (service *corev1.Service, backends []Workload) {
	if service = ns.service(host); service == nil {
		return nil, nil
	}
	selector := labels.SelectorFromSet(ns.target(service).Spec.Selector)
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
func (d dependency) recognize(group []setting) (*technology, string) {
	if d.scheme != "" && d.scheme != "tcp" && d.scheme != "plaintext" {
		return technologyNamed(d.scheme), "the URL's scheme"
	}
	for _, w := range d.backends {
		image, _, _ := strings.Cut(path.Base(w.Template.Spec.Containers[0].Image), ":")
		if t := technologyNamed(strings.TrimSuffix(image, "@sha256")); t != nil {
			if d.setting.embedded && d.port != 0 && d.port != t.port && hasServicePort(d.service, t.port) {
				return nil, "" // It is another port of the server, such as that of its metrics.
			}
			return t, "the image of " + w.object().String()
		}
	}
	if t := technologyOnPort(d.effectivePort()); t != nil {
		return t, "its port"
	}
	if t := d.driver(group); t != nil && len(d.backends) == 0 {
		return t, "its driver"
	}
	if len(d.backends) > 0 || d.setting.embedded || !addressName().MatchString(d.setting.name) {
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
	server := shortHost(d.host, namespace)
	if len(d.backends) > 0 { // A server often has several Services, and a name for each of its pods.
		server = d.backends[0].object().String()
	}
	return fmt.Sprint(server, " ", cmp.Or(d.effectivePort(), d.technology.port))
}

// databaseName returns the database on the server, if the technology has such. It may come from a Secret.
func (d dependency) databaseName() string {
	if !d.technology.hasDatabases() {
		return ""
	}
	return cmp.Or(d.database, d.related["database"].value)
}
