package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/deletion"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/extension"
)

// threeLevels is a template nested three levels deep. The scope of the innermost ConfigMap is the output of an
// earlier nested deployment.
var threeLevels = func() string {
	const scopes = `{"contentVersion":"1.0.0.0","languageVersion":"2.0",
		"resources":{"own":{"type":"Test.X/things","apiVersion":"1","name":"owner"}},
	 "outputs":{"id":{"type":"string","value":"[reference('own','1','full').id]"}}}`
	deepest := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"at":{"type":"string"},"n":{"type":"string"}},
	 "imports":{"far":{"provider":"Kubernetes","version":"1.0.0",
	 "config":{"namespace":"far","scope":{"type":"Radial","id":"[parameters('at')]"}}}},
	 "resources":{"leaf":{"import":"far","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"[parameters('n')]"},
	 "data":{"u":"[guid(parameters('n'))]"}}}},
	 "outputs":{"uid":{"type":"string","value":"[reference('leaf').metadata.uid]"}}}`
	middle := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"at":{"type":"string"}},"resources":{` +
		module("deep", `{"at":{"value":"[parameters('at')]"},"n":{"value":"leaf"}}`, deepest, "") + `},
	 "outputs":{"uid":{"type":"string","value":"[reference('deep').outputs.uid.value]"}}}`
	return templateJSON(`"resources":{` + module("first", `{}`, scopes, "") + `,` +
		module("mid", `{"at":{"value":"[reference('first').outputs.id.value]"}}`, middle, "") + `,` +
		cm("top", `{"uid":"[reference('mid').outputs.uid.value]"}`, "") + `,` + cm("other", `{"v":"1"}`, "") + `},
	 "outputs":{"uid":{"type":"string","value":"[reference('top').data.uid]"}}`)
}()

const ownerID = "/planes/radius/local/resourceGroups/g/providers/Test.X/things/owner"

func TestNestedDeploymentsPassScopesAndOutputs(t *testing.T) {
	s := newFixture(t)
	s.backend.configIDs[ownerID] = "far"
	res := s.mustDeploy(threeLevels)
	if got := symbols(res.Resources); got != "mid/deep/leaf other top first/own" {
		t.Errorf("got resources %q, want those of all three levels", got)
	}
	leaf := res.Resources[0]
	if diff := cmp.Diff(&Scope{Type: "Radial", ID: ownerID}, leaf.Scope); diff != "" {
		t.Errorf("scope (-want +got):\n%s", diff)
	}
	if leaf.ID != "/planes/Kubernetes/import.namespace/far/type/core%2FConfigMap/properties.metadata.name/leaf" {
		t.Errorf("got ID %s, want the extension ID of ConfigMap far/leaf", leaf.ID)
	}
	if text := string(mustJSON(res.Resources)); strings.Contains(text, "[") && strings.Contains(text, "reference(") {
		t.Errorf("the result contains an unevaluated expression: %s", text)
	}
	if len(res.Outputs) != 1 || res.Outputs[0].Value != s.backend.objects["far/far/leaf"].uid {
		t.Errorf("got outputs %v, want the UID of leaf", res.Outputs)
	}
	var paths []string
	for _, d := range res.Deployments {
		paths = append(paths, d.Path+" "+string(d.State))
	}
	if got := strings.Join(paths, ", "); got != "first Succeeded, mid Succeeded, mid/deep Succeeded" {
		t.Errorf("got nested deployments %s, want all three to succeed", got)
	}
	// An object depends on the owner of its scope, and a reader of a nested deployment depends on that
	// deployment's resources.
	if got := strings.Join(leaf.DependsOn, " "); got != strings.ToLower(ownerID) {
		t.Errorf("leaf depends on %q, want its owner", got)
	}
	if top := res.Resources[2]; !slices.Contains(top.DependsOn, leaf.Key()) {
		t.Errorf("top depends on %v, want the leaf of the deployment that it reads", top.DependsOn)
	}
}

