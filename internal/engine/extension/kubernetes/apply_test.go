//go:build integration

package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/wait"
)

var stack = core.MustParseID("/planes/radius/local/resourceGroups/g/providers/Microsoft.Resources/deploymentStacks/s")

// recorder is a transport that records, and can modify, requests to the real API server.
type recorder struct {
	mu    sync.Mutex
	calls []string
	// before is called before a request is sent.
	before func(*http.Request)
	next   http.RoundTripper
}

func (w *recorder) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	w.calls = append(w.calls, r.Method+" "+r.URL.Path)
	w.mu.Unlock()
	if w.before != nil {
		w.before(r)
	}
	return w.next.RoundTrip(r)
}

func (w *recorder) since(mark int) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return append([]string(nil), w.calls[mark:]...)
}

func (w *recorder) mark() int { return len(w.since(0)) }

// recordedTarget returns a target with a new connection whose requests are recorded.
func (b *fixture) recordedTarget(o Options) (*Target, *recorder) {
	b.Helper()
	return b.recordedTargetFor(rest.CopyConfig(clustertest.Start(b.T).Config), o)
}

// recordedTargetFor is like recordedTarget, but uses the given configuration.
func (b *fixture) recordedTargetFor(config *rest.Config, o Options) (*Target, *recorder) {
	b.Helper()
	w := &recorder{}
	config.Wrap(func(next http.RoundTripper) http.RoundTripper {
		w.next = next
		return w
	})
	c, err := New("local", config, o)
	if err != nil {
		b.Fatal(err)
	}
	return c.Target(b.namespace), w
}

func withoutOwner(r extension.Resource) extension.Resource {
	r.Owner = core.ID{}
	return r
}

func withOwner(owner core.ID, r extension.Resource) extension.Resource {
	r.Owner = owner
	return r
}

func (b *fixture) data(name string) map[string]string {
	b.Helper()
	m, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(b.Context(), name, metav1.GetOptions{})
	if err != nil {
		b.Fatal(err)
	}
	return m.Data
}

// Creating an object, updating a recorded object and deleting an object take one request each.
func TestWritesUseMinimalRequests(t *testing.T) {
	b := newFixture(t, Options{})
	target, w := b.recordedTarget(Options{})
	if _, err := target.Apply(t.Context(), configMap("warm", nil)); err != nil {
		t.Fatal(err)
	}
	path := " /api/v1/namespaces/" + b.namespace + "/configmaps/c"
	step := func(what string, want []string, call func() error) {
		t.Helper()
		mark := w.mark()
		if err := call(); err != nil {
			t.Fatalf("%s: %v", what, err)
		}
		if got := w.since(mark); strings.Join(got, ";") != strings.Join(want, ";") {
			t.Errorf("%s sent %v, want %v", what, got, want)
		}
	}
	var result extension.State
	apply := func(r extension.Resource) func() error {
		return func() (err error) { result, err = target.Apply(t.Context(), r); return err }
	}
	step("previewing only the name", nil, func() error {
		r := configMap("c", nil)
		r.Unevaluated = []string{"/data"}
		_, err := target.Identify(t.Context(), r)
		return err
	})
	step("creating", []string{"PATCH" + path}, apply(configMap("c", map[string]any{"a": "1"})))
	known := configMap("c", map[string]any{"a": "2"})
	known.UID = result.Ref.UID
	step("updating with a recorded UID", []string{"PATCH" + path}, apply(known))
	step("updating without a recorded UID", []string{"PATCH" + path, "GET" + path, "PATCH" + path},
		apply(configMap("c", map[string]any{"a": "3"})))
	step("deleting", []string{"DELETE" + path}, func() error { return target.Delete(t.Context(), result.Ref) })
	step("deleting a missing object", []string{"DELETE" + path}, func() error { return target.Delete(t.Context(), result.Ref) })
	step("recreating a recorded object", []string{"PATCH" + path, "GET" + path, "PATCH" + path}, apply(known))
	unowned := withoutOwner(configMap("c", map[string]any{"a": "1"}))
	step("deleting", []string{"DELETE" + path}, func() error { return target.Delete(t.Context(), result.Ref) })
	step("creating without an owner", []string{"PATCH" + path}, apply(unowned))
	unowned.UID = result.Ref.UID
	step("reapplying without an owner", []string{"GET" + path}, apply(unowned)) // It is up to date.
	unowned = withoutOwner(configMap("c", map[string]any{"a": "2"}))
	unowned.UID = result.Ref.UID
	step("updating without an owner", []string{"GET" + path, "PATCH" + path}, apply(unowned)) // It may have an owner by now.
}

