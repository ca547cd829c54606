//go:build integration

package deployment_test

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

// A link's query may contain an access token, whichever field it is sent in.
func TestLinkTokensAreRedacted(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	const token = "sig-of-the-link-0123456789"
	path := p.file("linked.json", `{`+head+`,"parameters":{"a":{"type":"string","defaultValue":"x"}},"resources":{}}`)
	values := p.file("values.json",
		`{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentParameters.json#","contentVersion":"1.0.0.0",
			"parameters":{"a":{"value":"y"}}}`)
	for name, link := range map[string]string{
		"query":         `"templateLink":{"uri":"file://` + path + `","queryString":"` + token + `"}`,
		"uri":           `"templateLink":{"uri":"file://` + path + `?` + token + `"}`,
		"wrong-version": `"templateLink":{"uri":"file://` + path + `?` + token + `","contentVersion":"9.0.0.0"}`,
		"values": `"templateLink":{"uri":"file://` + path + `"},"parametersLink":{"uri":"file://` + values +
			`","queryString":"` + token + `"}`,
	} {
		a := p.send("PUT", deployments+"/"+name+version, `{"properties":{"mode":"Incremental",`+link+`}}`)
		if a.status == 201 {
			p.await(a.header.Get("Azure-AsyncOperation"))
		}
		wantNoSecrets(t, name+": PUT", []byte(a.raw), token)
		wantNoSecrets(t, name+": GET", []byte(p.send("GET", deployments+"/"+name+version, "").raw), token)
		if a := p.send("POST", deployments+"/"+name+"/validate"+version,
			`{"properties":{"mode":"Incremental",`+link+`}}`); strings.Contains(a.raw, token) {
			t.Errorf("%s: validate shows the token: %s", name, a.raw)
		}
	}
	p.stop()
	wantNoSecretsInDir(t, p.dir, token)
	wantNoSecrets(t, "the log", []byte(p.log.String()), token)
}

func TestLinkedTemplatesLoadFromHTTPAndFiles(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	linked := `{` + head + `,` + p.k8s() +
		`,"parameters":{"v":{"type":"string"}},"resources":{"c":{"import":"k8s","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"linked"},"data":{"v":"[parameters('v')]"}}}},
			"outputs":{"v":{"type":"string","value":"[parameters('v')]"}}}`
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/linked.json" || r.URL.Query().Get("sig") != "token-of-the-link" {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write([]byte(linked))
	}))
	t.Cleanup(web.Close)
	got := p.deploy("root", `{"properties":{"mode":"Incremental","templateLink":{"uri":"`+web.URL+
		`/linked.json","queryString":"sig=token-of-the-link"},"parameters":{"v":{"value":"from-the-web"}}}}`, core.StateSucceeded)
	if at(got.body, "properties", "outputs", "v", "value") != "from-the-web" {
		t.Errorf("deployment = %s, want the output from-the-web", got.raw)
	}
	path := p.file("linked.json", linked)
	nested := `{` + head +
		`,"resources":{"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n",
			"properties":{"mode":"Incremental","templateLink":{"uri":"file://` + path + `"},"parameters":{"v":{"value":"from-a-file"}}}}},
		"outputs":{"v":{"type":"string","value":"[reference('n').outputs.v.value]"}}}`
	got = p.deploy("outer", body(nested), core.StateSucceeded)
	if at(got.body, "properties", "outputs", "v", "value") != "from-a-file" {
		t.Errorf("deployment = %s, want the output from-a-file", got.raw)
	}
	a := p.must(400, "PUT", deployments+"/gone"+version,
		`{"properties":{"mode":"Incremental","templateLink":{"uri":"`+web.URL+`/other.json?sig=token-of-the-link"}}}`)
	if !strings.Contains(a.raw, "404") || strings.Contains(a.raw, "token-of-the-link") {
		t.Errorf("response = %s, want an error with 404 and without the token", a.raw)
	}
}

func TestRequestOverridesExtensionConfigsOfLinkedParameters(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	for _, c := range []struct{ name, fileNamespace, inline string }{
		{"file-only", p.namespace, `null`},
		{"merged", p.namespace, `{"K8S":{}}`},
		{"overridden", "missing", `{"K8S":{"Namespace":{"value":"` + p.namespace + `"}}}`},
	} {
		file := p.file("parameters.json", `{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentParameters.json#",
			"contentVersion":"1.0.0.0","parameters":{},"extensionConfigs":{"k8s":{"namespace":{"value":"`+c.fileNamespace+`"}}}}`)
		template := `{` + head + `,"extensions":{"k8s":{"name":"Kubernetes","version":"1.0.0","config":{"namespace":{"type":"string"}}}},
			"resources":{"c":{"extension":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"` + c.name + `"}}}}}`
		p.deploy(c.name, `{"properties":{"template":`+template+`,"parametersLink":{"uri":"file://`+file+`"},
			"extensionConfigs":`+c.inline+`}}`, core.StateSucceeded)
	}
	if got, want := p.configMaps(), "file-only merged overridden"; got != want {
		t.Errorf("ConfigMaps = %q, want %q", got, want)
	}
}

func TestRelativeLinksResolveAgainstLinkedTemplate(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	files := map[string]string{
		"/app/modules/child.json": p.configMapTemplate("", "child"),
		"/app/main.json": `{` + head + `,"resources":{"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n",
			"properties":{"mode":"Incremental","templateLink":{"relativePath":"modules/child.json"}}}},
			"outputs":{"uri":{"type":"string","value":"[deployment().properties.templateLink.uri]"}}}`,
	}
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = w.Write([]byte(files[r.URL.Path]))
	}))
	t.Cleanup(web.Close)
	uri := web.URL + "/app/main.json"
	request := `{"properties":{"templateLink":{"uri":"` + uri + `?sig=token-of-the-link"}}}`
	changes, _ := p.preview("relative", request)
	wantKinds(t, "preview", changes, map[string]string{"core/ConfigMap/child": "Create"})
	for _, got := range []response{p.deploy("relative", request, core.StateSucceeded), p.apply("relative", request, "succeeded")} {
		if output := at(got.body, "properties", "outputs", "uri", "value"); output != uri {
			t.Errorf("templateLink.uri = %v, want %s without the token", output, uri)
		}
	}
	if got := p.configMaps(); got != "child" {
		t.Errorf("ConfigMaps = %q, want child", got)
	}
}
