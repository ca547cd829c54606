package stack_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/applier"
	"github.com/radial-project/radial/internal/engine/deploy"
	"github.com/radial-project/radial/internal/engine/execution"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/engine/stack"
)

// fakeClusters stores the objects of all clusters of a test in memory. The real engine deploys to it.
type fakeClusters struct {
	mu      sync.Mutex
	objects map[string]object // The key is <cluster>/<name>.
	created int
	// calls lists the writes in order, such as "apply a", "delete a" or "release a".
	calls []string
	// refuse, if set, returns the error for a call, or nil to allow it.
	refuse func(call string) error
	// clusters maps scope ids to cluster fingerprints. A missing entry is a deleted cluster.
	clusters map[string]string
}

type object struct {
	uid   string
	owner core.ID
}

func newFakeClusters() *fakeClusters {
	return &fakeClusters{objects: map[string]object{}, clusters: map[string]string{"": "cluster-0", "/c/1": "cluster-1", "/c/2": "cluster-2"}}
}

func (w *fakeClusters) Resolve(
	_ context.Context, _ *extension.RunCache, s extension.Scope, secrets extension.Secrets,
) (extension.Target, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.Type == "UserOwned" {
		config, _ := secrets["kubeConfig"].(string)
		if config == "" {
			return nil, core.Errorf(extension.CodeCredentialsNeeded, "the scope %s needs its kubeConfig", s.Fingerprint)
		}
		return target{w: w, fingerprint: strings.TrimPrefix(config, "config-of-")}, nil
	}
	fingerprint, ok := w.clusters[s.ID]
	if !ok {
		return nil, core.Errorf(extension.CodeScopeGone, "%s does not exist", s.ID)
	}
	return target{w: w, fingerprint: fingerprint}, nil
}

// target is one cluster.
type target struct {
	extension.Unsupported
	w           *fakeClusters
	fingerprint string
}

func (t target) name(identifiers json.RawMessage) string {
	var i struct{ Metadata struct{ Name string } }
	_ = json.Unmarshal(identifiers, &i)
	return i.Metadata.Name
}

func (t target) ref(r extension.Resource) extension.Ref {
	meta := r.Properties["metadata"].(map[string]any)
	name := meta["name"].(string)
	raw, _ := json.Marshal(map[string]any{"metadata": map[string]any{"name": name}})
	group, kind, _ := strings.Cut(r.Type, "/")
	return extension.Ref{
		ID: core.KubernetesID(t.fingerprint, "", group, kind, name), Type: r.Type, APIVersion: r.APIVersion, Identifiers: raw,
		ConfigID: t.fingerprint, Owner: r.Owner,
	}
}

func (t target) call(verb, name string) error {
	call := verb + " " + name
	t.w.calls = append(t.w.calls, call)
	if t.w.refuse != nil {
		return t.w.refuse(call)
	}
	return nil
}

func (t target) Identify(ctx context.Context, r extension.Resource) (extension.State, error) {
	return t.Preview(ctx, r)
}

func (t target) Preview(_ context.Context, r extension.Resource) (extension.State, error) {
	ref := t.ref(r)
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	ref.UID = t.w.objects[t.fingerprint+"/"+t.name(ref.Identifiers)].uid // The uid is empty until the object is created.
	return extension.State{Ref: ref, Properties: r.Properties}, nil
}

func (t target) Apply(_ context.Context, r extension.Resource) (extension.State, error) {
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	ref := t.ref(r)
	name := t.name(ref.Identifiers)
	if err := t.call("apply", name); err != nil {
		return extension.State{}, err
	}
	o, ok := t.w.objects[t.fingerprint+"/"+name]
	if !ok {
		t.w.created++
		o = object{uid: fmt.Sprintf("uid-%d", t.w.created)}
	}
	o.owner = r.Owner
	t.w.objects[t.fingerprint+"/"+name] = o
	ref.UID = o.uid
	return extension.State{Ref: ref, Properties: r.Properties}, nil
}

func (t target) Get(_ context.Context, ref extension.Ref) (extension.State, error) {
	if strings.HasSuffix(ref.Type, "SelfSubjectReview") {
		return extension.State{
			Ref: ref, Properties: map[string]any{"status": map[string]any{"userInfo": map[string]any{"username": "radial"}}},
		}, nil
	}
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	o, ok := t.w.objects[t.fingerprint+"/"+t.name(ref.Identifiers)]
	if !ok {
		return extension.State{}, core.Errorf(core.CodeNotFound, "no such object")
	}
	ref.UID = o.uid
	return extension.State{Ref: ref, Properties: map[string]any{"metadata": map[string]any{"uid": o.uid}}}, nil
}