func TestCreateDoesNotMergeIntoConcurrentlyCreatedObject(t *testing.T) {
	b := newFixture(t, Options{})
	target, w := b.recordedTarget(Options{})
	if _, err := target.Apply(t.Context(), configMap("warm", nil)); err != nil {
		t.Fatal(err)
	}
	createManually := func(name string) {
		m := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: name}, Data: map[string]string{"manual": "1"}}
		if _, err := b.client.CoreV1().ConfigMaps(b.namespace).Create(t.Context(), m, metav1.CreateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	once := func(name string) func(*http.Request) {
		var do sync.Once
		return func(r *http.Request) {
			if r.Method == http.MethodPatch {
				do.Do(func() { createManually(name) })
			}
		}
	}
	w.before = once("raced")
	_, err := target.Apply(t.Context(), configMap("raced", map[string]any{"radial": "1"}))
	wantError(t, err, core.CodeConflict, "raced", "was not created by Radial")
	if got := b.data("raced"); got["radial"] != "" || got["manual"] != "1" {
		t.Errorf("another client's object was modified: %v", got)
	}
	m, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "raced", metav1.GetOptions{})
	if err != nil || len(m.ManagedFields) != 1 || m.Annotations[OwnerKey] != "" {
		t.Errorf("got metadata %+v, %v; want one field manager and no owner", m.ObjectMeta, err)
	}

	// If the other object is deleted again, the create is retried.
	createOnce := once("fleeting")
	w.before = func(r *http.Request) {
		createOnce(r)
		if r.Method == http.MethodGet {
			if err := b.client.CoreV1().ConfigMaps(b.namespace).Delete(t.Context(), "fleeting", metav1.DeleteOptions{}); err != nil {
				t.Error(err)
			}
		}
	}
	if _, err := target.Apply(t.Context(), configMap("fleeting", map[string]any{"radial": "1"})); err != nil {
		t.Error(err)
	}

	// If the API server ignores the version precondition, the merge is undone.
	dropVersion := func(r *http.Request) {
		if r.Method != http.MethodPatch {
			return
		}
		body, err := io.ReadAll(r.Body)
		if err != nil {
			t.Error(err)
		}
		body = bytes.Replace(body, []byte(`,"resourceVersion":"1"`), nil, 1)
		r.Body, r.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	}
	race := once("merged")
	w.before = func(r *http.Request) { race(r); dropVersion(r) }
	_, err = target.Apply(t.Context(), configMap("merged", map[string]any{"radial": "1"}))
	wantError(t, err, core.CodeConflict, "merged", "at the same time")
	if got := b.data("merged"); got["radial"] != "" || got["manual"] != "1" {
		t.Errorf("the merge was not undone: %v", got)
	}
}