func TestResultIsIndependentOfOrderAndParallelism(t *testing.T) {
	var want string
	for i, parallel := range []int{1, 32, 32, 4} {
		s := newFixture(t)
		s.backend.configIDs[ownerID] = "far"
		text := threeLevels
		if i > 1 {
			text = shuffleFields(t, threeLevels, uint64(i))
		}
		q := s.request(text)
		q.Parallel = parallel
		res, err := s.e.Deploy(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for i := range res.Resources { // The fake assigns the UIDs.
			if id := res.Resources[i].Identity; id != nil {
				id.UID = ""
			}
		}
		got := string(mustJSON(res.Resources))
		if want == "" {
			want = got
		}
		if got != want {
			t.Errorf("parallelism %d (-want +got):\n%s", parallel, cmp.Diff(want, got))
		}
	}
}

// shuffleFields re-encodes JSON with the fields of every object in random order.
func shuffleFields(t *testing.T, text string, seed uint64) string {
	t.Helper()
	r := rand.New(rand.NewPCG(seed, 1))
	var v any
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatal(err)
	}
	var write func(v any) string
	write = func(v any) string {
		switch v := v.(type) {
		case map[string]any:
			var parts []string
			for k, x := range v {
				parts = append(parts, fmt.Sprintf("%q:%s", k, write(x)))
			}
			slices.Sort(parts)
			r.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
			return "{" + strings.Join(parts, ",") + "}"
		case []any:
			var parts []string
			for _, x := range v {
				parts = append(parts, write(x))
			}
			return "[" + strings.Join(parts, ",") + "]"
		}
		return string(mustJSON(v))
	}
	return write(v)
}

func TestNestedFailureIsReportedOnceWithItsPath(t *testing.T) {
	inner := templateJSON(`"resources":{` + cm("x", `{}`, "") + `,` + cm("y", `{}`, `"dependsOn":["x"]`) + `,` + cm("z", `{}`, "") + `}`)
	text := templateJSON(`"resources":{` + module("dep", `{}`, inner, "") + `,` + cm("after", `{}`, `"dependsOn":["dep"]`) + `,` +
		cm("beside", `{}`, "") + `}`)
	s := newFixture(t)
	s.backend.before = func(call string) error {
		if call == "apply main/ns/x" {
			return core.Errorf(core.CodeForbidden, "forbidden: grant the permission")
		}
		return nil
	}
	res, err := s.deploy(text)
	want := "resource dep/x (core/ConfigMap): forbidden: grant the permission; skipped as a result: dep/y, after"
	if !core.IsCode(err, applier.CodeFailed) || err.Error() != want {
		t.Fatalf("got %v\nwant %s", err, want)
	}
	if d := core.AsError(err).Details; len(d) != 1 || d[0].Target != "dep/x" || d[0].Code != core.CodeForbidden {
		t.Errorf("got details %+v, want one Forbidden error for dep/x", d)
	}
	if got := s.backend.names(); got != "main/ns/beside main/ns/z" || symbols(res.Resources) != "beside dep/z" {
		t.Errorf("created %q and reported %q, want beside and z", got, symbols(res.Resources))
	}
	if len(res.Deployments) != 1 || res.Deployments[0].State != core.StateFailed ||
		!strings.HasPrefix(res.Deployments[0].Error.Message, "resource dep/x") {
		t.Errorf("got nested deployments %+v, want one that failed at dep/x", res.Deployments)
	}
	failed := 0
	for _, e := range s.events {
		if e.State == "Failed" && e.Symbol == "x" {
			failed++
		}
	}
	if failed != 1 {
		t.Errorf("got %d failure events for x, want 1", failed)
	}
	// The next run creates the remaining resources.
	s.backend.before = nil
	s.base.Run = "run-2"
	s.mustDeploy(text)
	if got := s.backend.names(); got != "main/ns/after main/ns/beside main/ns/x main/ns/y main/ns/z" {
		t.Errorf("got objects %s after the next run, want all five", got)
	}
}

