//go:build integration

package deployment_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const stacks = group + "/providers/Microsoft.Resources/deploymentStacks"

// configMapTemplate returns a template of ConfigMaps with the additional properties in more. The name "b:a"
// declares b with a dependency on a.
func (p *plane) configMapTemplate(more string, names ...string) string {
	var resources []string
	for _, n := range names {
		name, on, ok := strings.Cut(n, ":")
		depends := ""
		if ok {
			depends = `"dependsOn":["` + on + `"],`
		}
		resources = append(resources,
			fmt.Sprintf(`%q:{"import":"k8s",%s"type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q},"data":{"a":"b"}}}`,
				name, depends, name))
	}
	return `{` + head + `,` + p.k8s() + `,"resources":{` + strings.Join(resources, ",") + `}` + more + `}`
}

// stackBody returns a stack request with the additional properties in more.
func stackBody(template, more string) string {
	if more != "" {
		more = "," + more
	}
	return `{"properties":{"template":` + template + more + `}}`
}

// apply updates a stack, checks its final state and returns its GET response.
func (p *plane) apply(name, body string, want string) response {
	p.Helper()
	a := p.send("PUT", stacks+"/"+name+version, body)
	if a.status != 201 && a.status != 200 {
		p.Fatalf("PUT %s: status %d: %s", name, a.status, a.raw)
	}
	end := p.await(a.header.Get("Azure-AsyncOperation"))
	got := p.must(200, "GET", stacks+"/"+name+version, "")
	if state := at(got.body, "properties", "provisioningState"); state != want {
		p.Fatalf("stack %s is %v, want %s: %s\noperation: %s", name, state, want, got.raw, end.raw)
	}
	return got
}

// remove deletes a stack and returns the final status of the operation.
func (p *plane) remove(name, query, body string) response {
	p.Helper()
	a := p.must(202, "DELETE", stacks+"/"+name+version+query, body)
	return p.await(a.header.Get("Azure-AsyncOperation"))
}

// resourceNames returns the space-separated names in one of a stack's resource lists.
func resourceNames(a response, list string) string {
	var names []string
	entries, _ := at(a.body, "properties", list).([]any)
	for _, e := range entries {
		id := asString(at(e, "id"))
		names = append(names, id[strings.LastIndexByte(id, '/')+1:])
	}
	return strings.Join(names, " ")
}