func TestOnlyStacksTakeOverUnownedRadialObjects(t *testing.T) {
	b := newFixture(t, Options{})
	manual := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: "hand"}, Data: map[string]string{"x": "y"}}
	if _, err := b.client.CoreV1().ConfigMaps(b.namespace).Create(t.Context(), manual, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	// A deployment without an owner adds no metadata and may modify existing objects.
	b.apply(withoutOwner(configMap("plain", map[string]any{"a": "1"})))
	b.apply(withoutOwner(configMap("hand2", map[string]any{"a": "1"})))
	m, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "plain", metav1.GetOptions{})
	if err != nil || len(m.Annotations)+len(m.Labels) != 0 {
		t.Errorf("got annotations %v, labels %v and error %v; want none", m.Annotations, m.Labels, err)
	}
	b.apply(withoutOwner(configMap("hand", map[string]any{"a": "1"})))
	if got := b.data("hand"); got["x"] != "y" || got["a"] != "1" {
		t.Errorf("got data %v, want both the existing and the applied key", got)
	}
	// A stack takes over an unowned object that Radial created, but a recipe does not.
	_, err = b.target.Apply(t.Context(), configMap("plain", map[string]any{"a": "2"}))
	wantError(t, err, core.CodeConflict, "was not created by Radial")
	taken := b.apply(withOwner(stack, configMap("plain", map[string]any{"a": "2"})))
	if err := b.client.CoreV1().ConfigMaps(b.namespace).Delete(t.Context(), "hand", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	manual.ResourceVersion = ""
	if _, err := b.client.CoreV1().ConfigMaps(b.namespace).Create(t.Context(), manual, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, call := range []func(context.Context, extension.Resource) (extension.State, error){b.target.Preview, b.target.Apply} {
		_, err := call(t.Context(), withOwner(stack, configMap("hand", map[string]any{"a": "1"})))
		wantError(t, err, core.CodeConflict, "hand", "was not created by Radial", "use another name")
		// Only the owner may modify an owned object.
		_, err = call(t.Context(), withoutOwner(configMap("plain", map[string]any{"a": "3"})))
		wantError(t, err, core.CodeConflict, stack.String())
		_, err = call(t.Context(), withOwner(ownerB, configMap("plain", map[string]any{"a": "3"})))
		wantError(t, err, core.CodeConflict, stack.String())
	}
	// A recorded UID does not skip the check.
	known := withoutOwner(configMap("plain", map[string]any{"a": "3"}))
	known.UID = taken.Ref.UID
	_, err = b.target.Apply(t.Context(), known)
	wantError(t, err, core.CodeConflict, stack.String())

	// A detached object has no owner and can be taken over.
	if err := b.target.Detach(t.Context(), extension.Ref{
		Type: taken.Ref.Type, APIVersion: "v1", Identifiers: taken.Ref.Identifiers, UID: taken.Ref.UID, Owner: ownerB,
	}); err != nil {
		t.Fatal(err)
	}
	if m, _ := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "plain",
		metav1.GetOptions{}); m.Annotations[OwnerKey] != stack.String() {
		t.Error("Release removed another owner's annotation")
	}
	if err := b.target.Detach(t.Context(), taken.Ref); err != nil {
		t.Fatal(err)
	}
	m, err = b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "plain", metav1.GetOptions{})
	if err != nil || m.Annotations[OwnerKey]+m.Labels[OwnerKey] != "" || m.Data["a"] != "2" {
		t.Errorf("after Release: got %+v, %v; want the same data and no owner", m, err)
	}
	b.apply(withoutOwner(configMap("plain", map[string]any{"a": "4"})))
	if err := b.target.Delete(t.Context(), taken.Ref); err != nil {
		t.Fatal(err)
	}
	if err := b.target.Detach(t.Context(), taken.Ref); err != nil {
		t.Errorf("detach a missing object: %v", err)
	}
}

func TestDeleteVerifiesClusterAndOwner(t *testing.T) {
	b := newFixture(t, Options{})
	ids := func(name string) []byte {
		return []byte(`{"metadata":{"name":"` + name + `","namespace":"` + b.namespace + `"}}`)
	}
	result := b.apply(configMap("c", nil))
	exists := func(name string) bool {
		_, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), name, metav1.GetOptions{})
		return err == nil
	}
	configID, err := b.target.ConfigID(t.Context())
	if err != nil || configID == "" || result.Ref.ConfigID != configID {
		t.Errorf("ConfigID = %q, %v; want the non-empty ID of the reference, %q", configID, err, result.Ref.ConfigID)
	}
	other := result.Ref
	other.ConfigID = "another-cluster"
	wantError(t, b.target.Delete(t.Context(), other), extension.CodeWrongTarget, "ConfigMap "+b.namespace+"/c",
		"another-cluster", configID, "nothing was changed")
	_, err = b.target.Get(t.Context(), other)
	wantError(t, err, extension.CodeWrongTarget)
	wantError(t, b.target.Detach(t.Context(), other), extension.CodeWrongTarget)
	gone := other
	gone.Type = "nowhere.example/Thing"
	wantError(t, b.target.Delete(t.Context(), gone), extension.CodeWrongTarget)
	if !exists("c") {
		t.Fatal("the object was deleted despite the wrong config ID")
	}
	// Without a UID, only an object with the same owner is deleted.
	b.apply(withoutOwner(configMap("plain", nil)))
	for _, owner := range []core.ID{{}, ownerA, stack} {
		err := b.target.Delete(t.Context(), extension.Ref{Type: "core/ConfigMap", APIVersion: "v1", Identifiers: ids("plain"), Owner: owner})
		if err != nil || !exists("plain") {
			t.Errorf("Delete without a UID returned %v, want success and the unowned object retained", err)
		}
	}
	// An unverified deletion matches by name, and the type is case-insensitive.
	if err := b.target.Delete(t.Context(), extension.Ref{Type: "core/configmap", Identifiers: ids("plain"), Unverified: true}); err != nil ||
		exists("plain") {
		t.Errorf("unverified Delete returned %v, want the object deleted", err)
	}
}