func TestOnlyRootOutputsCauseOutputsError(t *testing.T) {
	s := newFixture(t)
	out := `"outputs":{"o":{"type":"string","value":"[fail('broken')]"}}`
	if err := s.wantError(templateJSON(`"resources":{`+cm("a", `{}`, "")+`},`+out), "broken"); !applier.IsOutputsError(err) {
		t.Errorf("got %v, want an outputs error", err)
	}
	s.base.Run = "run-2"
	err := s.wantError(templateJSON(`"resources":{`+module("m", `{}`, templateJSON(`"resources":{},`+out), "")+`,`+
		cm("b", `{}`, `"dependsOn":["m"]`)+`}`),
		"broken; skipped as a result: b")
	if applier.IsOutputsError(err) || !core.IsCode(err, applier.CodeFailed) ||
		!strings.HasPrefix(err.Error(), "deployment m (Microsoft.Resources/deployments): ") {
		t.Errorf("got %v, want a failure of the nested deployment m", err)
	}
}

func TestParallelLimitSpansNestedDeployments(t *testing.T) {
	loop := `"r":{"copy":{"name":"r","count":8},"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"[format('%s{0}', copyIndex())]"}}}`
	text := templateJSON(`"resources":{` + fmt.Sprintf(loop, "root") + `,` +
		module("a", `{}`, templateJSON(`"resources":{`+fmt.Sprintf(loop, "a")+`}`), "") + `,` +
		module("b", `{}`, templateJSON(`"resources":{`+fmt.Sprintf(loop, "b")+`}`), "") + `}`)
	s := newFixture(t)
	const parallel = 3
	var mu sync.Mutex
	running, peak := 0, 0
	full := make(chan struct{})
	s.backend.before = func(call string) error {
		if !strings.HasPrefix(call, "apply") {
			return nil
		}
		mu.Lock()
		if running++; running > peak {
			if peak = running; peak == parallel {
				close(full)
			}
		}
		mu.Unlock()
		<-full // Block until the limit is reached.
		return nil
	}
	s.backend.after = func(call string) error {
		if strings.HasPrefix(call, "apply") {
			mu.Lock()
			running--
			mu.Unlock()
		}
		return nil
	}
	q := s.request(text)
	q.Parallel = parallel
	if _, err := s.e.Deploy(t.Context(), q); err != nil {
		t.Fatal(err)
	}
	if peak != parallel {
		t.Errorf("got %d concurrent applies, want %d", peak, parallel)
	}
}

func TestSlowReadDoesNotBlockOtherResources(t *testing.T) {
	s := newFixture(t)
	s.mustDeploy(templateJSON(`"resources":{` + cm("there", `{"v":"1"}`, "") + `}`))
	held, free := make(chan struct{}), make(chan struct{})
	s.backend.before = func(call string) error {
		switch call {
		case "get main/ns/there":
			close(held)
			<-free
		case "apply main/ns/quick":
			<-held
			close(free)
		}
		return nil
	}
	s.base.Run = "run-2"
	res := s.mustDeploy(templateJSON(`"resources":{
	 "there":{"existing":true,"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"there"}}},` +
		cm("slow", `{"a":"[reference('there').data.v]","b":"[reference('there').metadata.uid]"}`, "") + `,` +
		cm("quick", `{"v":"[guid('x')]"}`, "") + `}`))
	if got := s.backend.objects["main/ns/slow"].body["data"].(map[string]any)["a"]; got != "1" {
		t.Errorf("slow read %v, want 1", got)
	}
	if got := len(s.backend.calls("get")); got != 1 {
		t.Errorf("the existing resource was read %d times, want once", got)
	}
	// Existing resources appear in neither the result nor the journal.
	if got := symbols(res.Resources); got != "quick slow" {
		t.Errorf("got resources %q, want quick and slow", got)
	}
	for _, o := range s.j.previous() {
		if o.LocalID == "there" {
			t.Error("an existing resource is in the journal")
		}
	}
}

