//go:build integration

package deployment_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/wait"
)

// shop returns a template with a ConfigMap that reads a control-plane resource, a Secret with a secure
// parameter, a nested deployment and outputs.
func (p *plane) shop() string {
	return `{` + head + `,` + p.k8s() + `,
	"parameters":{"name":{"type":"string"},"password":{"type":"securestring"},"size":{"type":"int","defaultValue":2}},
	"resources":{
	 "app":{"type":"Applications.Core/applications","apiVersion":"2023-10-01-preview","name":"[parameters('name')]",
	   "properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}},
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"cache","dependsOn":["app"],
	   "properties":{"environment":"[resourceId('Applications.Core/environments','default')]",
	   	"application":"[resourceId('Applications.Core/applications',parameters('name'))]"}},
	 "config":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[parameters('name')]"},
	   "data":{"host":"[reference('cache').host]","size":"[string(parameters('size'))]"}}},
	 "secret":{"import":"k8s","type":"core/Secret@v1","properties":{"metadata":{"name":"[parameters('name')]"},
	 	"stringData":{"password":"[parameters('password')]"}}},
	 "inner":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"inner","dependsOn":["config"],
	 	"properties":{"mode":"Incremental",
	   "expressionEvaluationOptions":{"scope":"inner"},"parameters":{"name":{"value":"[parameters('name')]"}},
	   "template":{` + head + `,` + p.k8s() + `,"parameters":{"name":{"type":"string"}},
	     "resources":{"deep":{"import":"k8s","type":"core/ConfigMap@v1",
	     	"properties":{"metadata":{"name":"[concat(parameters('name'),'-deep')]"},"data":{"a":"b"}}}},
	     "outputs":{"uid":{"type":"string","value":"[reference('deep').metadata.name]"}}}}}
	},
	"outputs":{"host":{"type":"string","value":"[reference('cache').host]"},
		"deep":{"type":"string","value":"[reference('inner').outputs.uid.value]"},
	 "token":{"type":"securestring","value":"[concat('t-',parameters('password'))]"}}}`
}

const password = "s3cr3t-Horse-Battery"

