//go:build integration

package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

// visibleObjects is an Inventory that hides every object that it has not recorded.
type visibleObjects map[string]extension.Ref

func (v visibleObjects) Add(_ context.Context, ref extension.Ref) error {
	v[ref.ID.Name()] = ref
	return nil
}
func (visibleObjects) Found(extension.Ref, []string) {}
func (visibleObjects) Update(extension.Ref, string)  {}

func (v visibleObjects) Remove(id core.ID)      { delete(v, id.Name()) }
func (v visibleObjects) Hidden(id core.ID) bool { return v[id.Name()].ID.IsZero() }

func (v visibleObjects) Objects() []extension.Ref { return slices.Collect(maps.Values(v)) }

func (v visibleObjects) Retain(context.Context, core.ID, deletion.Keep) (bool, error) {
	return false, nil
}

// contentGuard refuses other namespaces, and objects whose data contains "refused".
type contentGuard struct{ namespace string }

func (g *contentGuard) Check(_ context.Context, a extension.Access) error {
	if a.Namespace != g.namespace || strings.Contains(fmt.Sprint(a.Object["data"]), "refused") {
		return core.Errorf(core.CodeForbidden, "the guard objects")
	}
	return nil
}

func TestProxyConfinesAProgramToItsOwnersObjects(t *testing.T) {
	c := clustertest.Start(t)
	t.Parallel()
	namespace := c.Namespace(t, "proxy")
	cluster, err := New(core.LocalCluster, c.Config, Options{})
	if err != nil {
		t.Fatal(err)
	}
	proxy := func(owner string, g extension.Guard) *Proxy {
		return &Proxy{
			Target: func(context.Context) (*Target, error) { return cluster.Target(namespace).ForRun(nil, g), nil },
			Owner:  core.GroupID("team").Resource("Test.Resources/things", owner), Inventory: visibleObjects{},
		}
	}
	root := extension.Unrestricted
	guarded, other, resumed, plan := proxy("a", &contentGuard{namespace}), proxy("b", root), proxy("a", root), proxy("a", root)
	plan.ReadOnly = true
	for _, step := range []struct {
		proxy         *Proxy
		request, body string
		want, not     string
	}{
		{guarded, "POST configmaps", `{"metadata":{"name":"a"},"data":{"k":"1"}}`, `"uid"`, "things/a"},
		{guarded, "POST configmaps", `{"metadata":{"name":"a"}}`, "already exists", ""},
		{guarded, "POST configmaps", `{"metadata":{"generateName":"g-"}}`, `"name":"g-`, ""},
		{guarded, "POST configmaps", `{"metadata":{"name":"../x"}}`, "valid name", ""},
		{guarded, "POST configmaps", `[`, "valid object", ""},
		{guarded, "POST configmaps", `{"metadata":{"name":"b"},"data":{"k":"refused"}}`, "the guard objects", ""},
		{guarded, "PATCH configmaps/a", `[{"op":"replace","path":"/data/k","value":"refused"}]`, "the guard objects", ""},
		{guarded, "PATCH configmaps/a", `[{"op":"replace","path":"/data/new","value":"2"}]`, `{"k":"1","new":"2"}`, ""},
		{guarded, "PUT configmaps/a", `{"metadata":{"name":"a"},"data":{"k":"3"}}`, `{"k":"3"}`, ""},
		{guarded, "GET ../default/configmaps", "", "the guard objects", ""},
		{guarded, "DELETE configmaps", "", "one object at a time", ""},
		{other, "DELETE configmaps/a", "", "belongs to", ""},
		{other, "POST serviceaccounts/default/token", "{}", "subresources", ""},
		{other, "POST secrets", `{"metadata":{"name":"t"},"type":"kubernetes.io/service-account-token"}`, "token Secrets", ""},
		{other, "POST configmaps", `{"metadata":{"name":"b"},"data":{"k":"refused"}}`, `"uid"`, ""},
		{guarded, "GET configmaps/b", "", "the guard objects", "refused"},
		{guarded, "GET configmaps", "", `{"k":"3"}`, "refused"},
		{guarded, "GET configmaps?watch=true&timeoutSeconds=1", "", `{"k":"3"}`, "refused"},
		{plan, "DELETE configmaps/a?dryRun=All", "{}", "a plan cannot", ""},
		{resumed, "GET configmaps/a", "", "not found", ""},
		{resumed, "POST configmaps", `{"metadata":{"name":"a"},"data":{"k":"4"}}`, `{"k":"4"}`, ""},
		{resumed, "DELETE configmaps/a", "", "Success", ""},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		r := httptest.NewRequestWithContext(t.Context(), method, "/api/v1/namespaces/"+namespace+"/"+path, strings.NewReader(step.body))
		r.Header.Set("Impersonate-User", "stranger")
		if r.Header.Set("Content-Type", "application/json"); method == "PATCH" {
			r.Header.Set("Content-Type", "application/json-patch+json")
		}
		w := httptest.NewRecorder()
		step.proxy.ServeHTTP(w, r)
		if got := w.Body.String(); !strings.Contains(got, step.want) || step.not != "" && strings.Contains(got, step.not) {
			t.Errorf("%s %s: want %q and not %q in %s", step.request, step.body, step.want, step.not, got)
		}
	}
}