func TestExistingIsNeverManaged(t *testing.T) {
	s := newFixture(t)
	s.base.Owner = owner
	s.backend.objects["main/ns/there"] = &object{uid: "u", body: map[string]any{"metadata": map[string]any{"name": "there"}}}
	text := templateJSON(`"resources":{"there":{"existing":true,"import":"k","type":"core/ConfigMap@v1",
		"properties":{"metadata":{"name":"there"}}},
	 "absent":{"existing":true,"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"absent"}}},` +
		cm("x", `{"uid":"[reference('there').metadata.uid]"}`, "") +
		`},"outputs":{"u":{"type":"string","value":"[reference('%s').metadata.uid]"}}`)
	res := s.mustDeploy(strings.Replace(text, "%s", "there", 1))
	if symbols(res.Resources) != "x" || len(res.Journal) != 1 {
		t.Errorf("got resources %q and journal %v, want only x", symbols(res.Resources), res.Journal)
	}
	s.base.Run = "run-2"
	_, err := s.deploy(strings.Replace(text, "%s", "absent", 1))
	if !applier.IsOutputsError(err) || !strings.Contains(err.Error(), "absent does not exist") {
		t.Errorf("got %v, want only the output that reads the missing resource to fail", err)
	}
	if _, err := s.e.Remove(t.Context(), applier.RemoveRequest{
		Cause: deletion.OwnerDeleted, Outputs: s.j.previous(), Record: s.j.record,
	}); err != nil {
		t.Fatal(err)
	}
	if got := s.backend.names(); got != "main/ns/there" {
		t.Errorf("got objects %s after Delete, want only the existing one", got)
	}
}

func TestScopeIsResolvedOncePerRun(t *testing.T) {
	s := newFixture(t)
	s.backend.configIDs["/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/e"] = "env"
	scoped := func(alias string) string {
		return fmt.Sprintf(`%q:{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"n","scope":{"type":"Radial",
			"id":"/planes/radius/local/resourceGroups/g/providers/Applications.Core/environments/e"}}}`, alias)
	}
	r := func(symbol, alias string) string {
		return fmt.Sprintf(`%q:{"import":%q,"type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q}}}`, symbol, alias, symbol)
	}
	inner := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{` + scoped("again") + `},"resources":{` + r("c", "again") + `}}`
	s.mustDeploy(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{` + scoped("one") + `,` + scoped("two") + `},"resources":{` +
		r("a", "one") + `,` + r("b", "two") + `,` + module("m", `{}`, inner, "") + `}}`)
	if len(s.backend.resolved) != 1 {
		t.Errorf("resolved %v, want the shared scope resolved once", s.backend.resolved)
	}
}