func (t target) Delete(_ context.Context, ref extension.Ref) error {
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	name := t.name(ref.Identifiers)
	if err := t.call("delete", name); err != nil {
		return err
	}
	o, ok := t.w.objects[t.fingerprint+"/"+name]
	if ok && (ref.UID == o.uid || ref.UID == "" && o.owner.Equal(ref.Owner) || ref.Unverified) {
		delete(t.w.objects, t.fingerprint+"/"+name)
	}
	return nil
}

func (t target) Detach(_ context.Context, ref extension.Ref) error {
	t.w.mu.Lock()
	defer t.w.mu.Unlock()
	name := t.name(ref.Identifiers)
	if err := t.call("release", name); err != nil {
		return err
	}
	if o, ok := t.w.objects[t.fingerprint+"/"+name]; ok {
		o.owner = core.ID{}
		t.w.objects[t.fingerprint+"/"+name] = o
	}
	return nil
}

func (t target) ConfigID(context.Context) (string, error) { return t.fingerprint, nil }

func (target) Examine(_ context.Context, ref extension.Ref, _ extension.Inquiry) (extension.Finding, error) {
	return extension.Unexamined(ref), nil
}

// session is an in-memory [stack.Session].
type session struct {
	record  stack.Record
	journal []core.Output
	removed bool
	// noteFails and saveFails, if set, inject errors into SaveOutputs and Save to simulate a kill.
	noteFails func() error
	saveFails func(stack.Record) error
}

func (s *session) Context() context.Context { return context.Background() }
func (s *session) Record() stack.Record     { return s.record }
func (s *session) Journal() []core.Output   { return slices.Clone(s.journal) }
func (s *session) Close() error             { return nil }
func (s *session) Remove(context.Context) error {
	s.removed = true
	return nil
}

func (s *session) SaveOutputs(_ context.Context, put []core.Output, drop []core.ID) error {
	if s.noteFails != nil {
		if err := s.noteFails(); err != nil {
			return err
		}
	}
	s.journal = stack.ApplyChanges(s.journal, stack.JournalChange{Put: put, Drop: drop})
	return nil
}

func (s *session) Save(_ context.Context, r stack.Record) error {
	if s.saveFails != nil {
		if err := s.saveFails(r); err != nil {
			return err
		}
	}
	s.record = r
	return nil
}

var stackID = core.GroupID("g").Resource(stack.Type, "shop")

type fixture struct {
	*testing.T
	w      *fakeClusters
	s      *session
	m      *stack.Manager
	delays []time.Duration
	runs   int
	run    string // run is the run id of the next call. If it is empty, a new id is generated.
}

func newFixture(t *testing.T) *fixture {
	b := &fixture{T: t, w: newFakeClusters(), s: &session{record: stack.Record{ID: stackID}}}
	b.m = stack.New(stack.Options{
		Engine: deploy.New(execution.Local, deploy.EngineOptions{Resolver: b.w}),
		Sleep: func(_ context.Context, d time.Duration) error {
			b.delays = append(b.delays, d)
			return nil
		},
	})
	return b
}

func (b *fixture) request(template string) deploy.Request {
	run := b.run
	if run == "" {
		b.runs++
		run = fmt.Sprintf("run-%d", b.runs)
	}
	return deploy.Request{
		ID: core.GroupID("g").Resource("Microsoft.Resources/deployments", "shop-"+run), Name: "shop", Template: []byte(template),
		Scope: core.GroupID("g"), Started: time.Unix(1, 0),
		Settings: applier.Settings{
			Base: extension.Scope{Extension: "Kubernetes", Namespace: "default"}, Run: run,
			Seed: []byte("0123456789abcdef0123456789abcdef"),
		},
	}
}

// try runs an update. It returns an error only if the run was interrupted.
func (b *fixture) try(template string, change ...func(*stack.Update)) (stack.Outcome, error) {
	b.Helper()
	u := stack.Update{Request: b.request(template), Unmanage: stack.Delete}
	for _, c := range change {
		c(&u)
	}
	return b.m.Update(b.Context(), b.s, u)
}