func TestDeleteResolvesKindInAnyCaseOrVersion(t *testing.T) {
	b := newFixture(t, Options{})
	for _, ref := range []extension.Ref{
		{Type: "apps/deployment"}, {Type: "APPS/DEPLOYMENT"}, {Type: "apps/Deployment", APIVersion: "v1beta1"}, {Type: "apps/Deployment@v1beta2"},
	} {
		result := b.apply(deployment("web", nil))
		ref.UID, ref.Identifiers, ref.ConfigID = result.Ref.UID, result.Ref.Identifiers, result.Ref.ConfigID
		if got, err := b.target.Get(t.Context(), ref); err != nil || got.Ref.UID != result.Ref.UID {
			t.Errorf("get by %s@%s: %v", ref.Type, ref.APIVersion, err)
		}
		if err := b.target.Delete(t.Context(), ref); err != nil {
			t.Errorf("delete by %s@%s: %v", ref.Type, ref.APIVersion, err)
		}
		if _, err := b.client.AppsV1().Deployments(b.namespace).Get(t.Context(), "web", metav1.GetOptions{}); !isNotFound(err) {
			t.Fatalf("get after delete by %s@%s returned %v, want NotFound", ref.Type, ref.APIVersion, err)
		}
	}
	// The namespace is ignored for a cluster-scoped kind.
	role := b.apply(extension.Resource{
		Type: "rbac.authorization.k8s.io/ClusterRole", APIVersion: "v1", Owner: ownerA,
		Properties: map[string]any{"metadata": map[string]any{"name": b.namespace}},
	})
	role.Ref.Identifiers = []byte(`{"metadata":{"name":"` + b.namespace + `","namespace":"default"}}`)
	if err := b.target.Delete(t.Context(), role.Ref); err != nil {
		t.Fatal(err)
	}
	if _, err := b.client.RbacV1().ClusterRoles().Get(t.Context(), b.namespace, metav1.GetOptions{}); !isNotFound(err) {
		t.Errorf("get of the deleted ClusterRole returned %v, want NotFound", err)
	}
}

func TestImmutableFieldErrorNamesFieldButNotValue(t *testing.T) {
	b := newFixture(t, Options{})
	r := deployment("web", nil)
	b.apply(r)
	changed := deployment("web", nil)
	labels := map[string]any{"app": "web", "s3cr3t": "s3cr3t"}
	spec := changed.Properties["spec"].(map[string]any)
	spec["selector"] = map[string]any{"matchLabels": labels}
	spec["template"].(map[string]any)["metadata"] = map[string]any{"labels": labels}
	for _, call := range []func(context.Context, extension.Resource) (extension.State, error){b.target.Preview, b.target.Apply} {
		_, err := call(t.Context(), changed)
		wantError(t, err, core.CodeInvalidTemplate, "Deployment "+b.namespace+"/web", `"local"`, "spec.selector",
			"immutable", "delete Deployment "+b.namespace+"/web and deploy again")
		if err != nil && strings.Contains(err.Error(), "s3cr3t") {
			t.Errorf("the error quotes a value: %v", err)
		}
	}
	// Applying the original value still succeeds.
	b.apply(r)
}