func TestDeploymentRoutesFollowARM(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.must(404, "HEAD", deployments+"/shop"+version, "")
	p.must(404, "GET", deployments+"/shop"+version, "")
	send := body(p.shop(), "name", `"shop"`, "password", `"`+password+`"`)
	first := p.must(201, "PUT", deployments+"/shop"+version, send)
	if got := at(first.body, "properties", "provisioningState"); got != "Accepted" {
		t.Errorf("initial state = %v, want Accepted", got)
	}
	if end := p.await(first.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
		t.Fatalf("operation = %s, want Succeeded", end.raw)
	}
	p.must(204, "HEAD", deployments+"/shop"+version, "")
	got := p.must(200, "GET", deployments+"/shop"+version, "")
	props := got.body["properties"]

	t.Run("GET", func(t *testing.T) {
		for name, want := range map[string]any{
			"mode": "Incremental", "provisioningState": "Succeeded",
		} {
			if at(props, name) != want {
				t.Errorf("%s is %v, want %v", name, at(props, name), want)
			}
		}
		for _, name := range []string{"correlationId", "timestamp", "duration", "templateHash", "dependencies", "providers"} {
			if at(props, name) == nil {
				t.Errorf("the response lacks %s: %s", name, got.raw)
			}
		}
		if at(props, "parameters", "name", "value") != "shop" || at(props, "parameters", "password", "value") != nil ||
			!strings.EqualFold(asString(at(props, "parameters", "password", "type")), "securestring") {
			t.Errorf("parameters = %v, want name shop and a securestring password without a value", at(props, "parameters"))
		}
		if at(props, "outputs", "host", "value") != "cache.example" || at(props, "outputs", "deep", "value") != "shop-deep" {
			t.Errorf("outputs = %v, want host cache.example and deep shop-deep", at(props, "outputs"))
		}
		if token, ok := at(props, "outputs", "token").(map[string]any); !ok || token["value"] != nil {
			t.Errorf("secure output = %v, want an entry without a value", token)
		}
		secure := p.must(200, "POST", deployments+"/shop/listOutputsWithSecureValues"+version, `{}`)
		if at(secure.body, "properties", "outputs", "token", "value") != "t-"+password {
			t.Errorf("secure outputs = %s, want the token's value", secure.raw)
		}
	})
	t.Run("output resources", func(t *testing.T) {
		list, _ := at(props, "outputResources").([]any)
		var ids []string
		for _, r := range list {
			id := asString(at(r, "id"))
			ids = append(ids, id)
			extensible := strings.HasPrefix(id, "/planes/Kubernetes/")
			if extensible != (at(r, "scope", "type") != nil) {
				t.Errorf("%s has scope %v, want a scope on extension resources only", id, at(r, "scope"))
			}
			if m, _ := r.(map[string]any); !extensible && len(m) != 1 {
				t.Errorf("control-plane resource = %v, want only an id", m)
			}
		}
		in := "/planes/Kubernetes/import.namespace/" + p.namespace + "/type/core%2F"
		want := []string{in + "ConfigMap/properties.metadata.name/shop", in + "ConfigMap/properties.metadata.name/shop-deep",
			in + "Secret/properties.metadata.name/shop",
			group + "/providers/Applications.Core/applications/shop", group + "/providers/Applications.Datastores/redisCaches/cache"}
		if !slices.Equal(ids, want) {
			t.Errorf("output resources are %q, want %q", ids, want)
		}
	})
	t.Run("resources are created", func(t *testing.T) {
		m, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "shop", metav1.GetOptions{})
		if err != nil || m.Data["host"] != "cache.example" || m.Data["size"] != "2" {
			t.Errorf("ConfigMap data = %v, %v, want host cache.example and size 2", m.Data, err)
		}
		s, err := p.client.CoreV1().Secrets(p.namespace).Get(t.Context(), "shop", metav1.GetOptions{})
		if err != nil || string(s.Data["password"]) != password {
			t.Errorf("the Secret lacks the password (error: %v)", err)
		}
		p.must(200, "GET", group+"/providers/Applications.Datastores/redisCaches/cache"+ucp, "")
		nested := p.must(200, "GET", deployments+"/inner"+version, "")
		if at(nested.body, "properties", "provisioningState") != "Succeeded" ||
			at(nested.body, "properties", "outputs", "uid", "value") != "shop-deep" ||
			len(at(nested.body, "properties", "outputResources").([]any)) != 1 {
			t.Errorf("nested deployment = %s, want Succeeded with its output and one resource", nested.raw)
		}
	})
	t.Run("the graph shows output resources", func(t *testing.T) {
		g := p.must(200, "POST", deployments+"/shop/getGraph"+version, `{}`)
		var outputs, nodes []string
		for _, o := range at(g.body, "resources", 0, "outputResources").([]any) {
			outputs = append(outputs, asString(at(o, "type"))+"/"+asString(at(o, "name")))
		}
		for _, n := range g.body["resources"].([]any) {
			nodes = append(nodes, asString(at(n, "name")))
		}
		slices.Sort(outputs)
		slices.Sort(nodes)
		if !slices.Equal(outputs, []string{"core/ConfigMap/shop", "core/ConfigMap/shop-deep", "core/Secret/shop"}) ||
			!slices.Equal(nodes, []string{"cache", "shop", "shop"}) {
			t.Errorf("got nodes %v and outputs %v, want the deployment, its two resources and three objects: %s", nodes, outputs, g.raw)
		}
	})
	t.Run("operations", func(t *testing.T) {
		ops := p.must(200, "GET", deployments+"/shop/operations"+version, "")
		list, _ := ops.body["value"].([]any)
		symbols := map[string]string{}
		for _, o := range list {
			symbols[asString(at(o, "properties", "targetResource", "symbolicName"))] = asString(at(o, "properties", "provisioningState"))
		}
		for _, s := range []string{"app", "cache", "config", "secret", "inner"} {
			if symbols[s] != "Succeeded" {
				t.Errorf("the operation of %s is %q, want Succeeded: %s", s, symbols[s], ops.raw)
			}
		}
		one := asString(at(list[0], "operationId"))
		p.must(200, "GET", deployments+"/shop/operations/"+one+version, "")
		p.must(404, "GET", deployments+"/shop/operations/none"+version, "")
		inner := p.must(200, "GET", deployments+"/inner/operations"+version, "")
		if at(inner.body, "value", 0, "properties", "targetResource", "symbolicName") != "deep" {
			t.Errorf("nested operations = %s, want one for deep", inner.raw)
		}
	})
	t.Run("list and export", func(t *testing.T) {
		list := p.must(200, "GET", deployments+version, "")
		if n := len(list.body["value"].([]any)); n != 2 {
			t.Errorf("listed %d deployments, want 2", n)
		}
		none := p.must(200, "GET", deployments+version+"&%24filter=provisioningState%20eq%20%27Failed%27", "")
		if n := len(none.body["value"].([]any)); n != 0 {
			t.Errorf("listed %d failed deployments, want 0", n)
		}
		p.must(400, "GET", deployments+version+"&%24filter=name%20eq%20%27x%27", "")
		exported := p.must(200, "POST", deployments+"/shop/exportTemplate"+version, `{}`)
		var want any
		if err := json.Unmarshal([]byte(p.shop()), &want); err != nil {
			t.Fatal(err)
		}
		a, _ := json.Marshal(at(exported.body, "template"))
		b, _ := json.Marshal(want)
		if string(a) != string(b) {
			t.Error("the exported template differs from the deployed one")
		}
		prefixed := p.must(200, "GET", "/apis/api.ucp.dev/v1alpha3"+strings.ToLower(deployments)+"/shop?api-version=2020-10-01", "")
		if at(prefixed.body, "name") != "shop" {
			t.Errorf("GET with the API prefix = %s, want deployment shop", prefixed.raw)
		}
	})
	t.Run("redeploying and deleting leave resources in place", func(t *testing.T) {
		again := p.must(200, "PUT", deployments+"/shop"+version,
			body(`{`+head+`,`+p.k8s()+
				`,"resources":{"config":{"import":"k8s","type":"core/ConfigMap@v1",
					"properties":{"metadata":{"name":"shop"},"data":{"host":"new"}}}}}`))
		if end := p.await(again.header.Get("Azure-AsyncOperation")); end.body["status"] != "Succeeded" {
			t.Fatalf("operation = %s, want Succeeded", end.raw)
		}
		// Incremental mode does not delete resources that the template omits.
		if _, err := p.client.CoreV1().Secrets(p.namespace).Get(t.Context(), "shop", metav1.GetOptions{}); err != nil {
			t.Errorf("cannot get the Secret that the second template omits: %v", err)
		}
		r := p.must(200, "GET", deployments+"/shop"+version, "")
		if n := len(at(r.body, "properties", "outputResources").([]any)); n != 1 {
			t.Errorf("the second run has %d output resources, want 1: %s", n, r.raw)
		}
		p.must(204, "DELETE", deployments+"/shop"+version, "")
		p.must(404, "GET", deployments+"/shop"+version, "")
		p.must(204, "DELETE", deployments+"/shop"+version, "")
		if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "shop", metav1.GetOptions{}); err != nil {
			t.Errorf("cannot get the ConfigMap after deleting the deployment: %v", err)
		}
	})
}