func (b *fixture) update(template string, change ...func(*stack.Update)) stack.Outcome {
	b.Helper()
	out, err := b.try(template, change...)
	if err != nil {
		b.Fatal(err)
	}
	return out
}

// must runs an update that must succeed.
func (b *fixture) must(template string, change ...func(*stack.Update)) stack.Record {
	b.Helper()
	out := b.update(template, change...)
	if out.Failure != nil {
		b.Fatalf("update: %v", out.Failure)
	}
	if out.Record.State != stack.StateSucceeded {
		b.Fatalf("state = %s, want succeeded", out.Record.State)
	}
	return out.Record
}

// objects returns the names of all objects, prefixed with their cluster unless it is cluster-0.
func (b *fixture) objects() string {
	b.w.mu.Lock()
	defer b.w.mu.Unlock()
	var names []string
	for k := range b.w.objects {
		names = append(names, strings.TrimPrefix(k, "cluster-0/"))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func (b *fixture) calls(verb string) string {
	b.w.mu.Lock()
	defer b.w.mu.Unlock()
	var names []string
	for _, c := range b.w.calls {
		if name, ok := strings.CutPrefix(c, verb+" "); ok {
			names = append(names, name)
		}
	}
	return strings.Join(names, " ")
}

func (b *fixture) resetCalls() {
	b.w.mu.Lock()
	defer b.w.mu.Unlock()
	b.w.calls = nil
}

func names[T any](list []T, id func(T) string) string {
	var out []string
	for _, e := range list {
		text := id(e)
		out = append(out, text[strings.LastIndexByte(text, '/')+1:])
	}
	return strings.Join(out, " ")
}

func managed(r stack.Record) string {
	return names(r.Resources, func(m stack.Managed) string { return m.ID })
}

func affected(list []deploy.Affected) string {
	return names(list, func(a deploy.Affected) string { return a.ID })
}

// templateOf returns a template of ConfigMaps. The name "b:a" declares b with a dependency on a.
func templateOf(resources ...string) string {
	return templateWithImport("k8s", `"namespace":"default"`, resources...)
}

func templateWithImport(alias, config string, resources ...string) string {
	return fmt.Sprintf(`{"languageVersion":"2.0","contentVersion":"1.0.0.0",
		"imports":{%q:{"provider":"Kubernetes","version":"1.0.0","config":{%s}}},"resources":{%s}}`,
		alias, config, resourcesJSON(alias, resources...))
}

func resourcesJSON(alias string, resources ...string) string {
	var out []string
	for _, r := range resources {
		name, on, ok := strings.Cut(r, ":")
		depends := ""
		if ok {
			depends = `"dependsOn":["` + on + `"],`
		}
		out = append(out, fmt.Sprintf(`%q:{"import":%q,"type":"core/ConfigMap@v1",%s"properties":{"metadata":{"name":%q}}}`,
			name, alias, depends, name))
	}
	return strings.Join(out, ",")
}

func TestUpdateDeletesObsoleteResources(t *testing.T) {
	b := newFixture(t)
	r := b.must(templateOf("a", "b"))
	if managed(r) != "a b" || b.objects() != "a b" {
		t.Fatalf("got managed %q and objects %q, want a b for both", managed(r), b.objects())
	}
	uid := b.w.objects["cluster-0/b"].uid
	r = b.must(templateOf("b", "c"))
	if b.objects() != "b c" || managed(r) != "b c" || affected(r.Deleted) != "a" {
		t.Errorf("got objects %q, managed %q, deleted %q, want b c, b c and a", b.objects(), managed(r), affected(r.Deleted))
	}
	if now := b.w.objects["cluster-0/b"].uid; now != uid {
		t.Errorf("b was recreated: its uid changed from %s to %s", uid, now)
	}
	if r = b.must(templateOf("b", "c")); len(r.Deleted) != 0 {
		t.Errorf("deleted = %q, want none after an unchanged update", affected(r.Deleted))
	}
	if len(b.s.journal) != 2 {
		t.Errorf("the journal has %d entries, want 2", len(b.s.journal))
	}
}

func TestUpdateDetachesObsoleteResources(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b"))
	r := b.must(templateOf("b"), func(u *stack.Update) { u.Unmanage = stack.Detach })
	if b.objects() != "a b" || managed(r) != "b" || affected(r.Detached) != "a" || len(r.Deleted) != 0 || b.calls("delete") != "" {
		t.Errorf("got objects %q, managed %q, detached %q, want a b, b and a", b.objects(), managed(r), affected(r.Detached))
	}
	if owner := b.w.objects["cluster-0/a"].owner; !owner.IsZero() {
		t.Errorf("the detached object has owner %s, want none", owner)
	}
	// The next update ignores the detached object.
	if b.must(templateOf()); b.objects() != "a" {
		t.Errorf("objects = %q, want a", b.objects())
	}
}

func TestUpdateRecognizesMovedResources(t *testing.T) {
	nested := func(where string) string {
		inner := fmt.Sprintf(`{"languageVersion":"2.0","contentVersion":"1.0.0.0",
			"imports":{"k8s":{"provider":"Kubernetes","version":"1.0.0","config":{"namespace":"default"}}},
			"resources":{%s}}`, resourcesJSON("k8s", "a"))
		return fmt.Sprintf(`{"languageVersion":"2.0","contentVersion":"1.0.0.0",
			"resources":{%q:{"type":"Microsoft.Resources/deployments","apiVersion":"2022-09-01","name":%q,
			"properties":{"mode":"Incremental","expressionEvaluationOptions":{"scope":"inner"},"template":%s}}}}`, where, where, inner)
	}
	scoped := `"namespace":"default","scope":{"type":"AzureResourceManager","id":%q}`
	for name, c := range map[string]struct{ first, then string }{
		"from one nested deployment to another": {nested("m1"), nested("m2")},
		"out of a nested deployment":            {nested("m1"), templateOf("a")},
		"under another alias":                   {templateOf("a"), templateWithImport("kube", `"namespace":"default"`, "a")},
		"by another symbol":                     {templateOf("a"), strings.Replace(templateOf("a"), `{"a":{`, `{"z":{`, 1)},
		"by another version of the type":        {templateOf("a"), strings.Replace(templateOf("a"), "ConfigMap@v1", "ConfigMap@v2", 1)},
		"with the scope id in another case": {templateWithImport("k", fmt.Sprintf(scoped, "/c/1"), "a"),
			templateWithImport("k", fmt.Sprintf(scoped, "/C/1"), "a")},
		"by another scope for the same cluster": {templateWithImport("k", fmt.Sprintf(scoped, "/c/1"), "a"),
			templateWithImport("k", fmt.Sprintf(scoped, "/c/one"), "a")},
	} {
		t.Run(name, func(t *testing.T) {
			b := newFixture(t)
			b.w.clusters["/C/1"], b.w.clusters["/c/one"] = "cluster-1", "cluster-1"
			b.must(c.first)
			before := fmt.Sprint(b.w.objects)
			r := b.must(c.then)
			if b.calls("delete") != "" || fmt.Sprint(b.w.objects) != before || len(r.Resources) != 1 {
				t.Errorf("objects went from %s to %v with calls %v and managed %q, want one unchanged resource", before,
					b.w.objects, b.w.calls, managed(r))
			}
		})
	}
}

func TestExistingResourcesAreNotManaged(t *testing.T) {
	b := newFixture(t)
	b.w.objects["cluster-0/storage"] = object{uid: "foreign"}
	read := strings.Replace(templateOf("storage", "a:storage"), `"storage":{`, `"storage":{"existing":true,`, 1)
	r := b.must(read)
	if managed(r) != "a" {
		t.Errorf("managed = %q, want a", managed(r))
	}
	if r = b.must(templateOf()); b.objects() != "storage" || len(r.Resources) != 0 {
		t.Errorf("objects = %q, want storage, unmanaged", b.objects())
	}
}

func TestFailedUpdateDeletesNothing(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a"))
	b.w.refuse = func(call string) error {
		if call == "apply c" {
			return core.Errorf(core.CodeConflict, "c is rejected")
		}
		return nil
	}
	out := b.update(templateOf("b", "c"))
	if out.Failure == nil || !strings.Contains(out.Failure.Error(), "c is rejected") || out.Record.State != stack.StateFailed ||
		out.Record.Error == nil {
		t.Fatalf("outcome = %+v, want a failure with the target's error", out)
	}
	if b.objects() != "a b" || managed(out.Record) != "a b" || b.calls("delete") != "" {
		t.Errorf("got objects %q, managed %q, deleted %q, want a b, a b and none", b.objects(), managed(out.Record), b.calls("delete"))
	}
	b.w.refuse = nil
	r := b.must(templateOf("c"))
	if b.objects() != "c" || managed(r) != "c" || affected(r.Deleted) != "a b" {
		t.Errorf("next update: got objects %q and managed %q, want c, with a and b deleted", b.objects(), managed(r))
	}
	// An invalid template changes nothing.
	out = b.update(`{"languageVersion":"2.0","resources":{"x":{"import":"none"}}}`)
	if out.Failure == nil || b.objects() != "c" || managed(out.Record) != "c" {
		t.Errorf("invalid template: got %+v and objects %q, want a failure and c", out, b.objects())
	}
}

func TestDependantsAreDeletedFirst(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b:a", "c:b", "d"))
	b.resetCalls()
	b.must(templateOf("d"))
	if got := b.calls("delete"); got != "c b a" {
		t.Errorf("deletion order = %q, want c b a", got)
	}
}

func TestDeletionRetriesWithBackoff(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b:a", "c"))
	tries := 0
	b.w.refuse = func(call string) error {
		if call == "delete b" {
			if tries++; tries < 3 {
				return core.Errorf(core.CodeConflict, "b is busy")
			}
		}
		return nil
	}
	if r := b.must(templateOf()); b.objects() != "" || affected(r.Deleted) != "a b c" {
		t.Errorf("got objects %q and deleted %q, want none and a b c", b.objects(), affected(r.Deleted))
	}
	if len(b.delays) == 0 {
		t.Error("the deletion was retried without a delay")
	}
	for i := 1; i < len(b.delays); i++ {
		if b.delays[i] < b.delays[i-1] {
			t.Errorf("delays = %v, want them never to decrease", b.delays)
		}
	}
}

func TestDeletionThatHasTimedOutIsNotAwaitedAgain(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b:a", "c"))
	waits := 0
	b.w.refuse = func(call string) error {
		if call != "delete b" {
			return nil
		}
		waits++
		return core.Errorf(extension.CodeNotReady, "b is blocked by its finalizers")
	}
	if out := b.update(templateOf()); !core.IsCode(out.Failure, stack.CodeUnmanage) || waits != 1 || managed(out.Record) != "a b" {
		t.Errorf("got %v after %d waits, and the stack manages %q; want a failure after one, and a b", out.Failure, waits, managed(out.Record))
	}
}

func TestUndeletableResourcesStayManaged(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b:a", "c"))
	b.w.refuse = func(call string) error {
		if call == "delete b" {
			return core.Errorf(core.CodeConflict, "b holds a lock")
		}
		return nil
	}
	out := b.update(templateOf("d"))
	if !core.IsCode(out.Failure, stack.CodeUnmanage) || !strings.Contains(out.Failure.Error(), "b holds a lock") ||
		!strings.Contains(out.Failure.Error(), "next update") {
		t.Fatalf("failure = %v, want CodeUnmanage with the cause and the next step", out.Failure)
	}
	r := out.Record
	if b.objects() != "a b d" || managed(r) != "a b d" || affected(r.Deleted) != "c" || affected(r.Failed) != "a b" {
		t.Errorf("got objects %q, managed %q, deleted %q, failed %q, want a b d, a b d, c and a b", b.objects(), managed(r),
			affected(r.Deleted), affected(r.Failed))
	}
	for _, m := range r.Resources {
		want := map[string]string{"d": stack.StatusManaged}[m.ID[len(m.ID)-1:]]
		if want == "" && (m.Status != stack.StatusDeleteFailed || m.Error == nil) || want != "" && m.Status != want {
			t.Errorf("%s has status %s and error %v, want d managed and the others deleteFailed", m.ID, m.Status, m.Error)
		}
	}
	b.w.refuse = nil
	if r = b.must(templateOf("d")); b.objects() != "d" || managed(r) != "d" || len(r.Failed) != 0 {
		t.Errorf("next update: got objects %q and managed %q, want d without failures", b.objects(), managed(r))
	}
}

func TestMissingOrReplacedObjectsCountAsDeleted(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b"))
	delete(b.w.objects, "cluster-0/a")
	b.w.objects["cluster-0/b"] = object{uid: "another"} // Another user recreated b.
	if r := b.must(templateOf()); affected(r.Deleted) != "a b" || b.objects() != "b" {
		t.Errorf("got deleted %q and objects %q, want a b and b", affected(r.Deleted), b.objects())
	}
}

const scoped = `"namespace":"default","scope":{"type":"AzureResourceManager","id":"/c/1"}`

func TestObjectsOfDeletedClusterCountAsDeleted(t *testing.T) {
	b := newFixture(t)
	b.must(templateWithImport("k", scoped, "a"))
	delete(b.w.clusters, "/c/1")
	r := b.must(templateOf())
	if affected(r.Deleted) != "a" || r.Deleted[0].Note == "" || r.Deleted[0].Scope.ID != "/c/1" || b.calls("delete") != "" {
		t.Errorf("got deleted %+v and calls %v, want a with a note and no delete call", r.Deleted, b.w.calls)
	}
}

func TestDeletionRefusesReplacedCluster(t *testing.T) {
	b := newFixture(t)
	b.must(templateWithImport("k", scoped, "a"))
	b.w.clusters["/c/1"] = "cluster-new"
	b.w.objects["cluster-new/a"] = object{uid: "foreign"}
	out := b.update(templateOf())
	if out.Failure == nil || !strings.Contains(out.Failure.Error(), "different target") || b.calls("delete") != "" {
		t.Fatalf("got failure %v and calls %v, want a target mismatch and no delete call", out.Failure, b.w.calls)
	}
	if _, ok := b.w.objects["cluster-new/a"]; !ok || managed(out.Record) != "a" || len(b.delays) != 0 {
		t.Errorf("got objects %q, managed %q, delays %v, want a retained and no retries", b.objects(), managed(out.Record), b.delays)
	}
	if out.Record.Resources[0].Error == nil || out.Record.Resources[0].Error.Code != extension.CodeWrongTarget {
		t.Errorf("the resource's error = %v, want TargetMismatch", out.Record.Resources[0].Error)
	}
}

func TestRemoveDeletesOrDetachesResourcesFirst(t *testing.T) {
	b := newFixture(t)
	b.must(templateOf("a", "b:a"))
	out, err := b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete})
	if err != nil || !out.Removed || !b.s.removed || b.objects() != "" || b.calls("delete") != "b a" {
		t.Errorf("Remove = %+v, %v with objects %q and calls %v, want b and then a deleted", out, err, b.objects(), b.w.calls)
	}
	b = newFixture(t)
	b.must(templateOf("a"))
	out, err = b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Detach})
	if err != nil || !out.Removed || b.objects() != "a" || b.calls("delete") != "" || !b.w.objects["cluster-0/a"].owner.IsZero() {
		t.Errorf("Remove = %+v, %v with objects %q and calls %v, want a detached", out, err, b.objects(), b.w.calls)
	}
	b = newFixture(t)
	b.must(templateOf("a"))
	b.w.refuse = func(call string) error { return core.Errorf(core.CodeConflict, "cannot %s", call) }
	out, err = b.m.Remove(t.Context(), b.s, stack.Removal{Request: b.request(""), Unmanage: stack.Delete})
	if err != nil || out.Removed || b.s.removed || out.Failure == nil || managed(b.s.record) != "a" || b.s.record.State != stack.StateFailed {
		t.Errorf("Remove = %+v, %v, want a failed stack that still manages a", out, err)
	}
}

