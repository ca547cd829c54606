package template

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/engine/extensionid"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// scopedImportTemplate has an import with a scope and a namespace. The placeholder is the field that names the
// provider.
const scopedImportTemplate = `{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#",
	"contentVersion":"1.0.0.0","languageVersion":"2.0",
 "parameters":{"aks":{"type":"string","metadata":{"resourceType":"Microsoft.ContainerService/managedClusters@2022-04-01"}}},
 "imports":{"k8s":{%s,"version":"1.0.0","config":{"scope":{"type":"AzureResourceManager","id":"[parameters('aks')]"},
   "namespace":"default"}}},
 "resources":{"res1":{"import":"k8s","type":"apps/Deployment@v1",
  "id":"/planes/Kubernetes/import.namespace/default/type/apps%%2FDeployment/properties.metadata.name/web",
  "properties":{"metadata":{"name":"web"}}}}}`

const cluster = "/subscriptions/s/resourceGroups/g/providers/Microsoft.ContainerService/managedClusters/c1"

func planOf(t *testing.T, text string, o Options) (*Expansion, error) {
	t.Helper()
	tpl, err := Parse([]byte(text))
	if err != nil {
		return nil, err
	}
	return tpl.Expand(o)
}

func TestImportProvidesScopeAndNamespace(t *testing.T) {
	for _, provider := range []string{`"provider":"Kubernetes"`, `"type":"Kubernetes"`, `"name":"Kubernetes"`} {
		p, err := planOf(t, fmt.Sprintf(scopedImportTemplate, provider), Options{Parameters: map[string]any{"aks": cluster}})
		if err != nil {
			t.Fatal(err)
		}
		x := p.Resources[0].Extension
		s, err := x.Scope(x.Config)
		if err != nil {
			t.Fatal(err)
		}
		diff := cmp.Diff(&Scope{Type: ScopeAzure, ID: cluster}, s)
		if diff != "" || x.Alias != "k8s" || x.Provider != "Kubernetes" || x.Config["namespace"] != "default" {
			t.Errorf("import %+v (-want +got):\n%s", x, diff)
		}
		id, known, err := p.ExtensionID(p.Resources[0], nil)
		if err != nil || !known ||
			id.String() != "/planes/Kubernetes/import.namespace/default/type/apps%2FDeployment/properties.metadata.name/web" {
			t.Errorf("extensionid.ID = %s, %v, %v; want Deployment web in namespace default", id, known, err)
		}
	}
}

func TestUnknownImportAliasIsRejected(t *testing.T) {
	_, err := Parse([]byte(strings.Replace(fmt.Sprintf(scopedImportTemplate, `"provider":"Kubernetes"`), `"import":"k8s"`,
		`"import":"k9s"`, 1)))
	if err == nil || !strings.Contains(err.Error(), `no import has the alias "k9s" (k8s)`) ||
		!strings.Contains(err.Error(), "resources.res1.import (line 6, column") {
		t.Errorf("got %v, want an unknown alias error at resources.res1.import", err)
	}
}