// A namespace, two definitions and objects that need them are applied concurrently.
func TestApplyWaitsForNamespacesAndKindsOfSameRun(t *testing.T) {
	b := newFixture(t, Options{})
	c, err := New("local", clustertest.Start(t).Config, Options{})
	if err != nil {
		t.Fatal(err)
	}
	target, ctx := c.Target(b.namespace).ForRun(&extension.RunCache{}, extension.Unrestricted), t.Context()
	ns, group := b.namespace+"-new", b.namespace+".run.example.com"
	object := func(typ, version string, properties string) extension.Resource {
		r := extension.Resource{Type: typ, APIVersion: version, Owner: ownerA, Properties: map[string]any{}}
		if err := json.Unmarshal([]byte(properties), &r.Properties); err != nil {
			t.Fatal(err)
		}
		return r
	}
	all := []extension.Resource{
		object(group+"/gadget", "v1", `{"metadata":{"name":"g"},"spec":{"size":"1"}}`),
		object(group+"/Thing", "v1", `{"metadata":{"name":"t-`+b.namespace+`"}}`),
		object("core/ConfigMap", "v1", `{"metadata":{"name":"c","namespace":"`+ns+`"}}`),
		object("core/Namespace", "v1", `{"metadata":{"name":"`+ns+`"}}`),
		object("apiextensions.k8s.io/CustomResourceDefinition", "v1",
			`{"metadata":{"name":"gadgets.`+group+`"},"spec":{"group":"`+group+`","scope":"Namespaced",
			"names":{"kind":"Gadget","plural":"gadgets","singular":"gadget","listKind":"GadgetList"},
			"versions":[{"name":"v1","served":true,"storage":true,
				"schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}`),
		object("apiextensions.k8s.io/CustomResourceDefinition", "v1",
			`{"metadata":{"name":"things.`+group+`"},"spec":{"group":"`+group+`","scope":"Cluster",
			"names":{"kind":"Thing","plural":"things","singular":"thing","listKind":"ThingList"},
			"versions":[{"name":"v1","served":true,"storage":true,
				"schema":{"openAPIV3Schema":{"type":"object","x-kubernetes-preserve-unknown-fields":true}}}]}}`),
	}
	_, err = target.Preview(ctx, all[0])
	wantError(t, err, core.CodeInvalidTemplate, "does not serve kind gadget", "deploy the definition in the same template")
	if !isNotServed(err) {
		t.Error("the error does not wrap ErrNotServed")
	}
	for _, r := range all[2:] {
		if _, err := target.Preview(ctx, r); err != nil {
			t.Fatal(err)
		}
	}
	planned := map[int]string{}
	for i, r := range all[:2] {
		s, err := target.Preview(ctx, r)
		if err != nil {
			t.Fatal(err)
		}
		planned[i] = s.Ref.ID.String()
	}
	errs := make([]error, len(all))
	result := make([]extension.State, len(all))
	var wg sync.WaitGroup
	for i, r := range all {
		wg.Go(func() {
			if i > 1 { // The definitions and the namespace start last.
				time.Sleep(time.Duration(i) * 50 * time.Millisecond)
			}
			result[i], errs[i] = target.Apply(ctx, r)
		})
	}
	wg.Wait()
	for i, err := range errs {
		if err != nil {
			t.Errorf("%s: %v", all[i].Type, err)
		}
	}
	for i, id := range planned {
		if got := result[i].Ref.ID.String(); got != id {
			t.Errorf("planned as %s, but created as %s", id, got)
		}
	}
	// Objects stop waiting when their definition fails.
	bad := object("apiextensions.k8s.io/CustomResourceDefinition", "v1", `{"metadata":{"name":"wrong"},"spec":{"group":"bad.`+group+
		`","scope":"Namespaced","names":{"kind":"Bad","plural":"bads"},"versions":[]}}`)
	if _, err := target.Preview(ctx, bad); err == nil {
		t.Error("Preview accepted an invalid definition")
	}
	waiting := make(chan error, 1)
	go func() {
		_, err := target.Apply(ctx, object("bad."+group+"/Bad", "v1", `{"metadata":{"name":"b"}}`))
		waiting <- err
	}()
	if _, err := target.Apply(ctx, bad); err == nil {
		t.Error("Apply accepted an invalid definition")
	}
	wantError(t, <-waiting, core.CodeInvalidTemplate, "does not serve kind Bad")

	// Objects stop waiting when their namespace fails, and never wait for another run.
	lost := object("core/ConfigMap", "v1", `{"metadata":{"name":"c","namespace":"`+ns+`-bad"}}`)
	badNS := object("core/Namespace", "v1", `{"metadata":{"name":"`+ns+`-bad","labels":{"x":"not a label!"}}}`)
	nameOnly := badNS
	nameOnly.Unevaluated = []string{"/metadata/labels"}
	if _, err := target.Identify(ctx, nameOnly); err != nil {
		t.Fatal(err)
	}
	go func() {
		_, err := target.Apply(ctx, lost)
		waiting <- err
	}()
	if _, err := target.Apply(ctx, badNS); err == nil {
		t.Error("Apply accepted an invalid namespace")
	}
	wantError(t, <-waiting, core.CodeNotFound, "has no namespace")
	if _, err := target.Identify(ctx, nameOnly); err != nil {
		t.Fatal(err)
	}
	read := target.ForRun(&extension.RunCache{}, extension.Unrestricted)
	nameOnly.Existing = true // The run only reads the namespace.
	if _, err := read.Identify(t.Context(), nameOnly); err != nil {
		t.Fatal(err)
	}
	_, err = read.Apply(t.Context(), lost)
	wantError(t, err, core.CodeNotFound, "has no namespace")
}