func TestPreviewPredictsChangesWithoutWriting(t *testing.T) {
	b := newFixture(t)
	r := b.must(templateOf("a", "b"))
	b.resetCalls()
	preview := func(template string, u stack.Update) string {
		u.Request = b.request(template)
		changes, err := b.m.Preview(t.Context(), r, b.s.journal, u)
		if err != nil {
			t.Fatal(err)
		}
		var out []string
		for _, c := range stack.WireChanges(changes) {
			name := c.ID[strings.LastIndexByte(c.ID, '/')+1:]
			out = append(out, strings.TrimSpace(name+" "+c.ChangeType+" "+c.Certainty+" "+c.Management+" "+c.Deny))
		}
		return strings.Join(out, "; ")
	}
	if got, want := preview(templateOf("b", "c"), stack.Update{Unmanage: stack.Delete}), "a delete definite unmanaged; "+
		"b modify definite; c create definite managed"; strings.Replace(got, "b noChange", "b modify", 1) != want {
		t.Errorf("got %s, want %s", got, want)
	}
	got := preview(templateOf("c"), stack.Update{Unmanage: stack.Detach, Deny: stack.DenySettings{Mode: stack.DenyDelete}})
	if want := "a detach definite unmanaged; b detach definite unmanaged; c create definite managed denyDelete"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if len(b.w.calls) != 0 || b.objects() != "a b" {
		t.Errorf("preview made the calls %v, want none", b.w.calls)
	}
}