func TestTemplateWithCommentsIsExportedAsJSON(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	text, _ := json.Marshal("\ufeff{ // A comment.\r\n" + head + `,"variables":{"big":9007199254740993},"resources":{}}`)
	p.deploy("commented", body(string(text)), core.StateSucceeded)
	got := p.must(200, "POST", deployments+"/commented/exportTemplate"+version, `{}`).raw
	if !strings.Contains(got, `"big":9007199254740993`) {
		t.Errorf("exported %s, want the template's variable unchanged", got)
	}
}

func TestRunningDeploymentIsExclusiveAndCancelable(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	release := make(chan struct{})
	began := make(chan struct{}, 1)
	p.recipes.execute = blockingRecipe(began, release)
	template := `{` + head + `,` + p.k8s() + `,"resources":{
	 "cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"slow",
	 	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}},
	 "config":{"import":"k8s","type":"core/ConfigMap@v1","dependsOn":["cache"],"properties":{"metadata":{"name":"after"},"data":{"a":"b"}}}}}`
	link := p.begin("slow", body(template))
	<-began
	t.Run("DeploymentActive", func(t *testing.T) {
		a := p.must(409, "PUT", deployments+"/slow"+version, body(template))
		if at(a.body, "error", "code") != "DeploymentActive" {
			t.Errorf("response = %s, want DeploymentActive", a.raw)
		}
		p.must(409, "DELETE", deployments+"/slow"+version, "")
	})
	t.Run("progress", func(t *testing.T) {
		wait.Until(p, "the deployment is Running", func() bool {
			return at(p.must(200, "GET", deployments+"/slow"+version, "").body, "properties", "provisioningState") == "Running"
		})
		wait.Until(p, "a running operation is listed", func() bool {
			ops := p.must(200, "GET", deployments+"/slow/operations"+version, "")
			return at(ops.body, "value", 0, "properties", "provisioningState") == "Running"
		})
		name := link[strings.LastIndex(link, "/")+1:]
		name, _, _ = strings.Cut(name, "?")
		messages := p.must(200, "GET",
			"/planes/radius/local/providers/System.Resources/locations/global/operationStatuses/"+name+"/messages"+ucp, "")
		if at(messages.body, "value", 0, "event", "symbol") != "cache" || at(messages.body, "value", 0, "event", "state") != "Running" ||
			strings.Contains(messages.raw, "\\u001e") {
			t.Errorf("messages = %s, want a Running event for cache without the separator", messages.raw)
		}
		status := p.must(200, "GET", link, "")
		if at(status.body, "parked") != true { // A waiting deployment must not occupy a worker.
			wait.Until(p, "the operation is parked", func() bool { return at(p.must(200, "GET", link, "").body, "parked") == true })
		}
	})
	t.Run("cancel", func(t *testing.T) {
		p.must(204, "POST", deployments+"/slow/cancel"+version, `{}`)
		if end := p.await(link); end.body["status"] != "Canceled" {
			t.Fatalf("operation = %s, want Canceled", end.raw)
		}
		got := p.must(200, "GET", deployments+"/slow"+version, "")
		if at(got.body, "properties", "provisioningState") != "Canceled" || at(got.body, "properties", "error", "code") == nil {
			t.Errorf("deployment = %s, want Canceled with an error", got.raw)
		}
		p.must(409, "POST", deployments+"/slow/cancel"+version, `{}`)
		r, _, err := p.db.Get(t.Context(), core.MustParseID(deployments+"/slow"))
		if err != nil {
			t.Fatal(err)
		}
		if _, kept := r.Secrets["$operation"]; kept {
			t.Error("the inputs of a canceled deployment are still stored")
		}
		if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Get(t.Context(), "after", metav1.GetOptions{}); err == nil {
			t.Error("a dependant of the canceled resource was created")
		}
	})
	close(release)
	// The next run succeeds once the canceled child operation has finished.
	wait.Until(p, "the resource's operation finishes", func() bool {
		a := p.must(200, "GET", group+"/providers/Applications.Datastores/redisCaches/slow"+ucp, "")
		return core.State(asString(at(a.body, "properties", "provisioningState"))).Terminal()
	})
	p.deploy("slow", body(template), core.StateSucceeded)
}

