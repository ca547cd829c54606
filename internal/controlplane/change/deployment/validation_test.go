//go:build integration

package deployment_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
)

func templateWith(resource string) string { return `{` + head + `,"resources":{` + resource + `}}` }

const app = `"a":{"type":"Applications.Core/applications","apiVersion":"2023-10-01-preview","name":"a",
	"properties":{"environment":"[resourceId('Applications.Core/environments','default')]"}}`

// Each error has a code that clients know, the location of the problem and a remedy.
func TestInvalidRequestsAreRejected(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	kubeconfig := `"apiVersion: v1\nkind: Config\nclusters: []\nusers: []\ncontexts: []\ncurrent-context: x\n"`
	wide := make([]string, 801)
	for i := range wide {
		wide[i] = strings.Replace(app, `"a"`, fmt.Sprintf(`"a%d"`, i), 2)
	}
	for name, c := range map[string]struct {
		body  string
		code  string
		wants []string
	}{
		"no body":       {``, "InvalidRequestContent", []string{"no body"}},
		"invalid JSON":  {`{"properties":`, "InvalidRequestContent", []string{"JSON"}},
		"no properties": {`{}`, "InvalidRequestContent", []string{"properties", "template"}},
		"no template":   {`{"properties":{}}`, "InvalidRequestContent", []string{"properties.template", "templateLink"}},
		"both": {`{"properties":{"template":{},"templateLink":{"uri":"https://x/y"}}}`,
			"InvalidRequestContent", []string{"templateLink", "send only one"}},
		"mode Complete": {strings.Replace(body(templateWith(app)), "Incremental", "Complete", 1),
			"InvalidRequestContent", []string{"Complete", "stack"}},
		"unknown mode": {strings.Replace(body(templateWith(app)), "Incremental", "Sometimes", 1),
			"InvalidRequestContent", []string{"Sometimes", "Incremental"}},
		"onError": {strings.Replace(body(templateWith(app)), `"mode"`,
			`"onErrorDeployment":{"type":"LastSuccessful"},"mode"`, 1), "InvalidRequestContent", []string{"onErrorDeployment"}},
		"key vault reference": {`{"properties":{"template":` + templateWith(app) +
			`,"parameters":{"p":{"reference":{"keyVault":{"id":"/x"}}}}}}`, "InvalidTemplate",
			[]string{"properties.parameters.p.reference", "key vault"}},
		"parameter expression": {`{"properties":{"template":` + templateWith(app) +
			`,"parameters":{"p":{"expression":"[externalInputs('x')]"}}}}`, "InvalidRequestContent", []string{"properties.parameters.p.expression"}},
		"bare parameter value": {`{"properties":{"template":` + templateWith(app) + `,"parameters":{"p":1}}}`,
			"InvalidRequestContent", []string{`{"value": …}`}},
		"unknown parameter": {body(templateWith(app), "nope", `1`), "InvalidTemplate", []string{"nope"}},
		"wrong parameter type": {body(`{`+head+`,"parameters":{"n":{"type":"int"}},"resources":{}}`, "n", `"three"`),
			"InvalidTemplate", []string{"n", "int"}},
		"missing parameter": {body(`{` + head + `,"parameters":{"n":{"type":"int"}},"resources":{}}`),
			"InvalidTemplate", []string{"n", "no value"}},
		"unknown function": {body(templateWith(strings.Replace(app, `"name":"a"`, `"name":"[nofunction('x')]"`, 1))),
			"InvalidTemplate", []string{"nofunction", "line"}},
		"invalid expression": {body(templateWith(strings.Replace(app, `"name":"a"`, `"name":"[concat('x']"`, 1))),
			"InvalidTemplate", []string{"concat"}},
		"dependency cycle": {body(templateWith(strings.Replace(app, `"name":"a"`, `"name":"a","dependsOn":["b"]`, 1) + `,` +
			strings.Replace(strings.Replace(app, `"a":`, `"b":`, 1), `"name":"a"`, `"name":"b","dependsOn":["a"]`, 1))),
			"InvalidTemplate", []string{"a", "b"}},
		"unknown dependency": {body(templateWith(strings.Replace(app, `"name":"a"`, `"name":"a","dependsOn":["undeclared"]`, 1))),
			"InvalidTemplate", []string{"undeclared"}},
		"unknown import alias": {body(templateWith(`"c":{"import":"k9s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"c"}}}`)),
			"InvalidTemplate", []string{"k9s"}},
		"too many resources": {body(templateWith(strings.Join(wide, ","))), "InvalidTemplate", []string{"800"}},
		"subscription template": {body(strings.Replace(templateWith(app), "2019-04-01/deploymentTemplate",
			"2018-05-01/subscriptionDeploymentTemplate", 1)), "InvalidTemplate", []string{"subscription", "resource group"}},
		"unknown language version": {body(strings.Replace(templateWith(app), `"languageVersion":"2.0"`,
			`"languageVersion":"7.0"`, 1)), "InvalidTemplate", []string{"7.0"}},
		"literal kubeConfig": {body(`{` + head +
			`,"imports":{"k8s":{"provider":"Kubernetes","version":"1","config":{"namespace":"x","scope":{"type":"UserOwned","kubeConfig":` +
			kubeconfig + `}}}},"resources":{}}`), "InvalidTemplate", []string{"kubeConfig", "securestring"}},
		"kubeConfig in a plain parameter": {body(`{`+head+`,"parameters":{"kc":{"type":"string"}},"resources":{}}`, "kc", kubeconfig),
			"InvalidTemplate", []string{"kc", "securestring"}},
		"template spec": {`{"properties":{"templateLink":{"id":"/subscriptions/x"}}}`,
			"InvalidRequestContent", []string{"template spec"}},
		"missing linked file": {`{"properties":{"templateLink":{"uri":"file:///nowhere/at/all.json"}}}`,
			"InvalidContentLink", []string{"file:///nowhere/at/all.json"}},
		"deployments scope in another group": {strings.Replace(body(templateWith(app)), `"mode"`,
			`"providerConfig":{"deployments":{"type":"Microsoft.Resources",
				"value":{"scope":"/planes/radius/local/resourceGroups/other"}}},"mode"`,
			1), "InvalidRequestContent", []string{"providerConfig.deployments"}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, path := range []string{deployments + "/x" + version, deployments + "/x/validate" + version, deployments + "/x/whatIf" + version} {
				method := "POST"
				if !strings.Contains(path, "/x/") {
					method = "PUT"
				}
				a := p.send(method, path, c.body)
				if a.status != http.StatusBadRequest || at(a.body, "error", "code") != c.code {
					t.Errorf("%s %s: status %d: %s; want code %s", method, path, a.status, a.raw, c.code)
				}
				for _, want := range c.wants {
					if !strings.Contains(strings.ReplaceAll(a.raw, `\"`, `"`), want) {
						t.Errorf("%s %s: want %q in the response, got %s", method, path, want, a.raw)
					}
				}
				if strings.Contains(a.raw, "current-context") {
					t.Errorf("the error reveals the kubeConfig: %s", a.raw)
				}
			}
		})
	}
	p.must(404, "GET", deployments+"/x"+version, "")
	for path, status := range map[string]int{
		deployments + "/x":                                                           400, // The api-version is missing.
		deployments + "/x?api-version=1999-01-01":                                    400,
		deployments + "/" + strings.Repeat("n", 65) + version:                        400,
		strings.Replace(deployments, "/default/", "/nowhere/", 1) + "/x" + version:   404,
		"/planes/radius/local/providers/Microsoft.Resources/deployments/x" + version: 400,
		deployments + "/x/operations" + version:                                      405,
	} {
		p.must(status, "PUT", path, body(templateWith(app)))
	}
	p.must(405, "PATCH", deployments+"/x"+version, `{}`)
	p.must(413, "PUT", deployments+"/x"+version, body(`{`+head+`,"metadata":{"x":"`+strings.Repeat("x", 4<<20)+`"},"resources":{}}`))
	p.must(404, "POST", deployments+"/x/nonsense"+version, `{}`)
}

