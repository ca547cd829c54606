//go:build integration

package deployment_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/engine/template"
)

// preview returns the predicted changes, keyed by type and name, and the response.
func (p *plane) preview(name, body string) (map[string]map[string]any, response) {
	p.Helper()
	a := p.must(200, "POST", deployments+"/"+name+"/whatIf"+version, body)
	out := map[string]map[string]any{}
	list, _ := at(a.body, "properties", "changes").([]any)
	for _, c := range list {
		id := asString(at(c, "resourceId"))
		if id == "" {
			out[asString(at(c, "symbolicName"))] = c.(map[string]any)
			continue
		}
		kind := id[strings.LastIndex(id[:strings.LastIndex(id, "/")], "/")+1:]
		if strings.HasPrefix(id, "/planes/Kubernetes/") {
			x, err := extensionid.Parse(id)
			if err != nil {
				p.Fatal(err)
			}
			kind = x.Get(extensionid.KeyType) + "/" + x.Get(extensionid.KeyName)
		}
		out[kind] = c.(map[string]any)
	}
	return out, a
}

func kinds(changes map[string]map[string]any) map[string]string {
	out := map[string]string{}
	for k, c := range changes {
		out[k] = asString(c["changeType"])
	}
	return out
}

func wantKinds(t *testing.T, what string, got map[string]map[string]any, want map[string]string) {
	t.Helper()
	a, _ := json.Marshal(kinds(got))
	b, _ := json.Marshal(want)
	if string(a) != string(b) {
		t.Errorf("%s: changes are %s, want %s", what, a, b)
	}
}