// A Radius client selects the group of its resources with providerConfig, and expects every id to be a plane
// resource id.
func TestRadiusClientGetsPlaneResourceIDs(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	p.must(200, "PUT", "/planes/radius/local/resourceGroups/apps"+ucp, `{}`)
	template := `{` + head + `,` + p.k8s() + `,"resources":{` + strings.Replace(app,
		"[resourceId('Applications.Core/environments','default')]", group+"/providers/Applications.Core/environments/default", 1) + `,
	 "c":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"c"},"data":{"a":"b"}}}}}`
	send := `{"tags":null,"properties":{"template":` + template + `,"parameters":{},"mode":"Incremental","providerconfig":{
	 "radius":{"type":"Radius","value":{"scope":"/planes/radius/local/resourceGroups/apps"}},
	 	"deployments":{"type":"Microsoft.Resources","value":{"scope":"` + strings.ToLower(group) + `"}}}}}`
	a := p.must(201, "PUT", "/apis/api.ucp.dev/v1alpha3"+strings.ToLower(deployments)+"/rad-deploy-1?api-version=2020-10-01", send)
	p.await(a.header.Get("Azure-AsyncOperation"))
	got := p.must(200, "GET", deployments+"/rad-deploy-1?api-version=2020-10-01", "")
	var ids []string
	for _, r := range at(got.body, "properties", "outputResources").([]any) {
		id := asString(at(r, "id"))
		if _, err := core.ParseID(id); err != nil {
			t.Errorf("a Radius client cannot parse the id %s", id)
		}
		ids = append(ids, id)
	}
	slices.Sort(ids)
	want := []string{
		"/planes/kubernetes/local/namespaces/" + p.namespace + "/providers/core/ConfigMap/c",
		"/planes/radius/local/resourceGroups/apps/providers/Applications.Core/applications/a",
	}
	if !slices.Equal(ids, want) {
		t.Errorf("output resources are %q, want %q: %s", ids, want, got.raw)
	}
	ops := p.must(200, "GET", deployments+"/rad-deploy-1/operations?api-version=2020-10-01", "")
	for _, o := range ops.body["value"].([]any) {
		if id := asString(at(o, "properties", "targetResource", "id")); id != "" && !slices.Contains(want, id) {
			t.Errorf("an operation targets %s, want one of the output resources", id)
		}
	}
}