// configMaps returns the space-separated names of the ConfigMaps in the plane's namespace.
func (p *plane) configMaps() string {
	p.Helper()
	list, err := p.client.CoreV1().ConfigMaps(p.namespace).List(p.Context(), metav1.ListOptions{})
	if err != nil {
		p.Fatal(err)
	}
	var names []string
	for _, m := range list.Items {
		if m.Name != "kube-root-ca.crt" {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestStackTracksResourcesAcrossUpdates(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.must(404, "GET", stacks+"/shop"+version, "")
	first := p.must(201, "PUT", stacks+"/shop"+version,
		stackBody(p.configMapTemplate(`,"outputs":{"n":{"type":"int","value":2},"s":{"type":"securestring","value":"x"}}`, "a", "b:a"),
			`"description":"the shop"`))
	if state := at(first.body, "properties", "provisioningState"); state != "creating" {
		t.Errorf("initial state = %v, want creating", state)
	}
	p.await(first.header.Get("Azure-AsyncOperation"))
	got := p.must(200, "GET", stacks+"/shop"+version, "")
	props := got.body["properties"]
	t.Run("GET", func(t *testing.T) {
		for name, want := range map[string]any{"provisioningState": "succeeded", "description": "the shop", "deploymentScope": group} {
			if at(props, name) != want {
				t.Errorf("%s is %v, want %v", name, at(props, name), want)
			}
		}
		if at(props, "actionOnUnmanage", "resources") != "delete" || at(props, "denySettings", "mode") != "none" ||
			at(props, "outputs", "n", "value") != 2.0 || at(props, "outputs", "s", "value") != nil {
			t.Errorf("stack = %s, want default settings, output n and no value for output s", got.raw)
		}
		for _, name := range []string{"correlationId", "deploymentId", "duration", "deploymentExtensions"} {
			if at(props, name) == nil {
				t.Errorf("the response lacks %s: %s", name, got.raw)
			}
		}
		one := at(props, "resources", 0)
		if resourceNames(got, "resources") != "a b" || at(one, "status") != "managed" || at(one, "denyStatus") != "none" ||
			at(one, "extension", "name") != "Kubernetes" ||
			asString(at(one, "extension", "configId")) == "" || at(one, "identifiers", "metadata", "name") != "a" ||
			at(one, "type") != "core/ConfigMap" || at(one, "scope", "type") == nil {
			t.Errorf("resources = %v, want managed ConfigMaps a and b with extension, scope and identifiers", at(props, "resources"))
		}
		for _, list := range []string{"detachedResources", "deletedResources", "failedResources"} {
			if entries, ok := at(props, list).([]any); !ok || len(entries) != 0 {
				t.Errorf("%s = %v, want an empty list", list, at(props, list))
			}
		}
		deployment := p.must(200, "GET", asString(at(props, "deploymentId"))+version, "")
		if at(deployment.body, "properties", "provisioningState") != "Succeeded" ||
			len(at(deployment.body, "properties", "outputResources").([]any)) != 2 {
			t.Errorf("the stack's deployment = %s, want Succeeded with two resources", deployment.raw)
		}
	})
	b, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "b", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Run("preview", func(t *testing.T) {
		for action, kind := range map[string]string{"delete": "delete", "detach": "detach"} {
			a := p.must(200, "POST", stacks+"/shop/whatIf"+version,
				stackBody(p.configMapTemplate("", "b", "c"), `"actionOnUnmanage":{"resources":"`+action+`"}`))
			kinds := map[string]string{}
			changes, _ := at(a.body, "properties", "changes", "resourceChanges").([]any)
			for _, c := range changes {
				id := asString(at(c, "id"))
				kinds[id[strings.LastIndexByte(id, '/')+1:]] = asString(at(c, "changeType")) + " " + asString(at(c, "changeCertainty"))
			}
			if kinds["a"] != kind+" definite" || kinds["c"] != "create definite" || kinds["b"] != "noChange definite" {
				t.Errorf("changes = %v, want a removed, b unchanged and c created: %s", kinds, a.raw)
			}
		}
		if p.configMaps() != "a b" {
			t.Errorf("ConfigMaps after preview = %q, want a b", p.configMaps())
		}
	})
	got = p.apply("shop", stackBody(p.configMapTemplate("", "b", "c"), ""), "succeeded")
	now, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "b", metav1.GetOptions{})
	if err != nil || now.UID != b.UID {
		t.Errorf("b was deleted or recreated (error: %v)", err)
	}
	if p.configMaps() != "b c" || resourceNames(got, "resources") != "b c" || resourceNames(got, "deletedResources") != "a" {
		t.Errorf("ConfigMaps = %q, want b and c managed and a deleted: %s", p.configMaps(), got.raw)
	}
	got = p.apply("shop", stackBody(p.configMapTemplate("", "b"), `"actionOnUnmanage":{"resources":"detach"}`), "succeeded")
	if p.configMaps() != "b c" || resourceNames(got, "detachedResources") != "c" || resourceNames(got, "deletedResources") != "" {
		t.Errorf("ConfigMaps = %q, want b c with c detached: %s", p.configMaps(), got.raw)
	}
	c, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "c", metav1.GetOptions{})
	if err != nil || len(c.Labels) != 0 || len(c.Annotations) != 0 {
		t.Errorf("the detached object has labels %v and annotations %v, want none (error: %v)", c.Labels, c.Annotations, err)
	}
	exported := p.must(200, "POST", stacks+"/shop/exportTemplate"+version, `{}`)
	if at(exported.body, "template", "resources", "b") == nil {
		t.Errorf("exported template = %s, want resource b", exported.raw)
	}
	if n := len(p.must(200, "GET", stacks+version, "").body["value"].([]any)); n != 1 {
		t.Errorf("listed %d stacks, want 1", n)
	}
	valid := p.must(200, "POST", stacks+"/shop/validate"+version, stackBody(p.configMapTemplate("", "x"), ""))
	entries, _ := at(valid.body, "properties", "validatedResources").([]any)
	if len(entries) != 1 || !strings.HasSuffix(asString(at(entries[0], "id")), "/x") {
		t.Errorf("validate = %s, want only resource x", valid.raw)
	}
	// By default, deleting the stack deletes its resources.
	p.apply("shop", stackBody(p.configMapTemplate("", "b", "d:b"), ""), "succeeded")
	if end := p.remove("shop", "", ""); end.body["status"] != "Succeeded" {
		t.Fatalf("deletion = %s, want Succeeded", end.raw)
	}
	p.must(404, "GET", stacks+"/shop"+version, "")
	p.must(204, "DELETE", stacks+"/shop"+version, "")
	if p.configMaps() != "c" {
		t.Errorf("ConfigMaps after the deletion = %q, want c", p.configMaps())
	}
	// With detach, its resources remain.
	p.apply("shop", stackBody(p.configMapTemplate("", "e"), ""), "succeeded")
	if end := p.remove("shop", "&unmanageAction.Resources=detach", ""); end.body["status"] != "Succeeded" || p.configMaps() != "c e" {
		t.Errorf("deletion = %s with ConfigMaps %q, want Succeeded and c e", end.raw, p.configMaps())
	}
}

func TestStackManagesControlPlaneResources(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const cache = group + "/providers/Applications.Datastores/redisCaches/"
	of := func(names ...string) string {
		var resources []string
		for _, n := range names {
			resources = append(resources, `"`+n+`":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"`+n+
				`","properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}`)
		}
		resources = append(resources, `"m":{"import":"k8s","dependsOn":["`+names[0]+
			`"],"type":"core/ConfigMap@v1","properties":{"metadata":{"name":"m"},"data":{"host":"[reference('`+names[0]+`').host]"}}}`)
		return `{` + head + `,` + p.k8s() + `,"resources":{` + strings.Join(resources, ",") + `}}`
	}
	got := p.apply("shop", stackBody(of("one", "two"), `"denySettings":{"mode":"denyDelete"}`), "succeeded")
	if resourceNames(got, "resources") != "m one two" || at(got.body, "properties", "resources", 1, "denyStatus") != "notSupported" ||
		at(got.body, "properties", "resources", 0, "denyStatus") != "denyDelete" {
		t.Errorf("stack = %s, want m with denyDelete, and one and two with notSupported", got.raw)
	}
	log := p.write("PUT", stacks+"/shop"+version, stackBody(of("one", "two"), `"denySettings":{"mode":"denyDelete"}`))
	if want := "warning: the deny settings protect 1 of the stack's 3 resources"; !strings.Contains(log, want) {
		t.Errorf("got the log %s, want %q", log, want)
	}
	got = p.apply("shop", stackBody(of("two"), ""), "succeeded")
	if resourceNames(got, "deletedResources") != "one" {
		t.Errorf("stack = %s, want resource one deleted", got.raw)
	}
	p.must(404, "GET", cache+"one"+ucp, "")
	p.must(200, "GET", cache+"two"+ucp, "")
	if end := p.remove("shop", "", ""); end.body["status"] != "Succeeded" {
		t.Fatalf("deletion = %s, want Succeeded", end.raw)
	}
	p.must(404, "GET", cache+"two"+ucp, "")
	if p.configMaps() != "" {
		t.Errorf("ConfigMaps = %q, want none", p.configMaps())
	}
}

func TestRunningStackIsExclusiveAndSurvivesRestart(t *testing.T) {
	t.Parallel()
	var p *plane
	hold, held := make(chan struct{}), make(chan struct{}, 10)
	p = newPlane(t)
	p.recipes.execute = blockingRecipe(held, hold)
	template := `{` + head + `,` + p.k8s() + `,"resources":{
	 "m":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"before"}}},
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"slow","dependsOn":["m"],
	 	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}}}`
	a := p.must(201, "PUT", stacks+"/shop"+version, stackBody(template, ""))
	<-held
	busy := p.must(409, "PUT", stacks+"/shop"+version, stackBody(p.configMapTemplate("", "x"), ""))
	if !strings.Contains(asString(at(busy.body, "error", "message")), "is being changed") {
		t.Errorf("response = %s, want an error that the stack is being changed", busy.raw)
	}
	p.must(409, "DELETE", stacks+"/shop"+version, "")
	if state := at(p.must(200, "GET", stacks+"/shop"+version, "").body, "properties", "provisioningState"); state != "deploying" {
		t.Errorf("state = %v, want deploying", state)
	}
	p.stop()
	p.start()
	close(hold)
	link := a.header.Get("Azure-AsyncOperation")
	if end := p.await(p.url + link[strings.Index(link, "/planes"):]); end.body["status"] != "Succeeded" {
		t.Fatalf("operation after the restart = %s, want Succeeded", end.raw)
	}
	if got := p.must(200, "GET", stacks+"/shop"+version, ""); resourceNames(got, "resources") != "before slow" {
		t.Errorf("stack = %s, want resources before and slow", got.raw)
	}
}

func TestStackRejectsInvalidRequests(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	template := p.configMapTemplate("", "a")
	for name, c := range map[string]struct {
		status     int
		path, body string
		want       string
	}{
		"no template": {400, "/s", `{"properties":{}}`, "template"},
		"action":      {400, "/s", stackBody(template, `"actionOnUnmanage":{"resources":"keep"}`), "delete or detach"},
		"groups": {400, "/s", stackBody(template, `"actionOnUnmanage":{"resources":"delete","resourceGroups":"delete"}`),
			"can only delete resources"},
		"deny mode": {400, "/s", stackBody(template, `"denySettings":{"mode":"all"}`), "denyWriteAndDelete"},
		"scope": {400, "/s", stackBody(template, `"deploymentScope":"/planes/radius/local/resourceGroups/other"`),
			"its own group"},
		"key vault": {400, "/s",
			`{"properties":{"template":` + template + `},"credentials":{"*":{"kubeConfig":{"reference":{}}}}}`, "key vault"},
		"name":          {400, "/s%20t", stackBody(template, ""), "character"},
		"missing group": {404, "", stackBody(template, ""), ""},
		"literal kubeConfig": {400, "/s",
			stackBody(strings.Replace(template, `"namespace":`,
				`"scope":{"type":"UserOwned","kubeConfig":"apiVersion: v1, clusters: [], users: [], contexts: [] and more"},"namespace":`, 1), ""),
			"securestring"},
		"subscription template": {400, "/s",
			stackBody(strings.Replace(template, "2019-04-01/deploymentTemplate", "2018-05-01/subscriptionDeploymentTemplate", 1), ""),
			"resource group"},
	} {
		path := stacks + c.path
		if c.path == "" {
			path = "/planes/radius/local/resourceGroups/none/providers/Microsoft.Resources/deploymentStacks/s"
		}
		a := p.send("PUT", path+version, c.body)
		if a.status != c.status || !strings.Contains(a.raw, c.want) {
			t.Errorf("%s: status %d, want %d with %q: %s", name, a.status, c.status, c.want, a.raw)
		}
	}
	// An error found during the run fails the update with its cause. The next update succeeds.
	bad := strings.Replace(p.configMapTemplate("", "a", "b"), `{"metadata":{"name":"b"}`, `{"metadata":{"name":"B C"}`, 1)
	got := p.apply("s", stackBody(bad, ""), "failed")
	if !strings.Contains(asString(at(got.body, "properties", "error", "message")), "B C") {
		t.Errorf("stack = %s, want an error with the invalid name", got.raw)
	}
	got = p.apply("s", stackBody(p.configMapTemplate("", "c"), ""), "succeeded")
	if p.configMaps() != "c" || resourceNames(got, "resources") != "c" {
		t.Errorf("ConfigMaps = %q, want only c to exist and be managed: %s", p.configMaps(), got.raw)
	}
}

func TestStackToleratesAlreadyDeletedObject(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.apply("shop", stackBody(p.configMapTemplate("", "a"), ""), "succeeded")
	maps := p.client.CoreV1().ConfigMaps(p.namespace)
	// Delete the object outside the stack.
	if err := maps.Delete(t.Context(), "a", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	if got := p.apply("shop", stackBody(p.configMapTemplate(""), ""), "succeeded"); resourceNames(got, "deletedResources") != "a" {
		t.Errorf("stack = %s, want a listed as deleted", got.raw)
	}
	if _, err := maps.Get(t.Context(), "a", metav1.GetOptions{}); !apierrors.IsNotFound(err) {
		t.Errorf("Get = %v, want NotFound", err)
	}
}

// The update gives up after a few attempts, and the next update tries again.
func TestStackRetriesFailedChildDeletion(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	template := `{` + head + `,` + p.k8s() + `,"resources":{
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"stuck",
	 	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}},
	 "m":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"m"}}}}}`
	p.apply("shop", stackBody(template, ""), "succeeded")
	tried := 0
	p.recipes.mu.Lock()
	p.recipes.onDelete = func(recipe.Request) error {
		p.recipes.mu.Lock()
		defer p.recipes.mu.Unlock()
		tried++
		return core.Errorf(core.CodeRecipeDeletion, "the cache is in use elsewhere")
	}
	p.recipes.mu.Unlock()
	got := p.apply("shop", stackBody(p.configMapTemplate(""), ""), "failed")
	if resourceNames(got, "deletedResources") != "m" || resourceNames(got, "failedResources") != "stuck" || resourceNames(got,
		"resources") != "stuck" || !strings.Contains(asString(at(got.body, "properties", "error", "message")), "in use elsewhere") {
		t.Errorf("stack = %s, want m deleted and stuck failed with the recipe's error", got.raw)
	}
	p.recipes.mu.Lock()
	n := tried
	p.recipes.onDelete = nil
	p.recipes.mu.Unlock()
	if n < 2 || n > 10 {
		t.Errorf("the deletion was tried %d times, want 2 to 10", n)
	}
	got = p.apply("shop", stackBody(p.configMapTemplate(""), ""), "succeeded")
	if resourceNames(got, "deletedResources") != "stuck" || resourceNames(got, "resources") != "" {
		t.Errorf("stack = %s, want stuck deleted and no resources", got.raw)
	}
}

func TestGroupDeletionFollowsEachStacksAction(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.apply("gone", stackBody(p.configMapTemplate("", "a"), ""), "succeeded")
	p.apply("kept", stackBody(p.configMapTemplate("", "b"), `"actionOnUnmanage":{"resources":"detach"}`), "succeeded")
	p.await(p.must(201, "PUT", deployments+"/old?api-version=2016-02-01", body(p.configMapTemplate(""))).header.Get("Azure-AsyncOperation"))
	p.must(409, "DELETE", group+ucp, "")
	a := p.must(202, "DELETE", group+ucp+"&cascade=true", "")
	end := p.await(a.header.Get("Azure-AsyncOperation"))
	if end.body["status"] != "Succeeded" || p.configMaps() != "b" {
		t.Errorf("deletion = %s with ConfigMaps %q, want Succeeded and b", end.raw, p.configMaps())
	}
}
