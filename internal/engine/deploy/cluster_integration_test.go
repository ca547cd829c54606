//go:build integration

package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension/kubernetes"
	"github.com/radial-project/radial/internal/engine/scope"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func connectTo(c *clustertest.Cluster, name string) scope.Connect {
	return func(context.Context) (*kubernetes.Cluster, error) {
		return kubernetes.New(name, c.Config, kubernetes.Options{})
	}
}

func newClusterFixture(t *testing.T) *clusterFixture {
	t.Helper()
	c := clustertest.Start(t)
	t.Parallel()
	client, err := clientset.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	return &clusterFixture{T: t, client: client, namespace: c.Namespace(t, "engine"), j: &journal{w: newFakeBackend()},
		e: New(execution.Local, EngineOptions{Resolver: scope.NewResolver(map[string]scope.Connect{"local": connectTo(c, "local")})})}
}

func (r *clusterFixture) configMap(name string) *corev1.ConfigMap {
	m, err := r.client.CoreV1().ConfigMaps(r.namespace).Get(r.Context(), name, metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return m
}

func TestValidateAndDeployReportSameTranslatableIDs(t *testing.T) {
	r := newClusterFixture(t)
	role := "role-" + r.namespace
	inner := templateJSON(`"parameters":{"n":{"type":"string"}},
		"resources":{"in":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[parameters('n')]"}}}}`)
	text := templateJSON(`"resources":{
	 "loop":{"copy":{"name":"l","count":3},"import":"k","type":"core/ConfigMap@v1",
	 "properties":{"metadata":{"name":"[format('m.{0}', copyIndex())]"},"data":{"n":"[string(copyIndex())]"}}},
	 "off":{"condition":false,"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"off"}}},
	 "lower":{"import":"k","type":"core/service@v1","properties":{"metadata":{"name":"svc"},
	 "spec":{"ports":[{"name":"web","port":80}],"selector":{"a":"b"}}}},
	 "role":{"import":"k","type":"rbac.authorization.k8s.io/ClusterRole@v1","properties":{"metadata":{"name":"` + role +
		`"},"rules":[{"apiGroups":[""],"resources":["pods"],"verbs":["get"]}]}},` +
		module("m", `{"n":{"value":"nested"}}`, inner, "") + `}`)
	v, err := r.e.Validate(t.Context(), r.request(text))
	if err != nil || len(v.Unknown) > 0 {
		t.Fatalf("got error %v and unknown IDs %v, want neither", err, v.Unknown)
	}
	got, _ := r.client.CoreV1().ConfigMaps(r.namespace).List(t.Context(), metav1.ListOptions{LabelSelector: "!kubernetes.io/x"})
	if slices.ContainsFunc(got.Items, func(m corev1.ConfigMap) bool { return strings.HasPrefix(m.Name, "m.") }) {
		t.Error("Validate created a ConfigMap")
	}
	res := r.mustDeploy(r.request(text))
	t.Cleanup(func() {
		if _, err := r.e.Remove(context.Background(), applier.RemoveRequest{Cause: deletion.OwnerDeleted, Outputs: r.j.previous()}); err != nil {
			t.Error(err)
		}
	})
	names := func(list []Affected) (out []string) {
		for _, a := range list {
			out = append(out, a.ID+" "+string(mustJSON(a.Scope)))
		}
		return out
	}
	if diff := cmp.Diff(names(v.Resources), names(res.Resources)); diff != "" || len(res.Resources) != 6 {
		t.Errorf("got %d resources, want the 6 that Validate listed (-validate +deploy):\n%s", len(res.Resources), diff)
	}
	for _, a := range res.Resources {
		out, err := applier.TranslateID(a.ID, core.LocalCluster)
		if err != nil || !strings.EqualFold(out, a.Output) {
			t.Errorf("translating %s: want %s, got %s, %v", a.ID, a.Output, out, err)
		}
		back, err := applier.TranslateID(a.Output, "")
		if err != nil || !strings.EqualFold(back, a.ID) {
			t.Errorf("translating %s: got %s, %v; want the original ID", a.Output, back, err)
		}
		if a.Identity == nil || a.Identity.UID == "" || a.Identity.ConfigID == "" {
			t.Errorf("%s: got identity %+v, want a UID and a config ID", a.ID, a.Identity)
		}
	}
	if got := string(mustJSON(res.Resources[0].Scope)); got != `{"type":"Cluster","id":"local"}` {
		t.Errorf("got scope %s, want the local cluster", got)
	}
	for _, id := range []string{"/planes/radius/local/resourceGroups/g/providers/A.B/c/d", "x", "/planes/File/type/File"} {
		if out, err := applier.TranslateID(id, "local"); err == nil {
			t.Errorf("translating %s: got %s, want an error", id, out)
		}
	}
}

func TestPropertiesReachAPIServerUnchanged(t *testing.T) {
	r := newClusterFixture(t)
	r.mustDeploy(r.request(templateJSON(`"resources":{"m":{"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"m","labels":{"a":"b"},"annotations":{"x/y":"z"}},"data":{"text":"[format('{0}', 'ü')]",
		"json":"[[not an expression]"},"binaryData":{"b":"AAEC"},"immutable":true}}}`)))
	m := r.configMap("m")
	if m == nil {
		t.Fatal("the ConfigMap was not created")
	}
	want := map[string]string{"text": "ü", "json": "[not an expression]"}
	if cmp.Diff(want, m.Data) != "" || cmp.Diff(map[string]string{"a": "b"}, m.Labels) != "" ||
		cmp.Diff(map[string]string{"x/y": "z"}, m.Annotations) != "" ||
		string(m.BinaryData["b"]) != "\x00\x01\x02" || m.Immutable == nil || !*m.Immutable {
		t.Errorf("got %+v, want the properties from the template", m)
	}
}

func TestDeployResolvesNamesAndCRDsAtRuntime(t *testing.T) {
	r := newClusterFixture(t)
	group := r.namespace + ".example.com"
	res := r.mustDeploy(r.request(templateJSON(`"resources":{
	 "made":{"import":"k","type":"` + group +
		`/Thing@v1","dependsOn":["def"],"properties":{"metadata":{"name":"[format('t-{0}', reference('src').data.n)]"},"spec":{"size":3}}},
	 "src":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"src"},"data":{"n":"7"}}},
	 "def":{"import":"k","type":"apiextensions.k8s.io/CustomResourceDefinition@v1","properties":{"metadata":{"name":"things.` + group +
		`"},"spec":{"group":"` + group + `","scope":"Namespaced",
	  "names":{"plural":"things","singular":"thing","kind":"Thing","listKind":"ThingList"},"versions":[{"name":"v1","served":true,
	  "storage":true,"schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}}},
	 "outputs":{"size":{"type":"int","value":"[reference('made').spec.size]"}}`)))
	if res.Outputs[0].Value != int64(3) {
		t.Errorf("got outputs %v, want size 3", res.Outputs)
	}
	i := slices.IndexFunc(res.Resources, func(a Affected) bool { return a.Symbol == "made" })
	if i < 0 || !strings.HasSuffix(res.Resources[i].ID, "/properties.metadata.name/t-7") {
		t.Errorf("got resources %+v, want one named t-7", res.Resources)
	}
}

func TestDeletedResourcesAreRemovedFromCluster(t *testing.T) {
	r := newClusterFixture(t)
	maps := func(names ...string) string {
		var parts []string
		for _, n := range names {
			parts = append(parts, cm(n, `{"v":"1"}`, ""))
		}
		return strings.Join(parts, ",")
	}
	entry := func(a Affected) string {
		return fmt.Sprintf(`{"import":"k","id":%q,"identity":%s}`, a.ID, mustJSON(a.Identity))
	}
	res := r.mustDeploy(r.request(templateJSON(`"resources":{` + maps("a", "b") + `}`)))
	b := r.configMap("b").UID
	a := res.Resources[0]
	res = r.mustDeploy(r.request(templateJSON(`"resources":{` + maps("b", "c") + `},"deletedResources":[` + entry(a) + `]`)))
	if r.configMap("a") != nil || r.configMap("c") == nil || r.configMap("b").UID != b {
		t.Error("want a deleted, b unchanged and c created")
	}
	if len(res.Deleted) != 1 || res.Deleted[0].ID != a.ID || res.Deleted[0].Unverified {
		t.Errorf("got deletions %+v, want a verified deletion of a", res.Deleted)
	}
	// Deleting it again succeeds.
	if res = r.mustDeploy(r.request(templateJSON(`"resources":{},"deletedResources":[` + entry(a) + `]`))); res.Deleted[0].Error != nil {
		t.Errorf("got deletions %+v, want no error for a missing object", res.Deleted)
	}
	// An entry without an identity is deleted by name.
	bare := fmt.Sprintf(`{"import":"k","id":"/planes/Kubernetes/import.namespace/%s/type/core%%2Fconfigmap/properties.metadata.name/c"}`,
		r.namespace)
	res = r.mustDeploy(r.request(templateJSON(`"resources":{},"deletedResources":[` + bare + `]`)))
	if r.configMap("c") != nil || !res.Deleted[0].Unverified {
		t.Errorf("got deletions %+v, want an unverified deletion of c", res.Deleted)
	}
	if r.configMap("b") == nil {
		t.Error("b was deleted although it was not listed")
	}
}

func TestObjectSurvivesModuleAndAliasRename(t *testing.T) {
	r := newClusterFixture(t)
	r.deployAsStack(templateJSON(`"resources":{` + module("one", `{}`, templateJSON(`"resources":{`+cm("x", `{"v":"1"}`, "")+`}`), "") + `}`))
	uid := r.configMap("x").UID
	inner := strings.NewReplacer(`"k":{`, `"kube":{`, `"import":"k"`, `"import":"kube"`).
		Replace(templateJSON(`"resources":{` + cm("x", `{"v":"2"}`, "") + `}`))
	res := r.deployAsStack(templateJSON(`"resources":{` + module("two", `{}`, inner, "") + `}`))
	if m := r.configMap("x"); m == nil || m.UID != uid || m.Data["v"] != "2" {
		t.Errorf("got %+v, want the same object with v=2", m)
	}
	if len(res.Journal) != 1 || len(r.j.previous()) != 1 || r.j.previous()[0].LocalID != "two/x" {
		t.Errorf("got journal %+v, want only two/x", r.j.previous())
	}
}

func (r *clusterFixture) deployAsStack(text string) *Result {
	r.Helper()
	q := r.request(text)
	q.Owner = core.GroupID("g").Resource("Microsoft.Resources/deploymentStacks", "s"+r.namespace)
	return r.mustDeploy(q)
}

func TestValidateReportsNestedDryRunErrors(t *testing.T) {
	r := newClusterFixture(t)
	bad := `"svc":{"import":"k","type":"core/Service@v1","properties":{"metadata":{"name":"svc"},"spec":{"ports":[{"port":0}]}}}`
	text := templateJSON(`"resources":{` + cm("fine", `{"v":"1"}`, "") + `,` + module("m", `{}`, templateJSON(`"resources":{`+bad+`}`), "") +
		`,
		"later":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[reference('fine').metadata.uid]"}}}}`)
	v, err := r.e.Validate(t.Context(), r.request(text))
	if !core.IsCode(err, applier.CodeFailed) || !strings.HasPrefix(err.Error(), "resource m/svc (core/Service): ") ||
		!strings.Contains(err.Error(), "spec.ports[0].port") {
		t.Errorf("got %v, want an invalid port in m/svc", err)
	}
	if symbols(v.Resources) != "fine m/svc" && symbols(v.Resources) != "fine" || !slices.Equal(v.Unknown, []string{"later"}) {
		t.Errorf("got resources %q and unknown %v, want fine listed and later unknown", symbols(v.Resources), v.Unknown)
	}
	if r.configMap("fine") != nil {
		t.Error("Validate created a ConfigMap")
	}
	// Deploy fails for the same resource and creates the others.
	_, err = r.e.Deploy(t.Context(), r.request(text))
	if err == nil || !strings.Contains(err.Error(), "resource m/svc (core/Service): ") || r.configMap("fine") == nil {
		t.Errorf("got %v, want m/svc to fail and fine to be created", err)
	}
}

func TestRedeploymentStoresOnlyWhatItChanges(t *testing.T) {
	r := newClusterFixture(t)
	// deploy returns the symbols of the entries that a deployment of twelve ConfigMaps stores.
	deploy := func(q Request) (symbols []string, err error) {
		q.Record = func(ctx context.Context, put []core.Output, drop []core.ID) error {
			for _, o := range put {
				symbols = append(symbols, o.LocalID)
			}
			return r.j.record(ctx, put, drop)
		}
		res, err := r.e.Deploy(t.Context(), q)
		byID := cmpopts.SortSlices(func(a, b core.Output) bool { return a.ID.Key() < b.ID.Key() })
		if diff := cmp.Diff(r.j.previous(), res.Journal, byID); diff != "" {
			t.Errorf("the result differs from the journal (-stored +result):\n%s", diff)
		}
		slices.Sort(symbols)
		return slices.Compact(symbols), err
	}
	resources := make([]string, 12)
	for i := range resources {
		resources[i] = cm(fmt.Sprint("c", i), `{"v":"1"}`, "")
	}
	request := func() Request { return r.request(templateJSON(`"resources":{` + strings.Join(resources, ",") + `}`)) }
	r.mustDeploy(request())
	if got, err := deploy(request()); err != nil || !slices.Equal(got, []string{"c0"}) {
		t.Errorf("an unchanged deployment stored %v and returned %v, want only the first entry", got, err)
	}

	resources[1], resources[2] = cm("c1", `{"v":"2"}`, ""), cm("c2", `{"v":"1"}`, `"dependsOn":["c3"]`)
	if err := r.client.CoreV1().ConfigMaps(r.namespace).Delete(t.Context(), "c4", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if got, err := deploy(request()); err != nil || !slices.Equal(got, []string{"c0", "c1", "c2", "c4"}) {
		t.Errorf("stored %v and returned %v, want the first entry and those with a new value, dependency or UID", got, err)
	}

	resources[3] = cm("c3", `{"invalid key":"1"}`, "")
	q := request()
	if got, err := deploy(q); err == nil || len(got) != len(resources) {
		t.Errorf("a failing deployment stored %v and returned %v, want all entries and an error", got, err)
	}
	for _, o := range r.j.previous() {
		if h, _ := applier.ReadHandle(o); h.Run != q.Run || h.Done == (o.LocalID == "c2" || o.LocalID == "c3") {
			t.Errorf("%s has the handle %s, want run %s, done unless it failed or was skipped", o.LocalID, o.Handle, q.Run)
		}
	}
}