// A failed deployment also leaves a state from which a corrected one succeeds.
func TestFailedDeploymentNamesResourceAndCause(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	fails := func(t *testing.T, name, template string, wants ...string) {
		t.Helper()
		got := p.deploy(name, body(template), core.StateFailed)
		if code := at(got.body, "properties", "error", "code"); code != "DeploymentFailed" && code != "TargetUnavailable" {
			t.Errorf("error = %v, want DeploymentFailed or TargetUnavailable", at(got.body, "properties", "error"))
		}
		message := asString(at(got.body, "properties", "error", "message"))
		for _, want := range wants {
			if !strings.Contains(message, want) {
				t.Errorf("want %q in the error, got %s", want, message)
			}
		}
	}
	config := func(name, data string) string {
		return `"` + name + `":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"` + name + `"},` + data + `}}`
	}
	with := func(resources ...string) string {
		return `{` + head + `,` + p.k8s() + `,"resources":{` + strings.Join(resources, ",") + `}}`
	}
	t.Run("an unknown kind", func(t *testing.T) {
		fails(t, "crd", with(config("good", `"data":{"a":"1"}`),
			`"w":{"import":"k8s","type":"example.com/Widget@v1","properties":{"metadata":{"name":"w"}}}`), "w (example.com/Widget", "Widget")
	})
	t.Run("an immutable field", func(t *testing.T) {
		p.deploy("immutable", body(with(config("fixed", `"immutable":true,"data":{"a":"1"}`))), core.StateSucceeded)
		fails(t, "immutable", with(config("fixed", `"immutable":true,"data":{"a":"2"}`)), "fixed (core/ConfigMap", "immutable")
		p.deploy("immutable", body(with(config("fixed", `"immutable":true,"data":{"a":"1"}`))), core.StateSucceeded)
	})
	t.Run("another manager's field", func(t *testing.T) {
		m := configMapOf(p.namespace, "foreign", map[string]string{"a": "foreign"})
		if _, err := p.client.CoreV1().ConfigMaps(p.namespace).Create(t.Context(), m, metav1.CreateOptions{FieldManager: "kubectl"}); err != nil {
			t.Fatal(err)
		}
		fails(t, "conflict", with(config("foreign", `"data":{"a":"radial"}`)), "foreign (core/ConfigMap", "kubectl")
		p.deploy("conflict", body(with(config("foreign", `"data":{"b":"radial"}`))), core.StateSucceeded)
	})
	t.Run("dependants of a failed resource are skipped", func(t *testing.T) {
		bad := strings.Replace(config("bad", `"data":{"a":["no","text"]}`), `"type"`, `"dependsOn":["first"],"type"`, 1)
		last := strings.Replace(config("last", `"data":{"a":"1"}`), `"type"`, `"dependsOn":["bad"],"type"`, 1)
		fails(t, "chain", with(config("first", `"data":{"a":"1"}`), bad, last), "bad (core/ConfigMap", "skipped as a result: last")
		ops := p.must(200, "GET", deployments+"/chain/operations"+version, "")
		states := map[string]string{}
		for _, o := range ops.body["value"].([]any) {
			states[asString(at(o, "properties", "targetResource", "symbolicName"))] = asString(at(o, "properties", "provisioningState"))
		}
		if states["first"] != "Succeeded" || states["bad"] != "Failed" {
			t.Errorf("operation states = %v, want first Succeeded and bad Failed", states)
		}
		p.deploy("chain", body(with(config("first", `"data":{"a":"1"}`), strings.Replace(bad, `["no","text"]`, `"yes"`, 1), last)),
			core.StateSucceeded)
	})
	t.Run("a scope that cannot be resolved", func(t *testing.T) {
		fails(t, "azure", `{`+head+
			`,"imports":{"k8s":{"provider":"Kubernetes","version":"1","config":{"namespace":"x","scope":{"type":"Radial","id":"`+group+
			`/providers/Applications.Core/environments/none"}}}},"resources":{`+config("c", `"data":{}`)+`}}`, "k8s")
	})
	t.Run("a resource that is being written", func(t *testing.T) {
		release, began := make(chan struct{}), make(chan struct{}, 1)
		p.recipes.mu.Lock()
		p.recipes.execute = blockingRecipe(began, release)
		p.recipes.mu.Unlock()
		env := group + "/providers/Applications.Core/environments/default"
		first := p.must(201, "PUT", group+"/providers/Applications.Datastores/redisCaches/busy"+ucp, `{"properties":{"environment":"`+env+`"}}`)
		<-began
		busy := templateWith(`"busy":{"type":"Applications.Datastores/redisCaches","apiVersion":"2023-10-01-preview","name":"busy",
			"properties":{"environment":"` + env + `"}}`)
		fails(t, "busy", busy, "busy (Applications.Datastores/redisCaches", "in progress")
		close(release)
		p.await(first.header.Get("Azure-AsyncOperation"))
		p.deploy("busy", body(busy), core.StateSucceeded)
	})
}