// Templates compiled for Radius declare control-plane resources through an import.
func TestRadiusImportCreatesControlPlaneResources(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	template := `{` + strings.Replace(head, `"2.0"`, `"2.1-experimental"`, 1) +
		`,"imports":{"Radius":{"provider":"Radius","version":"latest"}},"resources":{
	 "app":{"import":"Radius","type":"Applications.Core/applications@2023-10-01-preview",
	 	"properties":{"name":"compiled","properties":{"environment":"` + group + `/providers/Applications.Core/environments/default"}}},
	 "db":{"import":"Radius","type":"Applications.Datastores/redisCaches@2023-10-01-preview","dependsOn":["app"],
	 	"properties":{"name":"db","properties":{"application":"[reference('app').id]",
	 	"environment":"` + group + `/providers/Applications.Core/environments/default"}}}},
	 "outputs":{"id":{"type":"string","value":"[reference('app').id]"},"host":{"type":"string","value":"[reference('db').properties.host]"}}}`
	got := p.deploy("compiled", body(template), core.StateSucceeded)
	if at(got.body, "properties", "outputs", "id", "value") != group+"/providers/Applications.Core/applications/compiled" ||
		at(got.body, "properties", "outputs", "host", "value") != "db.example" {
		t.Errorf("deployment = %s, want the application's id and the host db.example as outputs", got.raw)
	}
	p.must(200, "GET", group+"/providers/Applications.Datastores/redisCaches/db"+ucp, "")
	same, _ := p.preview("compiled", body(template))
	for name, c := range same {
		if c["changeType"] != "NoChange" && c["changeType"] != "Deploy" {
			t.Errorf("preview of the same template: %s is %v, want NoChange or Deploy", name, c)
		}
	}
}

func TestNestedDeploymentCannotOverwriteRunningDeployment(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	release, began := make(chan struct{}), make(chan struct{}, 1)
	p.recipes.execute = blockingRecipe(began, release)
	slow := `{` + head +
		`,"resources":{"cache":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"slow",
			"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}}}`
	link := p.begin("busy", body(slow))
	<-began
	nested := `{` + head +
		`,"resources":{"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"busy",
			"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},
			"template":{` + head + `,` + p.k8s() + `,"resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"under-busy"}}}}}}}}}`
	got := p.deploy("outer", body(nested), core.StateFailed)
	if msg := asString(at(got.body, "properties", "error", "message")); !strings.Contains(msg, "busy") || !strings.Contains(msg, "running") {
		t.Errorf("deployment = %s, want an error that busy is running", got.raw)
	}
	if p.configMaps() != "" {
		t.Errorf("ConfigMaps = %q, want none", p.configMaps())
	}
	close(release)
	p.await(link)
	if got := p.must(200, "GET", deployments+"/busy"+version, ""); at(got.body, "properties", "templateHash") == nil {
		t.Errorf("the running deployment was overwritten: %s", got.raw)
	}
	p.deploy("outer", body(nested), core.StateSucceeded)
}

func TestConcurrentPutsSucceedOrConflict(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	for path, body := range map[string]string{
		deployments + "/one": body(p.configMapTemplate("", "a")), stacks + "/one": stackBody(p.configMapTemplate("", "b"), ""),
	} {
		var done sync.WaitGroup
		statuses := make([]int, 12)
		links := make([]string, len(statuses))
		for i := range statuses {
			done.Go(func() {
				r, _ := http.NewRequestWithContext(t.Context(), "PUT", p.url+path+version, strings.NewReader(body))
				r.Header.Set("Content-Type", "application/json")
				if resp, err := http.DefaultClient.Do(r); err == nil {
					statuses[i], links[i] = resp.StatusCode, resp.Header.Get("Azure-AsyncOperation")
					_ = resp.Body.Close()
				}
			})
		}
		done.Wait()
		ops := map[string]bool{}
		for i, s := range statuses {
			switch s {
			case 200, 201:
				ops[links[i]] = true
			case 409:
			default:
				t.Errorf("%s: status %d, want 200, 201 or 409", path, s)
			}
		}
		for link := range ops {
			if end := p.await(link); end.body["status"] != "Succeeded" {
				t.Errorf("%s: operation = %s, want Succeeded", path, end.raw)
			}
		}
	}
}