// Preview compares with the live state, across planes and nested deployments.
func TestPreviewPredictsChangesWithoutWriting(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	params := []string{"name", `"shop"`, "password", `"` + password + `"`}
	first, raw := p.preview("shop", body(p.shop(), params...))
	wantKinds(t, "before the deployment", first, map[string]string{
		"applications/shop": "Create", "redisCaches/cache": "Create", "core/ConfigMap/shop": "Create",
		"core/ConfigMap/shop-deep": "Create", "core/Secret/shop": "Create",
	})
	wantNoSecrets(t, "preview", []byte(raw.raw), password)
	list, err := p.client.CoreV1().ConfigMaps(p.namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil || hasConfigMap(list.Items, "shop") {
		t.Errorf("preview created a ConfigMap, or listing failed: %v", err)
	}
	p.must(404, "GET", group+"/providers/Applications.Core/applications/shop"+ucp, "")
	p.must(404, "GET", deployments+"/shop"+version, "")

	p.deploy("shop", body(p.shop(), params...), core.StateSucceeded)
	versions := p.versions()
	same, _ := p.preview("shop", body(p.shop(), params...))
	wantKinds(t, "after the deployment", same, map[string]string{
		// The cache's host is known only during deployment, so the ConfigMap cannot be predicted.
		"applications/shop": "NoChange", "redisCaches/cache": "NoChange", "core/ConfigMap/shop": "Deploy",
		"core/ConfigMap/shop-deep": "NoChange", "core/Secret/shop": "NoChange",
	})
	if got := p.versions(); got != versions {
		t.Errorf("preview changed the resource versions from %s to %s", versions, got)
	}

	t.Run("Modify names the properties", func(t *testing.T) {
		changed := strings.NewReplacer(`"data":{"a":"b"}`, `"data":{"a":"c","new":"x"}`, `"size":"[string(parameters('size'))]"`, `"size":"9"`).
			Replace(p.shop())
		got, _ := p.preview("shop", body(changed, "name", `"shop"`, "password", `"another"`))
		wantKinds(t, "changed", got, map[string]string{
			"applications/shop": "NoChange", "redisCaches/cache": "NoChange", "core/ConfigMap/shop": "Modify",
			"core/ConfigMap/shop-deep": "Modify", "core/Secret/shop": "Modify",
		})
		delta, _ := json.Marshal(got["core/ConfigMap/shop-deep"]["delta"])
		if string(delta) != `[{"after":"c","before":"b","path":"data.a","propertyChangeType":"Modify"},`+
			`{"after":"x","path":"data.new","propertyChangeType":"Create"}]` {
			t.Errorf("delta = %s, want data.a modified and data.new created", delta)
		}
		secret, _ := json.Marshal(got["core/Secret/shop"]["delta"])
		if !strings.Contains(string(secret), `"path":"data.password"`) || strings.Count(string(secret), "[secret]") != 2 {
			t.Errorf("the Secret's delta = %s, want data.password with both values redacted", secret)
		}
	})
	t.Run("Ignore and Delete", func(t *testing.T) {
		in := "/planes/Kubernetes/import.namespace/" + p.namespace + "/type/core%2FConfigMap/properties.metadata.name/"
		smaller := `{` + head + `,` + p.k8s() +
			`,"resources":{"read":{"existing":true,"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"shop"}}}},
			"deletedResources":[{"import":"k8s","id":"` + in + `shop-deep"},{"import":"k8s","id":"` + in + `never"}]}`
		got, _ := p.preview("shop", body(smaller))
		wantKinds(t, "a smaller template", got, map[string]string{
			"applications/shop": "Ignore", "redisCaches/cache": "Ignore", "core/ConfigMap/shop": "Ignore", "core/Secret/shop": "Ignore",
			"core/ConfigMap/shop-deep": "Delete", "core/ConfigMap/never": "NoChange",
		})
	})
	t.Run("resultFormat", func(t *testing.T) {
		send := strings.Replace(body(p.shop(), params...), `"mode":"Incremental"`,
			`"mode":"Incremental","whatIfSettings":{"resultFormat":"ResourceIdOnly"}`, 1)
		got, _ := p.preview("shop", send)
		for name, c := range got {
			if c["after"] != nil || c["before"] != nil || c["delta"] != nil {
				t.Errorf("%s has payloads, want only its id", name)
			}
		}
		p.must(400, "POST", deployments+"/shop/whatIf"+version, strings.Replace(send, "ResourceIdOnly", "Everything", 1))
	})
	if got := p.versions(); got != versions {
		t.Errorf("preview changed the resource versions from %s to %s", versions, got)
	}
}

// versions returns the resource versions and entity tags of the shop template's resources.
func (p *plane) versions() string {
	p.Helper()
	var out strings.Builder
	maps, err := p.client.CoreV1().ConfigMaps(p.namespace).List(p.Context(), metav1.ListOptions{})
	if err != nil {
		p.Fatal(err)
	}
	for _, m := range maps.Items {
		if m.Name != "kube-root-ca.crt" {
			out.WriteString(m.Name + m.ResourceVersion + " ")
		}
	}
	secrets, err := p.client.CoreV1().Secrets(p.namespace).List(p.Context(), metav1.ListOptions{})
	if err != nil {
		p.Fatal(err)
	}
	for _, m := range secrets.Items {
		out.WriteString(m.Name + m.ResourceVersion + " ")
	}
	for _, id := range []string{"/providers/Applications.Core/applications/shop", "/providers/Applications.Datastores/redisCaches/cache"} {
		out.WriteString(p.must(200, "GET", group+id+ucp, "").header.Get("ETag") + " ")
	}
	return out.String()
}

// missingAzureClusters is a resolver that reports every Azure scope as not found.
type missingAzureClusters struct{ extension.Resolver }

func (a missingAzureClusters) Resolve(
	ctx context.Context, cache *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	if s.Type == template.ScopeAzure {
		return nil, core.Errorf(core.CodeNotFound, "%s does not exist", s.ID)
	}
	return a.Resolver.Resolve(ctx, cache, s, secrets)
}

func TestPreviewPredictsCreateInMissingCluster(t *testing.T) {
	t.Parallel()
	p := newPlane(t, func(p *plane) { p.resolver = missingAzureClusters{p.resolver} })
	const cluster = "/subscriptions/0000/resourceGroups/rg/providers/Microsoft.ContainerService/managedClusters/c1"
	got, raw := p.preview("early",
		body(`{`+head+`,"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0",
			"config":{"namespace":"shop","scope":{"type":"AzureResourceManager","id":"`+cluster+`"}}}},
	 "resources":{"web":{"import":"k8s","type":"apps/Deployment@v1","properties":{"metadata":{"name":"web"},"spec":{"replicas":2}}}}}`))
	wantKinds(t, "missing cluster", got, map[string]string{"apps/Deployment/web": "Create"})
	web := got["apps/Deployment/web"]
	if at(web, "scope", "type") != "AzureResourceManager" || at(web, "scope", "id") != cluster {
		t.Errorf("preview = %s, want the cluster as the scope", raw.raw)
	}

	t.Run("preview and validate report the same ids as the deployment", func(t *testing.T) {
		send := body(p.shop(), "name", `"shop"`, "password", `"p"`)
		_, predicted := p.preview("shop", send)
		validated := p.must(200, "POST", deployments+"/shop/validate"+version, send)
		made := p.deploy("shop", send, core.StateSucceeded)
		ids := func(list any, name string) string {
			var out []string
			entries, _ := list.([]any)
			for _, e := range entries {
				out = append(out, asString(at(e, name)))
			}
			return strings.Join(out, "\n")
		}
		want := ids(at(made.body, "properties", "outputResources"), "id")
		if got := ids(at(predicted.body, "properties", "changes"), "resourceId"); got != want {
			t.Errorf("preview ids:\n%s\nwant:\n%s", got, want)
		}
		if got := ids(at(validated.body, "properties", "validatedResources"), "id"); got != want {
			t.Errorf("validate ids:\n%s\nwant:\n%s", got, want)
		}
	})
}

func TestPreviewWarnsAboutMissingNamespace(t *testing.T) {
	t.Parallel()
	p := newPlane(t)
	objects := func(namespace, more string) string {
		return `{` + head + `,"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"` + namespace + `"}}},
		 "resources":{"a":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"a"}}},
		  "b":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"b"},"data":{"uid":"[reference('a').metadata.uid]"}}},
		  "there":{"import":"k8s","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"there","namespace":"` +
			p.namespace + `"}}}` + more + `}}`
	}
	missing := p.namespace + "-none"
	got, _ := p.preview("lost", body(objects(missing, "")))
	wantKinds(t, "missing namespace", got,
		map[string]string{"core/ConfigMap/a": "Create", "core/ConfigMap/b": "Create", "core/ConfigMap/there": "Create"})
	for name, want := range map[string]string{"a": missing, "b": missing, "there": ""} {
		reason := asString(got["core/ConfigMap/"+name]["unsupportedReason"])
		if want == "" && reason != "" || want != "" && !strings.Contains(reason, `has no namespace "`+want+`"`) {
			t.Errorf("reason for %s = %q, want one about namespace %q", name, reason, want)
		}
	}
	valid := p.must(200, "POST", deployments+"/lost/validate"+version, body(objects(missing, "")))
	d := at(valid.body, "properties", "diagnostics", 0)
	if asString(at(d, "level")) != "Warning" || !strings.Contains(asString(at(d, "message")), missing) {
		t.Errorf("validate = %s, want a warning about the namespace", valid.raw)
	}
	end := p.deploy("lost", body(objects(missing, "")), core.StateFailed)
	if output := asString(at(end.body, "properties", "error", "message")); !strings.Contains(output, missing) {
		t.Errorf("error = %q, want it to name the namespace", output)
	}

	// There is no warning if the template creates, or might create, the namespace.
	made := p.namespace + "-made"
	for name, more := range map[string]string{
		"beside": `,"ns":{"import":"k8s","type":"core/Namespace@v1","properties":{"metadata":{"name":"` + made + `"}}}`,
		"nested": `,"n":{"type":"Microsoft.Resources/deployments","apiVersion":"2025-04-01","name":"n",
			"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"template":{` +
			head + `,` + p.k8s() +
			`,"resources":{"ns":{"import":"k8s","type":"core/Namespace@v1","properties":{"metadata":{"name":"` + made + `"}}}}}}}`,
		"unknown": `,"ns":{"import":"k8s","type":"core/Namespace@v1",
			"properties":{"metadata":{"name":"[reference('there').metadata.labels.name]"}}}`,
	} {
		got, raw := p.preview("home", body(objects(made, more)))
		if c := got["core/ConfigMap/a"]; asString(c["changeType"]) != "Create" || c["unsupportedReason"] != nil {
			t.Errorf("%s: preview = %s, want Create without a warning", name, raw.raw)
		}
	}
}
