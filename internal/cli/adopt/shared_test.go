package adopt

import (
	"maps"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/radial-project/radial/api/radapp"
)

// hotel returns a namespace in which three services and a cache mount a file with five Services. geo has more fields in its container.
func hotel(t *testing.T, geo string) Namespace {
	const mount = "}], volumes: [{configMap: {name: common}"
	ns := Namespace{
		Name: "shop",
		Workloads: []Workload{
			deployment(t, "geo", geo+mount), deployment(t, "rate", "image: rate"+mount), deployment(t, "user", "image: user"+mount),
			deployment(t, "cache", "image: memcached"+mount), deployment(t, "db", "image: mongo"),
		},
		Data: map[Object]map[string]string{
			{Kind: kindConfigMap, Name: "common"}: {"a.conf": "http://geo\nhttp://rate\nhttp://user\ncache:11211\nmongodb://db"},
			{Kind: kindSecret, Name: "own"}:       {"rate": "http://rate"},
		},
	}
	for i, w := range ns.Workloads {
		ns.Workloads[i].Labels = w.Template.Labels
		ns.Services = append(ns.Services, corev1.Service{ObjectMeta: w.ObjectMeta, Spec: corev1.ServiceSpec{Selector: w.Template.Labels}})
	}
	return ns
}

func proposedUses(p *Proposal) string {
	var all []string
	for _, a := range p.Workloads {
		for _, key := range slices.Sorted(maps.Keys(a.Missing)) {
			if strings.HasPrefix(key, radapp.AnnotationUses) {
				all = append(all, a.Name+">"+a.Missing[key])
			}
		}
	}
	return strings.Join(all, " ")
}

func TestSharedAddressGetsARecipeButNoAnnotation(t *testing.T) {
	for name, c := range map[string]struct {
		geo     string
		options Options
		want    string
	}{
		"only shared settings":         {geo: "image: geo"},
		"one workload at a time":       {geo: "image: geo", options: Options{Selector: labels.SelectorFromSet(labels.Set{"app": "geo"})}},
		"a variable of its own":        {geo: env("DB_HOST=db"), want: "geo>db"},
		"a command of its own":         {geo: "args: [sh, -c, 'nc -z db 27017']", want: "geo>db"},
		"an address in its own Secret": {geo: env("RATE_URL<own/rate"), want: "geo>workload:rate"},
	} {
		p := Propose(hotel(t, c.geo), c.options)
		if got := proposedUses(p); got != c.want || !p.hasRecipe("db") || !p.hasRecipe("cache") {
			t.Errorf("%s: got the uses %q and the Recipes %s, want %q with db and cache", name, got, marshal(p.Recipes), c.want)
		}
	}
}

func TestUsesOfSharedAddressesAreObsoleteUnlessFindingIsOff(t *testing.T) {
	ns := applied(t, hotel(t, "image: geo"))
	geo, cache := ns.Workloads[0].Annotations, ns.Workloads[3].Annotations
	geo[radapp.AnnotationUses+"db"], cache[radapp.AnnotationUses+"db"] = "db", "db"

	p := Propose(ns, Options{})
	if got := string(marshal(p.Obsolete)); len(p.Obsolete) != 2 || strings.Count(got, radapp.AnnotationFindConnections) != 2 {
		t.Errorf("got %s, want both annotations, with the way to keep them", got)
	}

	delete(cache, radapp.AnnotationUses+"db")
	geo[radapp.AnnotationFindConnections] = "False"
	for name, data := range map[string]map[Object]map[string]string{
		"with the settings": ns.Data, "without any address": {{Kind: kindConfigMap, Name: "common"}: nil},
	} {
		ns.Data = data
		p = Propose(ns, Options{})
		isNeeded := func(o Obsolete) bool { return o.Name != "cache" }
		if slices.ContainsFunc(p.Obsolete, isNeeded) || p.Changes() > 0 || len(p.Workloads[0].Connections) > 0 {
			t.Errorf("%s: got %s, want no change, and neither the annotation nor its Recipe as obsolete", name, marshal(p))
		}
	}
}

func TestInventoryListsThePossibleClientsLast(t *testing.T) {
	databases := TakeInventory([]*Proposal{Propose(hotel(t, env("DB_HOST=db")), Options{})}).Databases
	db := databases[slices.IndexFunc(databases, func(d Database) bool { return d.Technology == "MongoDB" })]

	client := func(name string, shared bool) Client {
		return Client{Object: Object{Kind: "Deployment", Name: name}, Namespace: "shop", Shared: shared}
	}
	if want := []Client{client("geo", false), client("rate", true), client("user", true)}; !slices.Equal(db.Clients, want) {
		t.Errorf("got %+v, want %+v", db.Clients, want)
	}
}
