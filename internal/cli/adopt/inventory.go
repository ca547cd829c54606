package adopt

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core/address"
	"github.com/radial-project/radial/internal/core/workload"
)

// Inventory lists what the workloads of several namespaces depend on. It has no value from a Secret.
type Inventory struct {
	Databases     []Database     `json:"databases"`
	ExternalHosts []ExternalHost `json:"externalHosts"`
}

// Database is a server of one of the technologies that a Recipe can represent.
type Database struct {
	Server
	Clients []Client `json:"clients"`
}

// Server identifies a database.
type Server struct {
	Technology string `json:"technology"`
	// Namespace is empty for a server that is only known by its host.
	Namespace string `json:"namespace,omitempty"`
	// Name is that of the server's workload, Recipe or Service after its kind, or a host, or the place of a host in a Secret.
	Name string `json:"name"`
}

// ExternalHost is a host outside the cluster, with its port if that is known.
type ExternalHost struct {
	Host    string   `json:"host"`
	Clients []Client `json:"clients"`
}

// Client is a workload that has the address of a server.
type Client struct {
	Object
	Namespace string `json:"namespace"`
	// Database is the one that the workload uses on the server, if that is known and no secret.
	Database string `json:"database,omitempty"`
	// Shared is as in a [Connection].
	Shared bool `json:"shared,omitempty"`
}

// TakeInventory returns the inventory of the namespaces for which there are proposals.
func TakeInventory(proposals []*Proposal) Inventory {
	databases, hosts := map[Server][]Client{}, map[string][]Client{}
	for _, p := range proposals {
		for _, s := range p.source.servers() {
			if databases[s] == nil {
				databases[s] = []Client{}
			}
		}
		for _, a := range p.Workloads {
			a.addAsClient(p.source, databases)
			for _, host := range a.ExternalHosts {
				hosts[host] = append(hosts[host], Client{Object: a.Object, Namespace: p.Namespace, Shared: !a.ownHosts[host]})
			}
		}
	}

	inventory := Inventory{Databases: []Database{}, ExternalHosts: []ExternalHost{}}
	for s, clients := range databases {
		inventory.Databases = append(inventory.Databases, Database{s, distinct(clients)})
	}
	slices.SortFunc(inventory.Databases, func(a, b Database) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Technology, b.Technology))
	})
	for _, host := range slices.Sorted(maps.Keys(hosts)) {
		inventory.ExternalHosts = append(inventory.ExternalHosts, ExternalHost{host, distinct(hosts[host])})
	}
	return inventory
}

// distinct sorts clients, and drops one without a database if the same workload also names one. Those of shared settings come last, and
// only if the workload has no address of its own.
func distinct(all []Client) []Client {
	own, shared := []Client{}, []Client{}
	for _, c := range all {
		isOwn := func(other Client) bool {
			return !other.Shared && other.Namespace == c.Namespace && other.Object == c.Object
		}
		if !c.Shared {
			own = append(own, c)
		} else if !slices.ContainsFunc(all, isOwn) {
			shared = append(shared, c)
		}
	}
	return append(compact(own), compact(shared)...)
}

func compact(clients []Client) []Client {
	slices.SortFunc(clients, func(a, b Client) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind),
			cmp.Compare(b.Database, a.Database))
	})
	return slices.CompactFunc(clients, func(a, b Client) bool {
		return a.Namespace == b.Namespace && a.Object == b.Object && (a.Database == b.Database || a.Database == "" || b.Database == "")
	})
}

// servers returns the databases that run in a namespace, whether or not a client is known.
func (ns Namespace) servers() (all []Server) {
	for _, w := range ns.Workloads {
		if w.Annotations[radapp.AnnotationOwner] != "" || len(w.Template.Spec.Containers) == 0 {
			continue
		}
		t := address.TechnologyOfImage(w.Template.Spec.Containers[0].Image)
		i := slices.IndexFunc(ns.Services, func(s corev1.Service) bool { return w.isSelectedBy(&s) })
		if t != nil && i >= 0 {
			all = append(all, ns.resolve(ns.Services[i].Name).serverWith(t))
		}
	}

	for _, r := range ns.Recipes {
		if s, ok := ns.serverOf(r); ok && !hasValues(r.Spec) {
			all = append(all, s)
		}
	}
	return all
}