func TestExtensionIDsRoundTripAndAreUnique(t *testing.T) {
	for _, name := range []string{"web", "a/b", "a%2Fb", "100%", "x.y.z", "ü ß", "a b", "(*)", ".", ".."} {
		id := extensionid.ID{Provider: "Kubernetes", Parts: []extensionid.Part{
			{Key: extensionid.KeyNamespace, Value: "n." + name},
			{Key: extensionid.KeyType, Value: "apps/Deployment"},
			{Key: extensionid.KeyName, Value: name},
		}}
		back, err := extensionid.Parse(id.String())
		if err != nil {
			t.Errorf("%s: unexpected error: %v", id, err)
			continue
		}
		if diff := cmp.Diff(id, back); diff != "" {
			t.Errorf("%s (-want +got):\n%s", id, diff)
		}
	}
	a, _ := extensionid.Parse("/planes/kubernetes/type/apps%2Fdeployment/import.namespace/n/properties.metadata.name/web")
	b, _ := extensionid.Parse("/Planes/Kubernetes/Import.Namespace/n/TYPE/apps%2FDeployment/properties.metadata.name/web")
	c, _ := extensionid.Parse("/planes/Kubernetes/import.namespace/n/type/apps%2FDeployment/properties.metadata.name/Web")
	if !a.Equal(b) || a.Equal(c) {
		t.Error("wrong result of Equal: want case ignored in the provider, keys and type, but not in names")
	}
	for _, bad := range []string{
		"", "/planes/K", "/planes/K/type", "planes/K/type/t", "/planes/K/type/t/type/u", "/planes/K/type/%zz",
		"/planes/K/name/x", "/planes/K/type//name/x",
	} {
		if id, err := extensionid.Parse(bad); err == nil {
			t.Errorf("extensionid.Parse(%q) = %v, want an error", bad, id)
		}
	}
	// The IDs of random resources are equal if and only if their provider, namespace, type and name are equal.
	rnd := rand.New(rand.NewPCG(1, 2))
	pick := func(of ...string) string { return of[rnd.IntN(len(of))] }
	byID, byTuple := map[string]string{}, map[string]string{}
	for range 1000 {
		provider, typ := "Kubernetes", pick("core/Secret", "core/ConfigMap", "apps/Deployment", "Secret")
		ns, name := pick("a", "b", "a.b", "a/b"), pick("x", "y", "x/y", "x%2Fy", "import.namespace")+pick("", "1", "2", "/type/core")
		body := map[string]any{"metadata": map[string]any{"name": name}}
		config := map[string]any{"namespace": ns}
		if rnd.IntN(2) == 0 { // Set the same namespace in the body instead.
			body["metadata"].(map[string]any)["namespace"], config["namespace"] = ns, "other"
		}
		id, err := extensionid.New(provider, typ, config, body, "")
		if err != nil {
			t.Fatal(err)
		}
		tuple := strings.Join([]string{provider, ns, extensionid.KubernetesType(typ), name}, "\x00")
		if other, ok := byID[id.Key()]; ok && other != tuple {
			t.Fatalf("%q and %q have the same ID, want different IDs", other, tuple)
		}
		if other, ok := byTuple[tuple]; ok && other != id.Key() {
			t.Fatalf("%q has two IDs, want one", tuple)
		}
		byID[id.Key()], byTuple[tuple] = tuple, id.Key()
	}
}

// The namespace comes from the body, then from the import. If both lack one, the error mentions both. The ID of
// a cluster-scoped kind has no namespace.
func TestNamespaceComesFromBodyThenImport(t *testing.T) {
	for name, c := range map[string]struct {
		typ, config, body, want string
	}{
		"body first":     {"core/Secret", "c", "b", "/planes/Kubernetes/import.namespace/b/type/core%2FSecret/properties.metadata.name/x"},
		"then config":    {"Secret", "c", "", "/planes/Kubernetes/import.namespace/c/type/core%2FSecret/properties.metadata.name/x"},
		"neither":        {"core/Secret", "", "", ""},
		"cluster-scoped": {"core/Namespace", "c", "", "/planes/Kubernetes/type/core%2FNamespace/properties.metadata.name/x"},
	} {
		id, err := extensionid.New("Kubernetes", c.typ, map[string]any{"namespace": c.config},
			map[string]any{"metadata": map[string]any{"name": "x", "namespace": c.body}}, "")
		if c.want == "" {
			if err == nil || !strings.Contains(err.Error(), "metadata.namespace") || !strings.Contains(err.Error(), "config.namespace") {
				t.Errorf("%s: got %v, want an error that mentions metadata.namespace and config.namespace", name, err)
			}
			continue
		}
		if err != nil || id.String() != c.want {
			t.Errorf("%s: got %s, %v; want %s", name, id, err, c.want)
		}
	}
}

func TestExtensionKeyFastPathMatchesParsing(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"Kubernetes", "type", "TYPE", "Type", "import.namespace", "properties.metadata.name",
		"apps%2FDeployment", "core%2fConfigMap", "%41", "a", "B", "%C3%84", "%c3%84", "Ä",
		"%", "%2", "%2F", "%25", "+", "$", "-._~", "", "x%20Y", "\u017f"})
	fuzztest.Check(t, func(t *rapid.T) {
		segments := rapid.SliceOfN(pieces, 0, 9).Draw(t, "segments")
		text := rapid.SampledFrom([]string{"/planes/", "/Planes/", "/plane/", "planes/"}).Draw(t, "prefix") + strings.Join(segments, "/")
		got, ok := extensionid.Key(text)
		id, err := extensionid.Parse(text)
		if ok != (err == nil) || ok && got != id.Key() {
			t.Fatalf("extensionid.Key(%q) = %q, %t; want the result of parsing: %q, %v", text, got, ok, id.Key(), err)
		}
	})
}