// hidingOne is an Inventory that hides the object named "hidden", although it has recorded it.
type hidingOne struct{ visibleObjects }

func (hidingOne) Hidden(id core.ID) bool { return id.Name() == "hidden" }

func TestProxyListsOnlyOwnSecretsIfTheClusterRefusesTheList(t *testing.T) {
	c := clustertest.Start(t)
	t.Parallel()
	namespace := c.Namespace(t, "proxy")
	rule := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"secrets"}, Verbs: []string{"get", "create", "delete"}}
	cluster, err := New(core.LocalCluster, c.WithRules(t, rule), Options{})
	if err != nil {
		t.Fatal(err)
	}
	root := extension.Unrestricted
	inventory, secrets := hidingOne{visibleObjects{}}, "namespaces/"+namespace+"/secrets"
	send := func(owner string, i Inventory, g extension.Guard, method, path, body string) *httptest.ResponseRecorder {
		r, w := httptest.NewRequestWithContext(t.Context(), method, "/api/v1/"+path, strings.NewReader(body)), httptest.NewRecorder()
		r.Header.Set("Content-Type", "application/json")
		(&Proxy{
			Target: func(context.Context) (*Target, error) { return cluster.Target(namespace).ForRun(nil, g), nil },
			Owner:  core.GroupID("team").Resource("Test.Resources/things", owner), Inventory: i,
		}).ServeHTTP(w, r)
		return w
	}
	// The inventory also has a Secret that was deleted, and one that now belongs to another resource.
	for name, owner := range map[string]string{"one": "a", "two": "a", "refused": "a", "hidden": "a", "gone": "a", "taken": "b"} {
		body := fmt.Sprintf(`{"metadata":{"name":%[1]q,"labels":{"name":%[1]q}},"stringData":{%[1]q:"x"}}`, name)
		if w := send(owner, inventory, root, "POST", secrets, body); w.Code != 200 {
			t.Fatal(w.Body)
		}
	}
	send("a", maps.Clone(inventory.visibleObjects), root, "DELETE", secrets+"/gone", "")
	guard := &contentGuard{namespace}
	for _, step := range []struct {
		guard      extension.Guard
		path, want string
	}{
		{root, secrets, "200 one refused two"},
		{nil, secrets, "403"},
		{guard, secrets, "200 one two"},
		{guard, secrets + "?labelSelector=name+in+(two,taken)", "200 two"},
		{guard, secrets + "?fieldSelector=type%3DOpaque,metadata.name!%3Dtwo", "200 one"},
		{guard, secrets + "?fieldSelector=data.one%3Dx", "400"},
		{guard, secrets + "?labelSelector=(", "400"},
		{guard, secrets + "?watch=true", "403"},
		{guard, "namespaces/default/secrets", "403"},
		{root, "namespaces/default/secrets", "200"},
		{root, "secrets", "403"},
		{root, "namespaces/" + namespace + "/configmaps", "403"},
	} {
		w := send("a", inventory, step.guard, "GET", step.path, "")
		var list corev1.SecretList
		if err := json.Unmarshal(w.Body.Bytes(), &list); err != nil {
			t.Fatal(err)
		}
		got := fmt.Sprint(w.Code)
		for _, item := range list.Items {
			got += " " + item.Name + item.Annotations[OwnerKey]
		}
		if got != step.want {
			t.Errorf("%s: got %q, want %q", step.path, got, step.want)
		}
	}
}