func TestScopesPassThroughModulesWithoutLeakingCredentials(t *testing.T) {
	const secret = "apiVersion: v1 # the kubeConfig"
	const aks = "/subscriptions/s/resourceGroups/g/providers/Microsoft.ContainerService/managedClusters/c"
	leaf := `{"contentVersion":"1.0.0.0","languageVersion":"2.0","parameters":{"aks":{"type":"string"},"kube":{"type":"securestring"}},
	 "imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"n","scope":{"type":"AzureResourceManager",
	 "id":"[parameters('aks')]"}}},
	  "u":{"provider":"Kubernetes","version":"1.0.0",
	  "config":{"namespace":"n","scope":{"type":"UserOwned","kubeConfig":"[parameters('kube')]"}}}},
	 "resources":{"x":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"x"}}},
	 "y":{"import":"u","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"y"}}}}}`
	pass := `{"aks":{"value":"[parameters('aks')]"},"kube":{"value":"[parameters('kube')]"}}`
	declared := `"parameters":{"aks":{"type":"string"},"kube":{"type":"securestring"}},`
	mid := `{"contentVersion":"1.0.0.0","languageVersion":"2.0",` + declared + `"resources":{` + module("leaf", pass, leaf, "") + `}}`
	s := newFixture(t)
	s.backend.configIDs[aks], s.backend.configIDs[secret] = "azure", "user"
	q := s.request(`{"contentVersion":"1.0.0.0","languageVersion":"2.0",` + declared + `"resources":{` + module("mid", pass, mid, "") + `}}`)
	q.Parameters = map[string]any{"aks": aks, "kube": secret}
	v, err := s.e.Validate(t.Context(), q)
	if err != nil || !slices.Equal(v.Credentials, []string{"kube"}) {
		t.Errorf("got %v, %v; want kube listed as a credential", v, err)
	}
	res, err := s.e.Deploy(t.Context(), q)
	if err != nil {
		t.Fatal(err)
	}
	if got := s.backend.names(); got != "azure/n/x user/n/y" {
		t.Fatalf("got objects %s, want x in azure and y in user", got)
	}
	diff := cmp.Diff([]*Scope{{Type: "AzureResourceManager", ID: aks}, {Type: "UserOwned", Fingerprint: "user"}},
		[]*Scope{res.Resources[0].Scope, res.Resources[1].Scope})
	if diff != "" {
		t.Errorf("scopes (-want +got):\n%s", diff)
	}
	for name, kept := range map[string]any{
		"journal": s.j.previous(), "resources": res.Resources, "deployments": res.Deployments, "events": s.events, "warnings": res.Warnings,
	} {
		if text := string(mustJSON(kept)); strings.Contains(text, "apiVersion: v1") || strings.Contains(text, "the kubeConfig") {
			t.Errorf("a credential is in %s: %s", name, text)
		}
	}
	// Deleting in a UserOwned scope requires the kubeConfig of the same cluster.
	del := applier.RemoveRequest{Cause: deletion.OwnerDeleted, Outputs: s.j.previous(), Record: s.j.record}
	if _, err := s.e.Remove(t.Context(), del); !strings.Contains(fmt.Sprint(err), "supply it again") {
		t.Errorf("got %v, want an error that requests the kubeConfig", err)
	}
	s.backend.configIDs["other"] = "another cluster"
	del.Outputs, del.Secrets = s.j.previous(), map[string]extension.Secrets{"": {applier.KubeConfigEntry: "other"}}
	if _, err := s.e.Remove(t.Context(), del); !strings.Contains(fmt.Sprint(err), "points to another cluster") {
		t.Errorf("got %v, want the kubeConfig of another cluster rejected", err)
	}
	del.Secrets = map[string]extension.Secrets{"user": {applier.KubeConfigEntry: secret}}
	if _, err := s.e.Remove(t.Context(), del); err != nil || s.backend.names() != "" {
		t.Errorf("got %v and objects %q, want everything deleted", err, s.backend.names())
	}
}

func TestLiteralKubeConfigIsRejected(t *testing.T) {
	s := newFixture(t)
	s.wantError(`{"contentVersion":"1.0.0.0","languageVersion":"2.0","imports":{"k":{"provider":"Kubernetes","version":"1.0.0",
		"config":{"scope":{"type":"UserOwned","kubeConfig":"apiVersion: v1"}}}},
	 "resources":{"x":{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":"x","namespace":"n"}}}}}`,
		"declare a parameter of type securestring")
	if len(s.backend.resolved) > 0 || len(s.backend.drainLog()) > 0 {
		t.Error("a target was resolved or called before the template was rejected")
	}
}

