package discovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/runtime/share"
)

func (w *world) ingress(namespace, name string, hostsAndServices ...string) {
	var rules []string
	for _, pair := range hostsAndServices {
		host, service, _ := strings.Cut(pair, "=")
		rules = append(rules, fmt.Sprintf("{host: %s, http: {paths: [{backend: {service: {name: %s}}}]}}", host, service))
	}
	w.add(namespace, name, "{apiVersion: networking.k8s.io/v1, kind: Ingress, spec: {rules: ["+strings.Join(rules, ",")+"]}}")
}

func (w *world) route(namespace, name, host, backend string) {
	w.add(namespace, name, fmt.Sprintf(
		"{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, spec: {hostnames: [%s], rules: [{backendRefs: [%s]}]}}", host, backend))
}

func TestResourceGetsOnlyTheHostsThatLeadToItFromItsOwnNamespace(t *testing.T) {
	w := &world{t: t}
	w.workload("shop", "web", "")
	w.workload("shop", "api", "")
	w.workload("bank", "web", "")
	w.service("shop", "public", "type: LoadBalancer, selector: {app: web}")
	w.ingress("shop", "site", "shop.example=web", "api.example=api", "gone.example=missing")
	w.route("shop", "v2", "v2.example", "{name: api}")
	w.route("bank", "probe", "bank.example", "{name: web, namespace: shop}")
	w.service("bank", "alias", "externalName: web.shop.svc.cluster.local")
	w.ingress("bank", "alias", "alias.example=alias")
	w.service("tools", "wiki", "")
	w.resource("tools", "wiki").Objects = []string{core.KubernetesID("local", "tools", "", "Service", "wiki").Key()}
	w.ingress("tools", "wiki", "wiki.example=wiki")

	for _, w.refuse = range []func(string, string) bool{nil, func(_, namespace string) bool { return namespace == "" }} {
		all := w.find()
		for name, want := range map[string]string{
			"shop/web":   "[{Ingress shop site [http://shop.example]} {Service shop public []}]",
			"shop/api":   "[{HTTPRoute shop v2 [http://v2.example]} {Ingress shop site [http://api.example]}]",
			"bank/web":   "[]",
			"tools/wiki": "[{Ingress tools wiki [http://wiki.example]}]",
		} {
			if got := fmt.Sprint(all[name].EntryPoints()); got != want {
				t.Errorf("%s has %s, want %s", name, got, want)
			}
		}
	}
}

func TestCoverageSaysWhichEntryPointsCouldNotBeRead(t *testing.T) {
	refusing := func(resource string) func(string, string) bool {
		return func(listed, _ string) bool { return listed == resource }
	}
	for name, c := range map[string]struct {
		world world
		want  string
	}{
		"everything is readable":  {world{}, "{[] false}"},
		"no Gateway API":          {world{lacks: "HTTPRoute"}, "{[] true}"},
		"Ingresses are forbidden": {world{refuse: refusing("ingresses")}, "{[Radial may not read the Ingresses in namespace shop of"},
		"workloads are forbidden": {world{refuse: refusing("deployments")}, "{[Radial has not read all workloads of namespace shop.]"},
		"too many Ingresses": {
			world{limit: func(f *Finder) { f.bytes = share.NewUsage("bytes", 10*serviceOverhead) }}, "{[The server has reached its limit",
		},
	} {
		w := &c.world
		w.t = t
		w.workload("shop", "web", "")
		for i := range 50 {
			w.ingress("shop", fmt.Sprint("site", i), "shop.example=web")
		}

		w.find()
		if got := fmt.Sprint(w.finder.CoverageOf(core.Namespace{Cluster: core.LocalCluster, Name: "shop"})); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
