package adopt

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/address"
)

// dependency is a setting that refers to a server.
type dependency struct {
	*address.Reference
	destination
	user *Adoption
	// shared is true if the address is in settings that many workloads share.
	shared bool
}

// connect connects the user to the Recipe or the workload that the address leads to.
func (d dependency) connect(to Connection) {
	to.Shared = d.shared
	d.user.connect(to)
}

func (d dependency) reason() string {
	switch {
	case d.Service == nil:
		return d.Setting.Place + " is an address of " + d.Technology.Title
	case d.Service.Namespace != "" && d.Service.Namespace != d.user.workload.Namespace:
		return d.Setting.Place + " points to Service " + d.Service.Namespace + "/" + d.Service.Name
	}
	return d.Setting.Place + " points to Service " + d.Service.Name
}

// discover connects a workload to other workloads and to the Recipes whose outputs it uses. It returns the
// dependencies that need a Recipe.
func (p *Proposal) discover(ns Namespace, a *Adoption) (found []dependency) {
	if a.workload.findingOff() {
		p.note("%s gets no connections, because its annotation %s is false", a.Object, radapp.AnnotationFindConnections)
	} else {
		a.noteRoutes(ns)
	}

	seen, seenAsOwn := map[*corev1.Service]bool{}, map[*corev1.Service]bool{}
	provided := func(s address.Setting) bool {
		name := ns.recipeThatWrites(s)
		if name != "" {
			a.connect(Connection{Object: recipeObject(name), Reason: "the Recipe provides " + s.Place})
		}
		return name != ""
	}
	for r := range address.Find(a.workload.settings().Settings(ns.read), provided) {
		d, ok := ns.examine(a, r)
		if !ok {
			continue
		}

		// An address inside a text, such as a wait for the server, is skipped if it repeats a Service and names no database.
		isRepeated := seenAsOwn[d.Service] || (d.shared && seen[d.Service])
		if r.Setting.Embedded && d.Service != nil && isRepeated && d.DatabaseName() == "" {
			continue
		}

		seen[d.Service] = true
		seenAsOwn[d.Service] = seenAsOwn[d.Service] || !d.shared
		a.dependencies = append(a.dependencies, d)
		if p.place(ns, d) {
			found = append(found, d)
		}
	}
	return found
}

// noteRoutes records what the server finds without an annotation.
func (a *Adoption) noteRoutes(ns Namespace) {
	for c, r := range ns.routes(a.workload) {
		sharing := a.holder.SharingOf(c)
		a.ignoresSettings = a.ignoresSettings || sharing.Ignored
		if target := r.Target(); target != nil && sharing.IsOwn() {
			a.foundServices = append(a.foundServices, target)
		}
		if r.ExternalHost != "" && !sharing.Ignored && !ns.mayBeElsewhere(r.ExternalHost) {
			host := withPort(r.ExternalHost, r.Port)
			a.ExternalHosts = append(a.ExternalHosts, host)
			a.ownHosts[host] = a.ownHosts[host] || sharing.IsOwn()
		}
	}
	slices.Sort(a.ExternalHosts)
	a.ExternalHosts = slices.Compact(a.ExternalHosts)
}

// withPort leaves out a port of 0.
func withPort(host string, port int) string {
	if port == 0 {
		return host
	}
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return fmt.Sprintf("%s:%d", host, port)
}

// place connects the user of a dependency, or reports that the dependency needs a Recipe.
func (p *Proposal) place(ns Namespace, d dependency) (needsRecipe bool) {
	a, s := d.user, d.Setting
	if d.Service != nil && d.home.Name != ns.Name {
		p.placeElsewhere(ns, d)
		return false
	}

	p.markUsed(d.Service, d.backends)
	switch recipe := d.recipe(); {
	case recipe != nil:
		d.connect(Connection{Object: recipeObject(recipe.Name), Reason: d.reason() + ", which the Recipe created"})
	case ns.mayBeElsewhere(d.unresolvedHost()):
		p.note("%s: %s seems to name a Service of another namespace, which does not exist or which you may not list", a.Object, s.Place)
	case d.Technology != nil && (d.Host != "" || s.Secret()):
		if _, named := d.Related["database"]; named && s.Embedded && d.Technology.HasDatabases() && d.DatabaseName() == "" {
			p.note("%s: %s names several databases, and it is not clear which database belongs to which address; "+
				"give each its own Recipe", a.Object, s.Place)
		}
		return true
	case len(d.backends) > 0:
		d.connectBackends("")
	case d.Service != nil && slices.ContainsFunc(a.ExternalHosts, d.isAliasOf): // The list of external hosts has it.
	case d.Service != nil:
		p.note("%s: %s, which selects no workload that Radial supports", a.Object, d.reason())
	case d.Technology != nil || s.Unread || d.Related["password"].Name != "":
		p.note("%s: %s may be an address, but its target was not recognized", a.Object, s.Place)
	}
	return false
}

