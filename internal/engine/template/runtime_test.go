package template

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/engine/extensionid"
)

// If an import's configuration refers to a resource, every resource of the import depends on that resource.
// Until it is deployed, the scope has no ID.
func TestImportWaitsForResourcesInItsConfiguration(t *testing.T) {
	p, err := planOf(t, `{"contentVersion":"1","languageVersion":"2.0",
	 "imports":{"base":{"provider":"Kubernetes","config":{"namespace":"n"}},
	  "k":{"provider":"Kubernetes","config":{"scope":{"type":"AzureResourceManager","id":"[reference('owner').id]"},"namespace":"n"}}},
	 "resources":{"x":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"x"}}},
	  "owner":{"import":"base","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"owner"}}}}}`, Options{})
	if err != nil {
		t.Fatal(err)
	}
	x, owner := p.Resources[0], p.Resources[1]
	if len(x.DependsOn) != 1 || x.DependsOn[0] != owner {
		t.Errorf("x depends on %v, want only owner", x.DependsOn)
	}
	if diff := cmp.Diff([]string{"/scope/id"}, x.Extension.Unknown); diff != "" {
		t.Errorf("unknown (-want +got):\n%s", diff)
	}
	if s, err := x.Extension.Scope(x.Extension.Config); err != nil || s.Type != ScopeAzure || s.ID != "" {
		t.Errorf("scope before the deployment = %+v, %v; want an Azure scope without an ID", s, err)
	}
	if id, known, err := p.ExtensionID(x, nil); err != nil || !known || id.Get(extensionid.KeyName) != "x" {
		t.Errorf("extensionid.ID = %s, %v, %v; want a known ID with the name x before owner is deployed", id, known, err)
	}
	config, err := p.Configuration(x.Extension, fakeRuntime{"owner": {"id": "/subscriptions/s/c"}})
	if err != nil {
		t.Fatal(err)
	}
	if s, err := x.Extension.Scope(config); err != nil || s.ID != "/subscriptions/s/c" {
		t.Errorf("scope during the deployment = %+v, %v; want the ID of owner", s, err)
	}
}

func TestExtensionConfigsAreResolvedAndPassedToModules(t *testing.T) {
	text := `{"contentVersion":"1","languageVersion":"2.2-experimental","parameters":{"pw":{"type":"securestring","defaultValue":"KUBE"}},
	 "extensions":{"k8s":{"name":"Kubernetes","version":"1","config":{"kubeConfig":{"type":"secureString"},
	   "namespace":{"type":"string","defaultValue":"d"}}},
	  "az":{"name":"AzureResourceManager","version":"1"}},
	 "resources":{"s":{"extension":"az","type":"My.Rp/t","apiVersion":"1","name":"n"},
	  "m":{"type":"Microsoft.Resources/deployments","apiVersion":"1","name":"m","properties":{"expressionEvaluationOptions":{"scope":"inner"},
	   "extensionConfigs":{"k8s":"[extensions('k8s').config]"},
	   "template":{"contentVersion":"1","languageVersion":"2.2-experimental",
	     "extensions":{"k8s":{"name":"Kubernetes","version":"1","config":{"kubeConfig":{"type":"secureString"},
	       "namespace":{"type":"string"}}}},"resources":{}}}}}}`
	o := Options{At: "/subscriptions/s/resourceGroups/g"}
	p, err := planOf(t, text, o)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]string{"kubeConfig"}, p.Extensions[0].Missing); diff != "" || p.Resources[0].Extension != nil {
		t.Errorf("missing (-want +got):\n%s", diff)
	}
	o.ExtensionConfigs = map[string]map[string]any{
		"K8S": {"kubeconfig": map[string]any{"keyVaultReference": map[string]any{"keyVault": map[string]any{"id": "/v"}, "secretName": "s"}}},
	}
	if _, err := planOf(t, text, o); err == nil || !strings.Contains(err.Error(), "k8s.kubeconfig refers to a key vault") {
		t.Errorf("got %v, want an error about the unresolved reference", err)
	}
	if err := resolveConfig("K8S", o.ExtensionConfigs["K8S"], func(q Query) (any, error) { return "from " + q.ID, nil }); err != nil {
		t.Fatal(err)
	}
	if p, err = planOf(t, text, o); err != nil {
		t.Fatal(err)
	}
	n, err := p.Nested(p.Resources[1], nil)
	if err != nil {
		t.Fatal(err)
	}
	s, err := n.Extensions[0].Scope(n.Extensions[0].Config)
	diff := cmp.Diff(&Scope{Type: ScopeUserOwned, KubeConfig: "from /v", Secure: true}, s)
	if diff != "" || err != nil || n.Extensions[0].Config["namespace"] != "d" {
		t.Errorf("inherited: %v %v (-want +got):\n%s", err, n.Extensions[0].Config, diff)
	}
	o.ExtensionConfigs = map[string]map[string]any{"k9s": {}}
	if _, err := planOf(t, text, o); err == nil ||
		!strings.Contains(err.Error(), `"k9s", which is not an extension of the template; did you mean "k8s"?`) {
		t.Errorf("got %v, want an unknown alias error that suggests k8s", err)
	}
}

