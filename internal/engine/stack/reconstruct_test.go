package stack_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
	"github.com/radial-project/radial/internal/engine/template"
)

var update = flag.Bool("update", false, "update the golden files")

// sampleResources returns twelve resources of two providers in two scopes, and one control-plane resource.
func sampleResources() []stack.Managed {
	var list []stack.Managed
	for _, scope := range []string{"/subscriptions/1/c1", "/subscriptions/1/c2"} {
		for _, name := range []string{"a", "b", "c"} {
			list = append(list,
				stack.Managed{Affected: deploy.Affected{
					Scope: &deploy.Scope{Type: "AzureResourceManager", ID: scope}, Extension: "Kubernetes", Version: "1.0.0",
					Symbol: name, Type: "apps/Deployment", APIVersion: "v1",
					ID:     "/planes/Kubernetes/import.namespace/default/type/apps%2FDeployment/properties.metadata.name/" + name,
					Config: map[string]any{"namespace": "default"}, Identity: &deploy.Identity{ConfigID: "mark of " + scope, UID: "uid of " + name},
				}},
				stack.Managed{Affected: deploy.Affected{
					Scope: &deploy.Scope{Type: "AzureResourceManager", ID: scope}, Extension: "Shop Articles", Version: "2.1", Type: "Article",
					ID:       "/planes/Shop%20Articles/type/Article/properties.name/" + name,
					Identity: &deploy.Identity{ConfigID: "shop"}, Identifiers: json.RawMessage(`{"name":"` + name + `"}`),
				}})
		}
	}
	// Within the first scope, b depends on a. The control-plane resource depends on c.
	key := list[0].Key()
	list[2].DependsOn = []string{key}
	return append(list, stack.Managed{Affected: deploy.Affected{
		ID:         "/planes/radius/local/resourceGroups/g/providers/Applications.Datastores/redisCaches/cache",
		APIVersion: "2023-10-01-preview", DependsOn: []string{list[4].Key()},
	}})
}