func TestNamesDifferingOnlyInCaseAreRejected(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	template := `{` + head + `,"parameters":{"password":{"type":"securestring"}},"resources":{}}`
	a := p.must(400, "PUT", deployments+"/x"+version, body(template, "password", `"first-Secret-0123"`, "PASSWORD", `"second-Secret-0123"`))
	if msg := asString(at(a.body, "error", "message")); !strings.Contains(strings.ToLower(msg), "password") ||
		strings.Contains(a.raw, "Secret-0123") {
		t.Errorf("response = %s, want an error with the parameter's name but not its value", a.raw)
	}
	for name, c := range map[string]string{
		"aliases": `{` + head +
			`,"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"a"}},
				"K8S":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"b"}}},"resources":{}}`,
		"names":     templateWith(app + `,` + strings.Replace(strings.Replace(app, `"a":`, `"b":`, 1), `"name":"a"`, `"name":"A"`, 1)),
		"variables": `{` + head + `,"variables":{"n":"x","N":"y"},"resources":{}}`,
		"parameters": `{` + head +
			`,"parameters":{"n":{"type":"string","defaultValue":"x"},"N":{"type":"string","defaultValue":"y"}},"resources":{}}`,
	} {
		if a := p.send("PUT", deployments+"/case"+version, body(c)); a.status != 400 {
			if a.status != 201 {
				t.Errorf("%s: status %d, want 400 or 201: %s", name, a.status, a.raw)
				continue
			}
			if end := p.await(a.header.Get("Azure-AsyncOperation")); end.body["status"] != "Failed" {
				t.Errorf("%s that differ only in case: operation = %s, want Failed", name, end.raw)
			}
		}
	}
}