func TestAnnotationOverridesReadyTimeout(t *testing.T) {
	b := newFixture(t, Options{})
	r := deployment("stuck", map[string]any{"fakenode/fate": "never"})
	r.Properties["metadata"].(map[string]any)["annotations"] = map[string]any{readyTimeoutKey: "1ms"}
	state, err := b.target.Apply(t.Context(), r)
	wantError(t, err, extension.CodeNotReady, "within 1ms")
	if state.Ref.UID == "" {
		t.Error("Apply returned no UID for an object that was created but is not ready")
	}
	for _, text := range []string{"soon", "-1s", "1000h"} {
		r.Properties["metadata"].(map[string]any)["annotations"] = map[string]any{readyTimeoutKey: text}
		_, err := b.target.Apply(t.Context(), r)
		wantError(t, err, core.CodeInvalidTemplate, readyTimeoutKey, "stuck")
	}
}

// The pod that consumes the claim may be applied only after it.
func TestApplyDoesNotWaitForLateBindingClaim(t *testing.T) {
	b := newFixture(t, Options{})
	mode := storagev1.VolumeBindingWaitForFirstConsumer
	if _, err := b.client.StorageV1().StorageClasses().Create(t.Context(), &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: b.namespace}, Provisioner: "example.com/none", VolumeBindingMode: &mode},
		metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	b.apply(extension.Resource{Type: "core/PersistentVolumeClaim", APIVersion: "v1", Owner: ownerA, Properties: map[string]any{
		"metadata": map[string]any{"name": "data"},
		"spec": map[string]any{"storageClassName": b.namespace, "accessModes": []any{"ReadWriteOnce"},
			"resources": map[string]any{"requests": map[string]any{"storage": "1Gi"}}}}})
}

