package stack_test

import (
	"bytes"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
)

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
	fresh.m = stack.New(stack.Options{Engine: deploy.New(execution.Local, deploy.EngineOptions{Resolver: b.w})})
	out, err := fresh.m.Remove(t.Context(), fresh.s, stack.Removal{Request: fresh.request(""), Unmanage: stack.Delete})
	if err != nil || !out.Removed || fresh.objects() != "" || fresh.calls("delete") != "b a" {
		t.Errorf("Remove = %+v, %v with objects %q, want b and then a deleted", out, err, fresh.objects())
	}
}

const configMapsIn = "/planes/Kubernetes/import.namespace/z/type/core%2FConfigMap/properties.metadata.name/"

// recordedObject returns the record of a Kubernetes object in a scope.
func recordedObject(scope deploy.Scope, id string) stack.Managed {
	return stack.Managed{Affected: deploy.Affected{Scope: &scope, Extension: "Kubernetes", ID: id}}
}

// requestsEngine keeps the requests that it gets, and fails them.
type requestsEngine struct {
	stack.Engine
	requests []applier.PruneRequest
}

func (e *requestsEngine) Prune(_ context.Context, q applier.PruneRequest) (*applier.Result, error) {
	e.requests = append(e.requests, q)
	return nil, core.Errorf(core.CodeForbidden, "refused")
}

func TestScopeOwnerAndNamespaceAreDeletedLastWhateverTheOrderOfTheRecord(t *testing.T) {
	const environments = "/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/"
	scope := deploy.Scope{Type: "Radial", ID: environments + "Dev"}
	list := []stack.Managed{
		{Affected: deploy.Affected{ID: environments + "dev", APIVersion: "2023-10-01-preview"}},
		recordedObject(scope, configMapsIn+"a"),
		recordedObject(scope, "/planes/Kubernetes/type/core%2FNamespace/properties.metadata.name/z"),
	}
	for range list {
		list = append(list[1:], list[0])
		b, engine := newFixture(t), &requestsEngine{}
		b.s.record.Resources, b.m = list, stack.New(stack.Options{Engine: engine})
		b.remove(stack.Delete)
		removals := engine.requests[0].Removals
		var got []string
		for _, m := range removals {
			got = append(got, path.Base(m.ID)+": "+names(m.Dependencies, func(i int) string { return removals[i].ID }))
		}
		if want := []string{"a: dev z", "z: dev", "dev: "}; !slices.Equal(got, want) {
			t.Errorf("got the dependencies %q, want %q", got, want)
		}
	}
}

func TestRemovalToleratesInconsistentRecords(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b"))
	list := b.s.record.Resources
	list[0].DependsOn, list[1].DependsOn = []string{list[1].Key(), "nothing"}, []string{list[0].Key()}
	list[0].Identity, b.s.journal = nil, nil // Only the mark of the stack identifies it.
	if out := b.remove(stack.Delete); !out.Removed || b.objects() != "" {
		t.Errorf("got the failure %v and the objects %q, want all deleted despite the cycle", out.Failure, b.objects())
	}
}

// spyingResolver keeps the last scope that it has resolved, and is a target that keeps the last reference that it has deleted.
type spyingResolver struct {
	target
	scope extension.Scope
	ref   extension.Ref
}

func (r *spyingResolver) Resolve(
	_ context.Context, _ *extension.RunCache, s extension.Scope, _ extension.Secrets,
) (extension.Target, error) {
	r.scope = s
	return r, nil
}

func (r *spyingResolver) Delete(_ context.Context, ref extension.Ref) error {
	r.ref = ref
	return nil
}

func TestRecordedValuesAreNeverEvaluated(t *testing.T) {
	const recorded = `{"[fail('key')]":["[fail('item')]","[[x]"],"copy":[{"count":2,"input":"x","name":"n"}],"open":"[x"}`
	m := stack.Managed{Affected: deploy.Affected{Scope: &deploy.Scope{Type: "Radial", ID: "[x]"}, Extension: "Things",
		ID: "/planes/Things/type/thing/properties.name/a", Identifiers: json.RawMessage(recorded)}}
	if err := json.Unmarshal([]byte(recorded), &m.Config); err != nil {
		t.Fatal(err)
	}
	b, spy := newFixture(t), &spyingResolver{}
	b.s.record.Resources = []stack.Managed{m}
	b.m = stack.New(stack.Options{Engine: deploy.New(execution.Local, deploy.EngineOptions{Resolver: spy})})
	if out := b.remove(stack.Delete); !out.Removed {
		t.Fatal(out.Failure)
	}
	if spy.scope.ID != "[x]" || spy.scope.Config != recorded || string(spy.ref.Identifiers) != recorded || !spy.ref.Owner.Equal(stackID) {
		t.Errorf("the target got the scope %+v and the reference %+v, want the recorded values and the stack as owner", spy.scope, spy.ref)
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