// unresolvedHost returns the name at which the search for a Service has ended, or "". It may come from a Secret.
func (d dependency) unresolvedHost() string {
	if d.target != nil {
		return strings.ToLower(d.target.Spec.ExternalName)
	}
	return d.Host
}

// isAliasOf reports whether the dependency's Service leads to an external host, which may have a port.
func (d dependency) isAliasOf(external string) bool {
	host, _, _ := strings.Cut(external, ":")
	return host == strings.TrimSuffix(d.unresolvedHost(), ".")
}

// placeElsewhere connects a workload to a server of another namespace. Only that namespace may have a Recipe for it, because a second one
// would stay Ready whatever happens to the server.
func (p *Proposal) placeElsewhere(ns Namespace, d dependency) {
	if ns.ServiceNamed(ns.Name, d.Service.Name) == d.Service {
		p.markUsed(d.Service, nil)
	}

	a, isFound := d.user, slices.Contains(d.user.foundServices, d.target)
	switch recipe := d.recipe(); {
	case recipe != nil && (isFound || d.shared || allows(recipe, ns.Name)):
		reason := d.reason() + ", which the Recipe created"
		d.connect(Connection{Object: recipeObject(recipe.Name), Namespace: d.home.Name, Reason: reason, Found: isFound})
	case recipe != nil:
		p.note("%s: %s, whose Recipe %s does not allow this namespace, so the graph lacks that connection", a.Object, d.reason(), recipe.Name)
	case len(d.backends) > 0:
		d.connectBackends(d.home.Name)
	default:
		p.note("%s: %s, behind which no workload was seen", a.Object, d.reason())
	}
}

// connectBackends connects a workload to those behind a Service. The namespace is empty for its own.
func (d dependency) connectBackends(namespace string) {
	for _, w := range d.backends {
		if w.skipReason() != "" {
			continue
		}

		// Any Service in front of the workload gives the server that edge.
		isFound := slices.ContainsFunc(d.user.foundServices, func(s *corev1.Service) bool {
			return s.Namespace == d.target.Namespace && w.isSelectedBy(s)
		})
		d.connect(Connection{Object: w.object(), Namespace: namespace, Reason: d.reason(), Found: isFound})
	}
}

// examine reports whether a reference may be the address of something other than the workload itself, and is not one that a database
// has from the settings of other workloads.
func (ns Namespace) examine(a *Adoption, r address.Reference) (dependency, bool) {
	to := ns.resolve(r.Host)
	candidate, plausible := r.Candidate(), r.MayBeServer(len(ns.Services) > 0)
	if to.service != nil {
		plausible = candidate.Means(to.service)
	}
	sharing := a.holder.SharingOf(candidate)
	isSelf := to.home.Name == ns.Name && slices.ContainsFunc(to.backends, func(w Workload) bool { return w.object() == a.Object })
	if !plausible || isSelf || sharing.Ignored {
		return dependency{}, false
	}

	var servers []address.Backend
	for _, w := range to.backends {
		servers = append(servers, address.Backend{Object: w.object(), Image: w.Template.Spec.Containers[0].Image})
	}
	r.Complete(to.service, servers)
	return dependency{Reference: &r, destination: to, user: a, shared: !sharing.IsOwn()}, true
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

// server identifies the server within one run. It may contain parts of a Secret's value.
func (d dependency) server(namespace string) string {
	if d.Host == "" {
		return d.origin(namespace)
	}
	server := shortHost(d.Host, namespace)
	if len(d.backends) > 0 { // A server often has several Services, and a name for each of its pods.
		server = d.home.Name + "/" + d.backends[0].object().String()
	}
	return fmt.Sprint(server, " ", cmp.Or(d.EffectivePort(), d.Technology.Port))
}