func TestAccessErrorsNameClusterObjectAndRemedy(t *testing.T) {
	b := newFixture(t, Options{})
	result := b.apply(configMap("c", nil))
	as := func(edit func(*rest.Config)) *Target {
		config := rest.CopyConfig(clustertest.Start(t).Config)
		edit(config)
		c, err := New("far", config, Options{})
		if err != nil {
			t.Fatal(err)
		}
		return c.Target(b.namespace)
	}
	eve := as(func(c *rest.Config) { c.Impersonate.UserName = "eve" })
	what := "ConfigMap " + b.namespace + "/c"
	_, err := eve.Apply(t.Context(), configMap("c", nil))
	wantError(t, err, core.CodeForbidden, "cannot apply "+what, `"far"`, "forbids it", `"eve"`, "grant that permission")
	_, err = eve.Get(t.Context(), result.Ref)
	wantError(t, err, core.CodeForbidden, "cannot read "+what, `"far"`)
	// If reading the config ID is forbidden, deletion relies on the UID alone.
	if id, err := eve.ConfigID(t.Context()); id != "" || err != nil {
		t.Errorf("ConfigID without permission = %q, %v; want an empty ID and no error", id, err)
	}
	wantError(t, eve.Delete(t.Context(), result.Ref), core.CodeForbidden, "cannot delete "+what)
	if _, err := b.client.RbacV1().Roles(b.namespace).Create(t.Context(), &rbacv1.Role{ObjectMeta: metav1.ObjectMeta{Name: "eve"},
		Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"get", "delete"}}}},
		metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := b.client.RbacV1().RoleBindings(b.namespace).Create(t.Context(),
		&rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: "eve"},
			RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "eve"},
			Subjects: []rbacv1.Subject{{Kind: "User", Name: "eve"}}}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	wait.For(t, "the authorizer sees the binding", func() error {
		err := eve.Delete(t.Context(), result.Ref)
		if err != nil && !core.IsCode(err, core.CodeForbidden) {
			t.Fatal(err)
		}
		return err
	})
	if _, err := b.client.CoreV1().ConfigMaps(b.namespace).Get(t.Context(), "c", metav1.GetOptions{}); !isNotFound(err) {
		t.Errorf("get after deleting by UID alone returned %v, want NotFound", err)
	}

	expired := as(func(c *rest.Config) {
		c.TLSClientConfig.CertData, c.TLSClientConfig.KeyData, c.TLSClientConfig.CertFile, c.TLSClientConfig.KeyFile = nil, nil, "", ""
		c.BearerToken = "ended-s3cr3t"
	})
	_, err = expired.Apply(t.Context(), configMap("c", nil))
	wantError(t, err, core.CodeTarget, `"far"`, "401", "renew them")
	if err != nil && strings.Contains(err.Error(), "s3cr3t") {
		t.Errorf("the error contains a credential: %v", err)
	}
	host := clustertest.RejectingURL(t)
	unreachable := as(func(c *rest.Config) {
		c.TLSClientConfig.CAData, c.TLSClientConfig.CAFile = nil, ""
		c.Host = host
	})
	_, err = unreachable.Get(t.Context(), result.Ref)
	wantError(t, err, core.CodeTarget, `"far"`, host, "cannot be reached", "check that the address")
}

// BenchmarkApply compares Apply with server-side apply by a plain client. Both report the time per object with
// 16 concurrent requests.
func BenchmarkApply(b *testing.B) {
	cluster := clustertest.Start(b)
	ns := cluster.Namespace(b, "bench")
	c, err := New("local", cluster.Config, Options{})
	if err != nil {
		b.Fatal(err)
	}
	target := c.Target(ns)
	run := func(b *testing.B, call func(name string) error) {
		names := make(chan string)
		var wg sync.WaitGroup
		for range 16 {
			wg.Go(func() {
				for name := range names {
					if err := call(name); err != nil {
						b.Error(err)
					}
				}
			})
		}
		for i := range b.N {
			names <- fmt.Sprintf("%s-%d-%d", strings.NewReplacer("/", "-", "#", "-").Replace(strings.ToLower(b.Name())), b.N, i)
		}
		close(names)
		wg.Wait()
	}
	bare := dynamic.NewForConfigOrDie(cluster.Config).Resource(schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}).
		Namespace(ns)
	for range 2 { // The first round warms up.
		b.Run("bare", func(b *testing.B) {
			run(b, func(name string) error {
				o := &unstructured.Unstructured{
					Object: map[string]any{
						"apiVersion": "v1", "kind": "ConfigMap", "metadata": map[string]any{"name": name}, "data": map[string]any{"a": "1"},
					},
				}
				_, err := bare.Apply(b.Context(), name, o, metav1.ApplyOptions{FieldManager: "bare"})
				return err
			})
		})
		b.Run("target", func(b *testing.B) {
			run(b, func(name string) error {
				_, err := target.Apply(b.Context(), configMap(name, map[string]any{"a": "1"}))
				return err
			})
		})
	}
}