func TestCancelRecordsInFlightResources(t *testing.T) {
	s := newFixture(t)
	ctx, cancel := context.WithCancelCause(t.Context())
	cause := errors.New("canceled by the test")
	s.backend.after = func(call string) error {
		if call == "apply main/ns/a" {
			cancel(cause)
		}
		return nil
	}
	text := templateJSON(`"resources":{` + cm("a", `{}`, "") + `,` + cm("b", `{}`, `"dependsOn":["a"]`) + `}`)
	res, err := s.e.Deploy(ctx, s.request(text))
	if !errors.Is(err, cause) || res == nil || symbols(res.Resources) != "a" {
		t.Fatalf("got %v, %v; want resource a and the cancellation cause", res, err)
	}
	h, _ := applier.ReadHandle(s.j.previous()[slices.IndexFunc(s.j.previous(), func(o core.Output) bool { return o.LocalID == "a" })])
	if h.Ref.UID == "" {
		t.Error("the UID of the in-flight resource was not recorded")
	}
	s.backend.after = nil
	s.mustDeploy(text)
	if got := s.backend.names(); got != "main/ns/a main/ns/b" {
		t.Errorf("got objects %s after the next attempt, want a and b", got)
	}
}

func TestResourceLimitsApplyPerRunAndPerTemplate(t *testing.T) {
	loop := func(name string, n int) string {
		return templateJSON(fmt.Sprintf(`"resources":{"r":{"copy":{"name":"r","count":%d},"import":"k","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"[format('%s{0}', copyIndex())]"}}}}`, n, name))
	}
	s := newFixture(t)
	s.e.maxResources = 10
	s.mustDeploy(templateJSON(`"resources":{` + module("a", `{}`, loop("a", 4), "") + `,` +
		module("b", `{}`, loop("b", 4), `"dependsOn":["a"]`) + `}`))
	s.base.Run = "run-2"
	s.wantError(templateJSON(`"resources":{`+module("a", `{}`, loop("a", 4), "")+`,`+module("b", `{}`, loop("b", 5), `"dependsOn":["a"]`)+`}`),
		"more than 10 resources")
	s.base.Run = "run-3"
	s.wantError(templateJSON(`"resources":{`+module("a", `{}`, loop("a", 400), "")+`,`+
		`"r":{"copy":{"name":"r","count":800},"import":"k","type":"core/ConfigMap@v1",
			"properties":{"metadata":{"name":"[string(copyIndex())]"}}}}`), "more than 800 resources")
}

func TestSecretsInTargetErrorsAreRedacted(t *testing.T) {
	s := newFixture(t)
	s.backend.before = func(call string) error {
		if strings.HasPrefix(call, "apply") {
			return core.Errorf(core.CodeInvalidTemplate, "data.pw: Invalid value: hunter2-is-secret: it is too short")
		}
		return nil
	}
	q := s.request(templateJSON(`"parameters":{"pw":{"type":"securestring"}},
		"resources":{` + module("m", `{"pw":{"value":"[parameters('pw')]"}}`,
		templateJSON(`"parameters":{"pw":{"type":"securestring"}},
			"resources":{`+cm("a", `{"pw":"[parameters('pw')]"}`, "")+`}`), "") + `}`))
	q.Parameters = map[string]any{"pw": "hunter2-is-secret"}
	res, err := s.e.Deploy(t.Context(), q)
	if err == nil || !strings.Contains(err.Error(), "it is too short") {
		t.Fatalf("got %v, want the target's error", err)
	}
	for name, kept := range map[string]any{"error": core.AsError(err), "events": s.events, "journal": s.j.previous(), "result": res} {
		if strings.Contains(string(mustJSON(kept)), "hunter2") {
			t.Errorf("the secret is in the %s", name)
		}
	}
}

func TestStatesBeyondCacheLimitAreReadAgain(t *testing.T) {
	s := newFixture(t)
	s.e.maxStateBytes = 0
	res := s.mustDeploy(templateJSON(`"resources":{` + cm("a", `{"v":"1"}`, "") + `,` + cm("b", `{"v":"[reference('a').data.v]"}`, "") +
		`},"outputs":{"v":{"type":"string","value":"[reference('b').data.v]"}}`))
	if res.Outputs[0].Value != "1" || len(s.backend.calls("get")) != 2 {
		t.Errorf("got outputs %v and calls %v, want value 1 and two reads", res.Outputs, s.backend.log)
	}
}
