package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// dependency is a setting that refers to a server.
type dependency struct {
	*address.Reference
	user *Adoption
	// backends are the workloads that the Service selects.
	backends []Workload
}

func (d dependency) reason() string {
	if d.Service != nil {
		return d.Setting.Place + " points to Service " + d.Service.Name
	}
	return d.Setting.Place + " is an address of " + d.Technology.Title
}

// discover connects a workload to other workloads and to the Recipes whose outputs it uses. It returns the
// dependencies that need a Recipe.
func (p *Proposal) discover(ns Namespace, a *Adoption) (found []dependency) {
	groups := a.workload.settings().Settings(func(o Object) (map[string]string, bool) {
		data, known := ns.Data[o]
		return data, known
	})

	seen := map[*corev1.Service]bool{}
	provided := func(s address.Setting) bool {
		name := ns.recipeThatWrites(s)
		if name != "" {
			a.connect(recipeObject(name), "the Recipe provides "+s.Place)
		}
		return name != ""
	}
	for r := range address.Find(groups, provided) {
		d, ok := ns.examine(a, r)
		// An address inside a text, such as a wait for the server, is skipped if it repeats a Service and names no database.
		if !ok || (r.Setting.Embedded && d.Service != nil && seen[d.Service] && d.DatabaseName() == "") {
			continue
		}

		seen[d.Service] = true
		if p.place(ns, d) {
			found = append(found, d)
		}
	}
	return found
}

// place connects the user of a dependency, or reports that the dependency needs a Recipe.
func (p *Proposal) place(ns Namespace, d dependency) (needsRecipe bool) {
	a, s := d.user, d.Setting
	p.markUsed(d.Service, d.backends)
	switch name := ns.recipeThatCreated(ns.target(d.Service)); {
	case name != "":
		a.connect(recipeObject(name), d.reason()+", which the Recipe created")
	case d.Technology != nil && (d.Host != "" || s.Secret()):
		if _, named := d.Related["database"]; named && s.Embedded && d.Technology.HasDatabases() && d.DatabaseName() == "" {
			p.note("%s: %s names several databases, and it is not clear which database belongs to which address; "+
				"give each its own Recipe", a.Object, s.Place)
		}
		return true
	case len(d.backends) > 0:
		for _, w := range d.backends {
			if w.skipReason() == "" {
				a.connect(w.object(), d.reason())
			}
		}
	case d.Service != nil:
		p.note("%s: %s, which selects no workload that Radial supports", a.Object, d.reason())
	case d.Technology != nil || s.Unread || d.Related["password"].Name != "":
		p.note("%s: %s may be an address, but its target was not recognized", a.Object, s.Place)
	}
	return false
}

// examine reports whether a reference may be the address of something other than the workload itself.
func (ns Namespace) examine(a *Adoption, r address.Reference) (dependency, bool) {
	service, backends := ns.resolve(r.Host)
	plausible := r.MayBeServer(len(ns.Services) > 0)
	if service != nil {
		plausible = r.Candidate().Means(service)
	}
	if !plausible || slices.ContainsFunc(backends, func(w Workload) bool { return w.object() == a.Object }) {
		return dependency{}, false
	}

	var servers []address.Backend
	for _, w := range backends {
		servers = append(servers, address.Backend{Object: w.object(), Image: w.Template.Spec.Containers[0].Image})
	}
	r.Complete(service, servers)
	return dependency{Reference: &r, user: a, backends: backends}, true
}

// ServiceNamed implements [address.Services] for the Services of the namespace.
func (ns Namespace) ServiceNamed(namespace, name string) *corev1.Service {
	return ns.findService(func(s *corev1.Service) bool { return namespace == ns.Name && s.Name == name })
}

// ServiceAt implements [address.Services] for the Services of the namespace.
func (ns Namespace) ServiceAt(ip string) *corev1.Service {
	return ns.findService(func(s *corev1.Service) bool { return s.Spec.ClusterIP == ip })
}

func (ns Namespace) findService(matches func(*corev1.Service) bool) *corev1.Service {
	for i := range ns.Services {
		if matches(&ns.Services[i]) {
			return &ns.Services[i]
		}
	}
	return nil
}

// target follows Services of type ExternalName as long as they point to a Service of the namespace. s may be nil.
func (ns Namespace) target(s *corev1.Service) *corev1.Service {
	if s == nil {
		return nil
	}
	chain := address.Follow(ns, s)
	return chain[len(chain)-1]
}

// resolve returns the Service that a host names and the workloads behind it.
func (ns Namespace) resolve(host string) (service *corev1.Service, backends []Workload) {
	if service = address.Lookup(ns, ns.Name, host); service == nil {
		return nil, nil
	}

	target := ns.target(service)
	for _, w := range ns.Workloads {
		if address.Selects(target, workload.KindNamed(w.Kind), w.Template.Labels) {
			backends = append(backends, w)
		}
	}
	return service, backends
}

// recipeThatWrites returns the name of the Recipe that writes a setting's value into its Secret, if any.
func (ns Namespace) recipeThatWrites(s address.Setting) string {
	for _, r := range ns.Recipes {
		if s.Secret() && r.Spec.SecretName == s.From.Name && (r.Status.Secret == nil || slices.Contains(r.Status.Secret.Keys, s.Key)) {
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
	if d.Host == "" {
		return d.origin(namespace)
	}
	server := shortHost(d.Host, namespace)
	if len(d.backends) > 0 { // A server often has several Services, and a name for each of its pods.
		server = d.backends[0].object().String()
	}
	return fmt.Sprint(server, " ", cmp.Or(d.EffectivePort(), d.Technology.Port))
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
