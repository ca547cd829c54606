//go:build integration

package deployment_test

import (
	"fmt"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

func TestCanceledStackStillManagesCreatedResources(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	release, began := make(chan struct{}), make(chan struct{}, 1)
	p.recipes.mu.Lock()
	p.recipes.execute = blockingRecipe(began, release)
	p.recipes.mu.Unlock()
	template := `{` + head + `,` + p.k8s() + `,"resources":{
	 "m":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"before"}}},
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"cut","dependsOn":["m"],
	 	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}}}`
	a := p.must(201, "PUT", stacks+"/cut"+version, stackBody(template, ""))
	<-began
	link := a.header.Get("Azure-AsyncOperation")
	wait.Until(p, "the operation is parked", func() bool { return at(p.must(200, "GET", link, "").body, "parked") == true })
	base, query, _ := strings.Cut(link, "?")
	p.must(202, "POST", base+"/cancel?"+query, "")
	if end := p.await(link); end.body["status"] != "Canceled" {
		t.Fatalf("operation = %s, want Canceled", end.raw)
	}
	got := p.must(200, "GET", stacks+"/cut"+version, "")
	if state := at(got.body, "properties", "provisioningState"); state != "canceled" {
		t.Errorf("stack = %s, want state canceled", got.raw)
	}
	close(release)
	wait.Until(p, "the resource's operation finishes", func() bool {
		a := p.send("GET", group+"/providers/Applications.Datastores/redisCaches/cut"+ucp, "")
		return a.status == 404 || core.State(asString(at(a.body, "properties", "provisioningState"))).Terminal()
	})
	if got := p.apply("cut", stackBody(p.configMapTemplate("", "after"), ""), "succeeded"); p.configMaps() != "after" ||
		resourceNames(got, "resources") != "after" {
		t.Errorf("ConfigMaps = %q, want only after to exist and be managed: %s", p.configMaps(), got.raw)
	}
	p.must(404, "GET", group+"/providers/Applications.Datastores/redisCaches/cut"+ucp, "")
	if end := p.remove("cut", "", ""); end.body["status"] != "Succeeded" || p.configMaps() != "" {
		t.Errorf("ConfigMaps = %q, want none after a successful deletion: %s", p.configMaps(), end.raw)
	}
}

// A stack must not adopt an object that a deployment only modified, because it would later delete another
// user's object.
func TestStackAdoptsOnlyObjectsCreatedByRadial(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	foreign := configMapOf(p.namespace, "foreign", map[string]string{"a": "foreign"})
	_, err := p.client.CoreV1().ConfigMaps(p.namespace).Create(t.Context(), foreign, metav1.CreateOptions{FieldManager: "other-user"})
	if err != nil {
		t.Fatal(err)
	}
	touch := `{` + head + `,` + p.k8s() +
		`,"resources":{"t":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"foreign","labels":{"seen":"yes"}}}},
	 "m":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"own"},"data":{"a":"b"}}}}}`
	p.deploy("touch", body(touch), core.StateSucceeded)
	// An object that Radial created can be adopted even if others have modified it.
	patch := []byte(`{"metadata":{"labels":{"later":"foreign"}}}`)
	if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Patch(t.Context(), "own", types.MergePatchType, patch,
		metav1.PatchOptions{FieldManager: "other-user"}); err != nil {
		t.Fatal(err)
	}
	got := p.apply("taker", stackBody(touch, ""), "failed")
	if msg := asString(at(got.body, "properties", "error", "message")); !strings.Contains(msg, "foreign") ||
		!strings.Contains(msg, "not created by Radial") {
		t.Errorf("stack = %s, want an error about the foreign ConfigMap", got.raw)
	}
	if resourceNames(got, "resources") != "own" {
		t.Errorf("managed resources = %q, want own", resourceNames(got, "resources"))
	}
	if end := p.remove("taker", "", ""); end.body["status"] != "Succeeded" || p.configMaps() != "foreign" {
		t.Errorf("ConfigMaps = %q, want foreign after a successful deletion: %s", p.configMaps(), end.raw)
	}
}

func TestStackCannotManageAnotherStacksResource(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	env := group + "/providers/Applications.Core/environments/default"
	p.must(200, "PUT", group+"/providers/Applications.Core/applications/old"+ucp, `{"properties":{"environment":"`+env+`"}}`)
	named := func(name string) string {
		return templateWith(strings.Replace(app, `"name":"a"`, `"name":"`+name+`"`, 1))
	}
	p.apply("first", stackBody(named("a"), ""), "succeeded")
	got := p.apply("second", stackBody(named("a"), ""), "failed")
	if msg := asString(at(got.body, "properties", "error", "message")); !strings.Contains(msg, "deploymentStacks/first") {
		t.Errorf("second stack = %s, want an error that names the first", got.raw)
	}
	p.remove("second", "", "")
	p.must(200, "GET", group+"/providers/Applications.Core/applications/a"+ucp, "")
	p.apply("first", stackBody(named("a"), ""), "succeeded")
	p.remove("first", "", "")
	p.must(404, "GET", group+"/providers/Applications.Core/applications/a"+ucp, "")
}

// Role names are case-sensitive, but resource ids are not. A stack must not lose track of objects whose names
// differ only in case.
func TestStackTracksCaseSensitiveNames(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	role := func(symbol, name string) string {
		return fmt.Sprintf(`%q:{"import":"k8s","type":"rbac.authorization.k8s.io/Role@v1","properties":{"metadata":{"name":%q},"rules":[]}}`,
			symbol, name)
	}
	with := func(roles ...string) string {
		return `{` + head + `,` + p.k8s() + `,"resources":{` + strings.Join(roles, ",") + `}}`
	}
	roles := func() (names []string) {
		var list *rbacv1.RoleList
		list, err := p.client.RbacV1().Roles(p.namespace).List(t.Context(), metav1.ListOptions{})
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range list.Items {
			names = append(names, r.Name)
		}
		return names
	}
	got := p.apply("case", stackBody(with(role("a", "Viewer")), ""), "succeeded")
	if resourceNames(got, "resources") != "Viewer" {
		t.Errorf("stack = %s, want it to manage Viewer", got.raw)
	}
	p.apply("case", stackBody(with(role("a", "viewer")), ""), "succeeded")
	if names := roles(); len(names) != 1 || names[0] != "viewer" {
		t.Errorf("roles after the rename = %q, want viewer", names)
	}
	a := p.send("PUT", stacks+"/case"+version, stackBody(with(role("a", "viewer"), role("b", "Viewer")), ""))
	if a.status == 200 {
		p.await(a.header.Get("Azure-AsyncOperation"))
	}
	p.remove("case", "", "")
	if names := roles(); len(names) != 0 {
		t.Errorf("roles after the deletion = %q, want none", names)
	}
}