func TestExtensionIDIsTheSameBeforeAndDuringDeployment(t *testing.T) {
	p, err := planOf(t, symbolic(`"parameters":{"on":{"type":"bool","defaultValue":true}},"resources":{
	 "a":{"condition":"[parameters('on')]","import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"a"}}},
	 "m":{"copy":{"name":"l","count":3},"import":"k","type":"core/ConfigMap@v1",
	   "properties":{"metadata":{"name":"[format('m{0}',copyIndex())]"},"v":"[reference('a').x]"}},
	 "n":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[reference('a').x]"}}}}`), Options{})
	if err != nil {
		t.Fatal(err)
	}
	rt := fakeRuntime{"a": {"x": "late"}}
	for _, r := range p.Resources {
		before, known, err := p.ExtensionID(r, nil)
		if err != nil {
			t.Fatal(err)
		}
		after, _, err := p.ExtensionID(r, rt)
		if err != nil {
			t.Fatal(err)
		}
		if r.Symbol == "n" {
			if known || after.Get(extensionid.KeyName) != "late" {
				t.Errorf("%s: known = %v, final ID %s; want unknown at first and then the name late", r.Symbol, known, after)
			}
			continue
		}
		if !known || !before.Equal(after) {
			t.Errorf("%s: got %s before the deployment (known: %v), want %s", r.Symbol, before, known, after)
		}
	}
}