// addAsClient adds the workload to the clients of the servers that its addresses and its Recipes lead to.
func (a *Adoption) addAsClient(ns Namespace, databases map[Server][]Client) {
	intent := workload.ParseIntent(a.workload.Annotations)
	for _, d := range a.dependencies {
		s, ok := d.publicServer(ns)
		if !ok {
			continue
		}
		if !a.workload.findingOff() {
			databases[s] = append(databases[s], Client{a.Object, ns.Name, d.publicDatabase(), d.shared})
		} else if databases[s] == nil {
			databases[s] = []Client{}
		}
	}

	references := intent.Connections
	if a.workload.findingOff() {
		references = append(references, intent.Uses...)
	}
	for _, c := range a.Connections {
		if c.Kind == kindRecipe && !c.Shared {
			references = append(references, workload.Connection{Recipe: c.target()})
		}
	}
	for _, c := range references {
		key, home := c.Key(ns.Name), ns
		if key.Namespace != ns.Name {
			home = ns.Neighbors[key.Namespace]
		}
		i := slices.IndexFunc(home.Recipes, func(r radapp.Recipe) bool { return r.Name == key.Name })
		if i < 0 || a.hasAddressOf(home.Name, home.Recipes[i]) {
			continue
		}
		if s, ok := home.serverOf(home.Recipes[i]); ok {
			databases[s] = append(databases[s], Client{Object: a.Object, Namespace: ns.Name})
		}
	}
}

// hasAddressOf reports whether a Recipe with values only repeats one of the workload's addresses.
func (a *Adoption) hasAddressOf(namespace string, r radapp.Recipe) bool {
	return namespace == a.workload.Namespace && slices.Contains(a.represented, r.Name)
}

// publicServer reports false for an address that is not known to be that of a database.
func (d dependency) publicServer(ns Namespace) (Server, bool) {
	s := d.Setting
	switch {
	case d.Technology == nil:
		return Server{}, false
	case d.Service != nil:
		return d.serverWith(d.Technology), true
	case s.Secret():
		return serverInSecret(d.Technology, ns.Name, s.From.Name, s.Key), true
	}
	return serverAt(d.Technology, ns.Name, d.Host, d.Port), d.Host != ""
}

func (d dependency) publicDatabase() string {
	values, _, _ := d.values()
	name, _ := values["database"].(string)
	return name
}

// serverWith returns the server behind a Service.
func (d destination) serverWith(t *address.Technology) Server {
	o := serviceObject(d.target.Name)
	if r := d.recipe(); r != nil {
		o = recipeObject(r.Name)
	} else if len(d.backends) > 0 {
		o = d.backends[0].object()
	}
	return Server{t.Title, d.home.Name, o.String()}
}

func serverInSecret(t *address.Technology, namespace, secret, key string) Server {
	return Server{t.Title, namespace, fmt.Sprintf("the host in key %s of Secret %s", key, secret)}
}

func serverAt(t *address.Technology, namespace, host string, port int) Server {
	if port == t.Port {
		port = 0
	}
	if strings.Contains(host, ".") { // Only a single word depends on the namespace.
		namespace = ""
	}
	return Server{t.Title, namespace, withPort(host, port)}
}

// serverOf reports false for a Recipe that is not known to be a database.
func (ns Namespace) serverOf(r radapp.Recipe) (Server, bool) {
	t := technologyOfType(r.Spec.Type)
	if t == nil {
		return Server{}, false
	}

	var values struct {
		Host string
		Port json.Number
	}
	if r.Spec.Values != nil && json.Unmarshal(r.Spec.Values.Raw, &values) == nil && values.Host != "" {
		if d := ns.resolve(values.Host); d.service != nil {
			return d.serverWith(t), true
		}
		return serverAt(t, ns.Name, values.Host, address.ParsePort(values.Port.String())), true
	}
	return Server{t.Title, ns.Name, recipeObject(r.Name).String()}, true
}