func TestReconstructIsDeterministic(t *testing.T) {
	list := sampleResources()
	got, err := stack.Reconstruct(stackID, list, stack.Delete)
	if err != nil {
		t.Fatal(err)
	}
	golden := filepath.Join("testdata", "reconstructed.json")
	if *update {
		if err := os.WriteFile(golden, append(got, '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(bytes.TrimSpace(got), bytes.TrimSpace(want)) {
		t.Errorf("the template is\n%s\nwant\n%s", got, want)
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 20 {
		random.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
		again, err := stack.Reconstruct(stackID, list, stack.Delete)
		if err != nil || !bytes.Equal(again, got) {
			t.Fatalf("shuffled input produced a different template (error: %v):\n%s", err, again)
		}
	}
	// The generated template parses to the expected plan.
	parsed, err := template.Parse(got)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := parsed.Plan(template.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if len(plan.Extensions) != 4 || len(plan.Resources) != 0 || len(plan.Deleted) != 13 {
		t.Fatalf("got %d imports, %d resources and %d deletions, want 4, 0 and 13", len(plan.Extensions), len(plan.Resources), len(plan.Deleted))
	}
	deps := 0
	for _, d := range plan.Deleted {
		deps += len(d.DependsOn)
	}
	if deps != 2 {
		t.Errorf("%d dependencies, want 2", deps)
	}
}

func TestReconstructToleratesInconsistentRecords(t *testing.T) {
	// The template must be valid even if the record has expression-like strings, a cycle or an unknown
	// dependency.
	m := func(name, on string) stack.Managed {
		return stack.Managed{Affected: deploy.Affected{Scope: &deploy.Scope{Type: "Radial", ID: "[x]"}, Extension: "Kubernetes",
			DependsOn: []string{on},
			ID:        "/planes/Kubernetes/import.namespace/default/type/core%2FConfigMap/properties.metadata.name/" + name,
			Config:    map[string]any{"namespace": "[default]"}}}
	}
	a, b := m("a", ""), m("b", "")
	a.DependsOn, b.DependsOn = []string{b.Key(), "nothing"}, []string{a.Key()}
	text, err := stack.Reconstruct(stackID, []stack.Managed{a, b}, stack.Detach)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := stack.ParseGenerated(text)
	if err != nil {
		t.Fatalf("cannot parse the template: %v\n%s", err, text)
	}
	plan, err := parsed.Plan(template.Options{})
	if err != nil {
		t.Fatalf("cannot plan the template: %v\n%s", err, text)
	}
	if scope, err := plan.Extensions[0].Scope(plan.Extensions[0].Config); err != nil || scope.ID != "[x]" ||
		plan.Extensions[0].Config["namespace"] != "[default]" {
		t.Errorf("scope = %+v, %v, want the id [x] and the namespace [default] unevaluated", scope, err)
	}
	if len(plan.Deleted[0].DependsOn)+len(plan.Deleted[1].DependsOn) != 1 || !plan.Deleted[0].Detach ||
		plan.Deleted[0].Identity["owner"] != stackID.String() {
		t.Errorf("deletion = %+v, want a detach with the stack as owner and the cycle broken", plan.Deleted[0])
	}
}

func TestReconstructedTemplateKeepsRecordedValuesAsData(t *testing.T) {
	const recorded = `{"[fail('key')]":["[fail('item')]","[[x]"],"copy":[{"count":2,"input":"x","name":"n"}],"open":"[x"}`
	m := stack.Managed{Affected: deploy.Affected{Scope: &deploy.Scope{Type: "Radial", ID: "/x"}, Extension: "Things",
		ID: "/planes/Things/type/thing/properties.name/a", Identifiers: json.RawMessage(recorded)}}
	if err := json.Unmarshal([]byte(recorded), &m.Config); err != nil {
		t.Fatal(err)
	}
	text, err := stack.Reconstruct(stackID, []stack.Managed{m}, stack.Delete)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := stack.ParseGenerated(text)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := parsed.Plan(template.Options{})
	if err != nil {
		t.Fatal(err)
	}
	delete(plan.Extensions[0].Config, "scope")
	for _, v := range []any{plan.Extensions[0].Config, plan.Deleted[0].Identifiers} {
		if got, _ := json.Marshal(v); string(got) != recorded {
			t.Errorf("got %s, want %s", got, recorded)
		}
	}
}

func TestRecordAloneSufficesToRemoveStack(t *testing.T) {
	b := newFixture(t)
	b.must(templateWithImport("k", scoped, "a", "b:a"))
	raw, err := json.Marshal(b.s.record)
	if err != nil {
		t.Fatal(err)
	}
	var copied stack.Record
	if err := json.Unmarshal(raw, &copied); err != nil {
		t.Fatal(err)
	}
	for _, m := range copied.Resources {
		if m.Scope.ID != "/c/1" || m.Identity.ConfigID != "cluster-1" || m.Identity.UID == "" {
			t.Errorf("resource = %+v, want scope /c/1, cluster-1 and a uid", m)
		}
	}
	fresh := newFixture(t)
	fresh.w, fresh.s = b.w, &session{record: copied}
	fresh.m = stack.New(stack.Options{Engine: deploy.New(deploy.EngineOptions{Resolver: b.w})})
	out, err := fresh.m.Remove(t.Context(), fresh.s, stack.Removal{Request: fresh.request(""), Unmanage: stack.Delete})
	if err != nil || !out.Removed || fresh.objects() != "" || fresh.calls("delete") != "b a" {
		t.Errorf("Remove = %+v, %v with objects %q, want b and then a deleted", out, err, fresh.objects())
	}
}

func TestScopeOwnerAndNamespaceAreDeletedLast(t *testing.T) {
	inside := stack.Managed{Affected: deploy.Affected{Scope: &deploy.Scope{
		Type: "Radial", ID: "/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/Dev",
	}, Extension: "Kubernetes",
		ID: "/planes/Kubernetes/import.namespace/z/type/core%2FConfigMap/properties.metadata.name/a"}}
	owner := stack.Managed{
		Affected: deploy.Affected{
			ID: "/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/dev", APIVersion: "2023-10-01-preview",
		},
	}
	space := inside
	space.ID = "/planes/Kubernetes/type/core%2FNamespace/properties.metadata.name/z"
	text, err := stack.Reconstruct(stackID, []stack.Managed{owner, inside, space}, stack.Delete)
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := stack.ParseGenerated(text)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := parsed.Plan(template.Options{})
	if err != nil {
		t.Fatal(err)
	}
	before := map[string]string{}
	for _, d := range plan.Deleted {
		var on []string
		for _, n := range d.DependsOn {
			on = append(on, n.Name)
		}
		before[d.Name] = strings.Join(on, " ")
	}
	if before["a"] != "dev z" && before["a"] != "z dev" || before["z"] != "dev" || before["dev"] != "" {
		t.Errorf("dependencies = %v, want a on dev and z, and z on dev", before)
	}
}

// userOwned returns a template for a cluster whose credentials are a parameter.
func userOwned(resources ...string) string {
	t := templateWithImport("k", `"namespace":"default","scope":{"type":"UserOwned","kubeConfig":"[parameters('config')]"}`, resources...)
	return strings.Replace(t, `"imports"`, `"parameters":{"config":{"type":"secureString"}},"imports"`, 1)
}

func withConfigParameter(config string) func(*stack.Update) {
	return func(u *stack.Update) { u.Request.Parameters = map[string]any{"config": config} }
}

func withCredentials(config string) func(*stack.Update) {
	return func(u *stack.Update) {
		u.Request.Secrets = map[string]extension.Secrets{"": {"kubeConfig": config}}
	}
}

func TestUserOwnedDeletionNeedsMatchingCredentials(t *testing.T) {
	b := newFixture(t)
	r := b.must(userOwned("a", "b"), withConfigParameter("config-of-home"))
	if raw, _ := json.Marshal([]any{b.s.record, b.s.journal}); bytes.Contains(raw, []byte("config-of")) {
		t.Fatalf("the kubeConfig was stored: %s", raw)
	}
	if raw, _ := json.Marshal(r); bytes.Contains(raw, []byte("config-of")) || !bytes.Contains(raw, []byte(`"fingerprint":"home"`)) {
		t.Fatalf("record = %s, want the fingerprint but not the kubeConfig", raw)
	}
	// While the template names the cluster, its parameter also serves for deletions.
	if b.must(userOwned("a"), withConfigParameter("config-of-home")); b.objects() != "home/a" {
		t.Fatalf("objects = %q, want home/a", b.objects())
	}
	out := b.update(templateOf())
	if out.Failure == nil || !strings.Contains(out.Failure.Error(), "kubeConfig") || b.objects() != "home/a" ||
		managed(out.Record) != "a" || out.Record.Resources[0].Error.Code != extension.CodeCredentialsNeeded {
		t.Fatalf("without credentials: got %v and objects %q, want CredentialsNeeded and home/a", out.Failure, b.objects())
	}
	b.w.objects["other/a"] = object{uid: "foreign"}
	out = b.update(templateOf(), withCredentials("config-of-other"))
	if out.Failure == nil || out.Record.Resources[0].Error.Code != extension.CodeWrongTarget || b.objects() != "home/a other/a" {
		t.Fatalf("with another cluster's credentials: got %v and objects %q, want TargetMismatch and no deletion", out.Failure, b.objects())
	}
	if b.must(templateOf(), withCredentials("config-of-home")); b.objects() != "other/a" {
		t.Errorf("objects = %q, want other/a", b.objects())
	}
}

func TestLiteralKubeConfigIsRejected(t *testing.T) {
	b := newFixture(t)
	out := b.update(templateWithImport("k", `"namespace":"default","scope":{"type":"UserOwned","kubeConfig":"config-of-home"}`, "a"))
	if out.Failure == nil || !strings.Contains(out.Failure.Error(), "securestring") || b.objects() != "" ||
		strings.Contains(out.Failure.Error(), "config-of") {
		t.Errorf("failure = %v, want advice to use securestring, without the kubeConfig", out.Failure)
	}
}