func TestResourceOptionsAreParsedAndValidated(t *testing.T) {
	p, err := planOf(t, symbolic(`"resources":{"a":{"import":"k","type":"t@v1","@options":{"onlyIfNotExists":[],"retryOn":[["A","B"],3],
	 "waitUntil":["[lambda('r', equals(lambdaVariables('r').status, 'up'))]","PT1M30S"]}},
	 "bad":{"import":"k","type":"t@v1","@options":{"waitFor":[]}}}`), Options{})
	if err != nil {
		t.Fatal(err)
	}
	o, err := p.Options(p.Resources[0])
	if err != nil {
		t.Fatal(err)
	}
	if !o.OnlyIfNotExists || o.RetryCount != 3 || len(o.RetryOn) != 2 || !o.WaitUntil || o.MaxWait != 90*time.Second {
		t.Errorf("got options %+v, want onlyIfNotExists, 3 retries on 2 codes and a wait of 90s", o)
	}
	for status, want := range map[string]bool{"up": true, "down": false} {
		if got, err := p.Ready(p.Resources[0], o, map[string]any{"status": status}, fakeRuntime{}); err != nil || got != want {
			t.Errorf("status %s: Ready = %v, %v; want %v", status, got, err, want)
		}
	}
	if _, err := p.Options(p.Resources[1]); err == nil || !strings.Contains(err.Error(), `no option "waitFor"`) {
		t.Errorf("got %v, want an error about the unknown option", err)
	}
}

func TestPartialPlanToleratesUnknownParameters(t *testing.T) {
	text := symbolic(`"parameters":{"n":{"type":"int"},"s":{"type":"string"}},"resources":{
	 "l":{"copy":{"name":"c","count":"[parameters('n')]"},"import":"k","type":"t@v1",
	   "properties":{"metadata":{"name":"[format('x{0}',copyIndex())]"}}},
	 "i":{"condition":"[equals(parameters('s'),'y')]","import":"k","type":"t@v1","properties":{"metadata":{"name":"i"}}}},
	 "outputs":{"known":{"type":"int","value":1},"late":{"type":"string","value":"[parameters('s')]"}}`)
	o := Options{Partial: true, Parameters: map[string]any{"n": Unknown, "s": Unknown}}
	p, err := planOf(t, text, o)
	if err != nil {
		t.Fatal(err)
	}
	if len(p.Resources) != 2 || !p.Resources[0].Uncertain || !p.Resources[1].Uncertain {
		t.Fatalf("got resources %+v, want two uncertain ones", p.Resources)
	}
	if _, known, err := p.ExtensionID(p.Resources[0], nil); known || err != nil {
		t.Errorf("ID in an uncertain loop: known = %v, error %v; want unknown and no error", known, err)
	}
	outs, unknown, err := p.KnownOutputs()
	if err != nil || len(outs) != 1 || len(unknown) != 1 || unknown[0] != "late" {
		t.Errorf("got outputs %v, unknown %v, error %v; want one output and late unknown", outs, unknown, err)
	}
	o.Partial = false
	if _, err := planOf(t, text, o); err == nil || !strings.Contains(err.Error(), "must be known before the deployment starts") &&
		!strings.Contains(err.Error(), "needs the state") {
		t.Errorf("without Partial: got %v, want an error about the unknown value", err)
	}
}

// External resources are queried by ID and list*() functions by name. An error of the runtime is returned
// unchanged.
func TestQueriesAreSentToTheRuntime(t *testing.T) {
	p, err := planOf(t, symbolic(`"resources":{"a":{"type":"My.Rp/t","apiVersion":"7","name":"n"}},
	 "outputs":{"own":{"type":"string","value":"[listKeys('a','8').key]"},"far":{"type":"string",
	   "value":"[reference('/subscriptions/s/providers/My.Rp/u/v','9','full').kind]"}}`),
		Options{At: "/subscriptions/s/resourceGroups/g"})
	if err != nil {
		t.Fatal(err)
	}
	rt := &recordingQuerier{}
	outs, err := p.Outputs(rt)
	if err != nil || outs[0].Value != "K" || outs[1].Value != "far" {
		t.Errorf("Outputs = %v, %v; want K and far", outs, err)
	}
	want := []Query{{Function: "listKeys", Resource: p.Resources[0], ID: "/subscriptions/s/resourceGroups/g/providers/My.Rp/t/n",
		APIVersion: "8"},
		{Function: "reference", ID: "/subscriptions/s/providers/My.Rp/u/v", APIVersion: "9", Full: true}}
	if len(rt.queries) != 2 || rt.queries[0].ID != want[0].ID || rt.queries[0].Resource != want[0].Resource ||
		rt.queries[0].Function != "listKeys" || rt.queries[0].APIVersion != "8" ||
		rt.queries[1].ID != want[1].ID || !rt.queries[1].Full || rt.queries[1].Resource != nil {
		t.Errorf("got queries %+v, want %+v", rt.queries, want)
	}
	rt.err = errLive
	if _, err := p.Outputs(rt); err != errLive {
		t.Errorf("got %v, want the runtime's error unchanged", err)
	}
}

type recordingQuerier struct {
	fakeRuntime
	queries []Query
	err     error
}

func (q *recordingQuerier) Query(x Query) (any, error) {
	q.queries = append(q.queries, x)
	return map[string]any{"key": "K", "kind": "far"}, q.err
}