func TestPlanDoesNotDependOnKeyOrder(t *testing.T) {
	entries := []string{
		`"a":{"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"a"}}}`,
		`"b":{"type":"core/Secret@v1","dependsOn":["a"],"import":"k","properties":{"metadata":{"name":"b"},"x":"[reference('c').v]"}}`,
		`"c":{"properties":{"metadata":{"name":"c"}},"import":"k","type":"core/Secret@v1"}`,
	}
	var first string
	for _, order := range [][]int{{0, 1, 2}, {2, 1, 0}, {1, 2, 0}} {
		p, err := planOf(t, symbolic(`"resources":{`+entries[order[0]]+","+entries[order[1]]+","+entries[order[2]]+`}`), Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		for _, r := range p.Resources {
			id, _, err := p.ExtensionID(r, nil)
			if err != nil {
				t.Fatal(err)
			}
			got[id.String()] = r.Symbol
			if r.Symbol == "b" && len(r.DependsOn) != 2 {
				t.Errorf("b depends on %d resources, want 2", len(r.DependsOn))
			}
		}
		if text := fmt.Sprint(got); first == "" {
			first = text
		} else if text != first {
			t.Errorf("want IDs %s in every order, got %s", first, text)
		}
	}
}

const deletionTemplate = `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
 "imports":{"k8s":{"type":"Kubernetes","version":"1.0.0","config":{"scope":{"type":"AzureResourceManager","id":"` + cluster + `"}%s}}},
 "resources":{%s},
 "deletedResources":[%s]}`

// A template may have both resources and deletedResources, but planning rejects a resource that is in both.
func TestDeletedResourcesAreParsedAndValidated(t *testing.T) {
	web := `{"import":"k8s","id":"/planes/Kubernetes/import.namespace/default/type/apps%2FDeployment/properties.metadata.name/web"}`
	known := strings.Replace(web, `"import"`, `"identity":{"cluster":"u","uid":"v"},"import"`, 1)
	res := func(name string) string {
		return `"r":{"import":"k8s","type":"apps/deployment@v1","properties":{"metadata":{"name":"` + name + `"}}}`
	}
	p, err := planOf(t, fmt.Sprintf(deletionTemplate, "", "", web), Options{})
	if err != nil {
		t.Fatal(err)
	}
	d := p.Deleted[0]
	if d.Type != "apps/Deployment" || d.Name != "web" || d.Namespace != "default" || d.Extension.Alias != "k8s" || d.Identity != nil {
		t.Errorf("got deletion %+v, want Deployment default/web of import k8s without an identity", d)
	}
	p, err = planOf(t, fmt.Sprintf(deletionTemplate, `,"namespace":"default"`, res("other"), known), Options{})
	if err != nil || len(p.Resources) != 1 || p.Deleted[0].Identity["uid"] != "v" {
		t.Errorf("want one resource and a deletion with uid v, got another plan or error %v", err)
	}
	for name, c := range map[string]struct{ text, want string }{
		"in both": {fmt.Sprintf(deletionTemplate, `,"namespace":"default"`, res("web"), web), "deployed or deleted, not both"},
		"twice": {fmt.Sprintf(deletionTemplate, "", "", web+","+strings.Replace(web, "Deployment", "deployment", 1)),
			"appears twice in deletedResources"},
		"unknown alias": {fmt.Sprintf(deletionTemplate, "", "", strings.Replace(web, `"k8s"`, `"k"`, 1)), `no import has the alias "k" (k8s)`},
		"other provider": {fmt.Sprintf(deletionTemplate, "", "", strings.Replace(web, "/planes/Kubernetes", "/planes/Other", 1)),
			"the ID belongs to provider Other"},
		"no id":  {fmt.Sprintf(deletionTemplate, "", "", `{"import":"k8s"}`), "must have an id"},
		"bad id": {fmt.Sprintf(deletionTemplate, "", "", `{"import":"k8s","id":"web"}`), "must start with /planes/"},
	} {
		if _, err := planOf(t, c.text, Options{}); err == nil || !strings.Contains(err.Error(), c.want) ||
			!strings.Contains(err.Error(), "(line ") {
			t.Errorf("%s: got %v, want %q with a position", name, err, c.want)
		}
	}
}

// The type of a scope determines its fields. Every error includes a line and a column.
func TestScopeIsValidatedByType(t *testing.T) {
	imp := func(config string) string {
		return `{"contentVersion":"1","languageVersion":"2.0","parameters":{"kc":{"type":"securestring","defaultValue":"KUBECONFIG"}},` +
			`"imports":{"k":{"provider":"Kubernetes","config":` + config + `}},"resources":{}}`
	}
	for config, want := range map[string]string{
		`{"scope":{"type":"AzureResourceManager"}}`:           `has no id (a string)`,
		`{"scope":{"type":"AzureResourceManager","id":3}}`:    `must be a string, got int`,
		`{"scope":{"type":"AzureResourceManager","id":"c1"}}`: `must start with /`,
		`{"scope":{"type":"Moon","id":"/x"}}`:                 `has the invalid type "Moon": use AzureResourceManager, UserOwned or Radial`,
		`{"scope":{"type":"Radial","id":"/x","extra":1}}`:     `has an unknown property "extra"`,
		`{"scope":"x"}`:             `must be an object with type`,
		`{"clusterType":"Managed"}`: `no managedClusterId`,
		`{"scope":{"type":"Radial","id":"/x"},"credentialType":"Guest"}`: `must be Admin or User`,
	} {
		if _, err := planOf(t, imp(config), Options{}); err == nil || !strings.Contains(err.Error(), want) ||
			!strings.Contains(err.Error(), "imports.k") || !strings.Contains(err.Error(), "(line 1, column ") {
			t.Errorf("%s: got %v, want %q", config, err, want)
		}
	}
	for config, want := range map[string]*Scope{
		`{"clusterType":"Managed","managedClusterId":"/c","credentialType":"User"}`: {Type: ScopeAzure, ID: "/c", CredentialType: "User"},
		`{"scope":{"type":"userowned","kubeConfig":"[parameters('kc')]"}}`: {Type: ScopeUserOwned,
			KubeConfig: "KUBECONFIG", Secure: true},
		`{"scope":{"type":"UserOwned","kubeConfig":"text"}}`: {Type: ScopeUserOwned, KubeConfig: "text"},
		`{"kubeconfig":"[parameters('kc')]","namespace":"n","clusterType":"Custom"}`: {Type: ScopeUserOwned,
			KubeConfig: "KUBECONFIG", Secure: true},
		`{"kubeConfig":"","namespace":"n"}`: nil,
	} {
		p, err := planOf(t, imp(config), Options{})
		if err != nil {
			t.Errorf("%s: unexpected error: %v", config, err)
			continue
		}
		got, err := p.Extensions[0].Scope(p.Extensions[0].Config)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v (-want +got):\n%s", config, err, diff)
		}
	}
}

func TestExistingResourcesAreMarkedAndCanBeDependencies(t *testing.T) {
	p, err := planOf(t,
		symbolic(`"resources":{"e":{"existing":true,"import":"k","type":"core/Secret@v1","properties":{"metadata":{"name":"e"}}},
	 "a":{"existing":true,"type":"My.Rp/t","apiVersion":"1","name":"x","resourceGroup":"other"},
	 "b":{"type":"My.Rp/t","apiVersion":"1","name":"x","properties":{"v":"[reference('e').data]"}}}`),
		Options{At: "/subscriptions/s/resourceGroups/g"})
	if err != nil {
		t.Fatal(err)
	}
	if !p.Resources[0].Existing || !p.Resources[1].Existing || p.Resources[2].Existing {
		t.Errorf("got resources %+v, want only e and a marked as existing", p.Resources)
	}
	if got := p.Resources[1].ResourceID; got != "/subscriptions/s/resourceGroups/other/providers/My.Rp/t/x" {
		t.Errorf("got ID %s, want My.Rp/t/x in group other", got)
	}
	if d := p.Resources[2].DependsOn; len(d) != 1 || d[0] != p.Resources[0] {
		t.Errorf("b depends on %v, want only the existing resource e", d)
	}
}
