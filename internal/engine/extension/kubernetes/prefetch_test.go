package kubernetes

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	apiwait "k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Whenever isNoop returns true, a real apply must leave the resource version unchanged.
func TestIsNoopAgreesWithAPIServer(t *testing.T) {
	clustertest.Long(t)
	b := newFixture(t, Options{})
	random := fuzztest.Rand(t)
	group := b.namespace + ".example.com"
	b.apply(extension.Resource{Type: "apiextensions.k8s.io/CustomResourceDefinition", APIVersion: "v1", Owner: ownerA, Properties: object(t, `{
		"metadata": {"name": "widgets.`+group+`"}, "spec": {"group": "`+group+`", "scope": "Namespaced",
		"names": {"kind": "Widget", "plural": "widgets", "singular": "widget", "listKind": "WidgetList"},
		"versions": [{"name": "v1", "served": true, "storage": true,
			"schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object", "properties": {
			"set": {"type": "array", "x-kubernetes-list-type": "set", "items": {"type": "string"}},
			"atomic": {"type": "array", "items": {"type": "string"}},
			"map": {"type": "array", "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["a", "b"],
				"items": {"type": "object", "required": ["a"],
				"properties": {"a": {"type": "string"}, "b": {"type": "string", "default": "x"}, "c": {"type": "integer"}}}},
			"whole": {"type": "object", "x-kubernetes-map-type": "atomic", "additionalProperties": {"type": "string"}},
			"parts": {"type": "object", "additionalProperties": {"type": "string"}},
			"maybe": {"type": "string", "nullable": true},
			"number": {"type": "number"},
			"filled": {"type": "object", "properties": {"given": {"type": "string"},
				"default": {"type": "string", "default": "d"}}}}}}}}}]}}`)})
	for _, c := range []struct {
		kind, body string
		// normalized is true if the server defaults or rewrites values, so that isNoop must return false.
		normalized bool
	}{
		{kind: "core/ConfigMap",
			body: `{"metadata": {"name": "m", "labels": {"l": "1"}, "annotations": {"n": ""}},
				"data": {"a": "1", "b": "", "c.d": "[x]"}, "immutable": false}`},
		{kind: "core/ConfigMap", body: `{"metadata": {"name": "bare"}}`},
		{kind: "core/ConfigMap", body: `{"metadata": {"name": "empty"}, "data": {}}`, normalized: true},
		{kind: "core/Service",
			body: `{"metadata": {"name": "s"}, "spec": {"selector": {"app": "a"},
				"ports": [{"name": "x", "port": 80, "protocol": "TCP", "targetPort": "web"},
				{"name": "y", "port": 81, "protocol": "TCP", "targetPort": 8081}]}}`},
		{kind: "core/Service", body: `{"metadata": {"name": "t"}, "spec": {"selector": {"app": "a"}, "ports": [{"port": 80}]}}`},
		{kind: "core/Service", body: `{"metadata": {"name": "u"}, "spec": {"selector": {"app": "a"},
			"ports": [{"name": "t", "port": 53}, {"name": "u", "port": 53, "protocol": "UDP"}]}}`},
		{kind: "core/ServiceAccount", body: `{"metadata": {"name": "sa"}, "automountServiceAccountToken": false}`},
		{kind: "rbac.authorization.k8s.io/Role",
			body: `{"metadata": {"name": "r"}, "rules": [{"apiGroups": [""], "resources": ["pods"], "verbs": ["get", "list"]}]}`},
		{kind: "networking.k8s.io/NetworkPolicy",
			body: `{"metadata": {"name": "n"}, "spec": {"podSelector": {"matchLabels": {"a": "b"}},
				"policyTypes": ["Ingress"], "ingress": []}}`,
			normalized: true},
		{kind: "core/ResourceQuota", body: `{"metadata": {"name": "q"}, "spec": {"hard": {"pods": "10", "cpu": "2"}}}`},
		{kind: "apps/Deployment",
			body: `{"metadata": {"name": "d"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "d"}},
				"template": {"metadata": {"labels": {"a": "d"}}, "spec": {
			"containers": [{"name": "one", "image": "example.invalid/x:1", "args": ["a", "b"],
				"env": [{"name": "A", "value": "1"}, {"name": "B", "value": "2"}],
				"resources": {"requests": {"cpu": "100m", "memory": "64Mi"}}}, {"name": "two", "image": "example.invalid/y:1"}],
			"tolerations": [{"key": "k", "operator": "Exists"}], "nodeSelector": {"n": "m"}}}}}`},
		{kind: "apps/Deployment",
			body: `{"metadata": {"name": "e"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "e"}},
				"template": {"metadata": {"labels": {"a": "e"}}, "spec": {
			"containers": [{"name": "one", "image": "example.invalid/x:1", "ports": [{"containerPort": 80}],
				"resources": {"limits": {"cpu": "1000m"}}}]}}}}`, normalized: true},
		{kind: "apps/Deployment",
			body: `{"metadata": {"name": "f"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"a": "f"}},
				"template": {"metadata": {"labels": {"a": "f"}}, "spec": {
			"containers": [{"name": "one", "image": "example.invalid/x:1", "ports": [{"containerPort": 80}]}]}}}}`},
		{kind: group + "/Widget",
			body: `{"metadata": {"name": "w"}, "spec": {"set": ["a", "b"], "atomic": ["z", "y"],
				"map": [{"a": "1", "b": "x", "c": 3}, {"a": "2", "b": "y"}],
			"whole": {"k": "v"}, "parts": {"k": "v"}, "number": 1.5, "filled": {"given": "g"}}}`},
		{kind: group + "/Widget", body: `{"metadata": {"name": "v"}, "spec": {"map": [{"a": "1"}], "maybe": null, "number": 2}}`,
			normalized: true},
	} {
		r := extension.Resource{Type: c.kind, APIVersion: "v1", Owner: ownerA, Properties: object(t, c.body)}
		a, err := b.target.handleForResource(t.Context(), r, true)
		if err != nil {
			t.Fatal(err)
		}
		setOwner(a.object, ownerA)
		name := c.kind + " " + a.object.GetName()
		put := func(o *unstructured.Unstructured) (*unstructured.Unstructured, error) {
			result, _, err := b.target.c.apply(t.Context(), a, o, false)
			return result, err
		}
		first, err := put(a.object)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := isNoop(a.object, first, fieldManager); got == c.normalized {
			t.Errorf("%s right after creation: isNoop = %t, want the opposite", name, got)
		}
		if isNoop(a.object, first, guestManager) {
			t.Errorf("%s: isNoop is true for a manager that never applied it", name)
		}
		// Another manager adds a field.
		patch := `{"metadata": {"annotations": {"other": "1"}}}`
		if _, err := a.client.Patch(t.Context(), a.object.GetName(), "application/merge-patch+json", []byte(patch),
			metav1.PatchOptions{FieldManager: "other"}); err != nil {
			t.Fatal(err)
		}
		noops := 0
		// checkUnchanged verifies that an apply preserves the resource version. It retries because a controller
		// may write concurrently.
		checkUnchanged := func(desired *unstructured.Unstructured, live *unstructured.Unstructured) {
			t.Helper()
			for range maxAttempts {
				result, err := put(desired)
				if err == nil && result.GetResourceVersion() == live.GetResourceVersion() {
					return
				}
				if err != nil || !isNoop(desired, result, fieldManager) {
					break
				}
				live = result
			}
			text, _ := json.Marshal(desired.Object)
			t.Fatalf("%s: isNoop is true, but the apply changed the object: %s", name, text)
		}
		for range 60 {
			desired := mutate(random, a.object)
			live, err := b.target.getLive(t.Context(), a)
			if err != nil || live == nil {
				t.Fatalf("%s: %v", name, err)
			}
			if isNoop(desired, live, fieldManager) {
				noops++
				checkUnchanged(desired, live)
			} else if result, err := put(desired); err == nil && isNoop(desired, result, fieldManager) {
				checkUnchanged(desired, result)
			}
		}
		t.Logf("%s: %d of 60 edits were no-ops", name, noops)
	}
}

func object(t *testing.T, text string) map[string]any {
	t.Helper()
	var o unstructured.Unstructured
	if err := o.UnmarshalJSON([]byte(`{"kind": "K", "apiVersion": "v1", ` + strings.TrimPrefix(strings.TrimSpace(text), "{"))); err != nil {
		t.Fatal(err)
	}
	delete(o.Object, "kind")
	delete(o.Object, "apiVersion")
	return o.Object
}

// mutate returns a copy of an object with at most one random change.
func mutate(r *rand.Rand, o *unstructured.Unstructured) *unstructured.Unstructured {
	o = o.DeepCopy()
	var at []func()
	var walk func(path string, v any, set func(any))
	walk = func(path string, v any, set func(any)) {
		switch path {
		case "/kind", "/apiVersion", "/metadata/name", "/metadata/namespace":
			return
		}
		switch v := v.(type) {
		case map[string]any:
			for name, item := range v {
				walk(path+"/"+name, item, func(x any) { v[name] = x })
				if path != "" && path != "/metadata" {
					at = append(at, func() { delete(v, name) })
				}
			}
			at = append(at, func() { v["more"] = "x" })
		case []any:
			for i, item := range v {
				walk(fmt.Sprintf("%s/%d", path, i), item, func(x any) { v[i] = x })
				at = append(at, func() {
					set(slices.Delete(slices.Clone(v), i, i+1))
				}, func() { set(append(slices.Clone(v), runtime.DeepCopyJSONValue(item))) })
			}
			at = append(at, func() { slices.Reverse(v) }, func() { set([]any{}) })
		case string:
			at = append(at, func() { set(v + "x") }, func() { set("") }, func() { set(nil) })
		case int64:
			at = append(at, func() { set(v + 1) }, func() { set(float64(v)) })
		case float64:
			at = append(at, func() { set(v * 2) })
		case bool:
			at = append(at, func() { set(!v) })
		}
	}
	walk("", o.Object, nil)
	if r.IntN(4) > 0 {
		at[r.IntN(len(at))]()
	}
	return o
}

func TestReapplyListsOnceAndWritesOnlyChanges(t *testing.T) {
	b := newFixture(t, Options{})
	const many = 20
	target, w := b.recordedTarget(Options{})
	maps := "/api/v1/namespaces/" + b.namespace + "/configmaps"
	config := func(i int, value string) extension.Resource {
		return configMap(fmt.Sprintf("c%d", i), map[string]any{"value": value})
	}
	uids := make([]string, many)
	for i := range many {
		uids[i] = b.apply(config(i, "1")).Ref.UID
		b.apply(withOwner(ownerB, configMap(fmt.Sprintf("other%d", i), nil)))
	}
	// reapply previews and then applies all objects in one run, and returns the requests of the applies.
	reapply := func(target *Target, w *recorder, value func(i int) extension.Resource) []string {
		t.Helper()
		ctx := t.Context()
		target = target.ForRun(&extension.RunCache{}, nil)
		resources := make([]extension.Resource, many)
		for i := range many {
			resources[i] = value(i)
			nameOnly := resources[i]
			nameOnly.Unevaluated = []string{"/"}
			if _, err := target.Preview(ctx, nameOnly); err != nil {
				t.Fatal(err)
			}
		}
		mark := w.mark()
		for i, r := range resources {
			r.UID = uids[i]
			s, err := target.Apply(ctx, r)
			if err != nil {
				t.Fatal(err)
			}
			if s.Ref.UID == "" || version(s) == nil ||
				s.Properties["data"].(map[string]any)["value"] != r.Properties["data"].(map[string]any)["value"] {
				t.Errorf("resource %d: got %v, want a UID, a version and the applied value", i, s)
			}
			uids[i] = s.Ref.UID
		}
		return w.since(mark)
	}
	_ = reapply(target, w, func(i int) extension.Resource { return config(i, "1") }) // Fill the discovery cache.
	if got, want := reapply(target, w, func(i int) extension.Resource { return config(i, "1") }),
		[]string{"GET " + maps}; !slices.Equal(got, want) {
		t.Errorf("reapplying unchanged objects sent %v, want %v", got, want)
	}
	if got := b.data("c3")["value"]; got != "1" {
		t.Errorf("c3 has value %q, want 1", got)
	}
	got := reapply(target, w, func(i int) extension.Resource { return config(i, map[bool]string{true: "2", false: "1"}[i%10 == 3]) })
	if want := []string{"GET " + maps, "PATCH " + maps + "/c3", "PATCH " + maps + "/c13"}; !slices.Equal(got, want) {
		t.Errorf("reapplying with two changes sent %v, want %v", got, want)
	}
	// Objects that another client changed or deleted are restored.
	b.patch("c5", `{"data":{"value":null,"more":"x"}}`)
	for _, name := range []string{"c7", "c8"} {
		if err := b.client.CoreV1().ConfigMaps(b.namespace).Delete(t.Context(), name, metav1.DeleteOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	before := uids[7]
	got = reapply(target, w, func(i int) extension.Resource { return config(i, "1") })
	if calls := strings.Join(got, ";"); !strings.Contains(calls, "/c5;") || strings.Contains(calls, "/c6") {
		t.Errorf("reapplying after drift sent %v, want a write to c5 and none to c6", got)
	}
	if v := b.data("c5")["value"]; v != "1" {
		t.Errorf("the drifted value is %q, want 1", v)
	}
	if b.data("c7")["value"] != "1" || b.data("c8")["value"] != "1" || uids[7] == before {
		t.Error("the deleted objects were not recreated")
	}

	t.Run("without an owner", func(t *testing.T) {
		for i := range many {
			s := b.apply(withoutOwner(configMap(fmt.Sprintf("p%d", i), map[string]any{"value": "1"})))
			uids[i] = s.Ref.UID
		}
		unowned := func(value string) func(i int) extension.Resource {
			return func(i int) extension.Resource {
				return withoutOwner(configMap(fmt.Sprintf("p%d", i), map[string]any{"value": value}))
			}
		}
		if got, want := reapply(target, w, unowned("1")), []string{"GET " + maps}; !slices.Equal(got, want) {
			t.Errorf("reapplying unchanged objects sent %v, want %v", got, want)
		}
		if got := reapply(target, w, unowned("2")); len(got) != 1+many {
			t.Errorf("applying changed objects sent %v, want one list and %d writes", got, many)
		}
	})

	t.Run("when listing is forbidden", func(t *testing.T) {
		for i := range many {
			uids[i] = b.apply(config(i, "1")).Ref.UID
		}
		target, w := b.restrictedTarget("get", "create", "patch")
		got := reapply(target, w, func(i int) extension.Resource { return config(i, "1") })
		if len(got) < 2 || slices.IndexFunc(got, func(c string) bool { return c == "GET "+maps }) < 0 ||
			len(got)-slices.IndexFunc(got, func(c string) bool { return c == "GET "+maps }) != 1+many {
			t.Errorf("sent %v, want one rejected list and %d writes", got, many)
		}
	})
}

func (b *fixture) patch(name, patch string) {
	b.Helper()
	_, err := b.client.CoreV1().ConfigMaps(b.namespace).Patch(b.Context(), name, "application/merge-patch+json",
		[]byte(patch), metav1.PatchOptions{FieldManager: "other-manager"})
	if err != nil {
		b.Fatal(err)
	}
}

// restrictedTarget returns a target for a user who has only the given verbs on ConfigMaps.
func (b *fixture) restrictedTarget(verbs ...string) (*Target, *recorder) {
	b.Helper()
	user := b.namespace + "-limited"
	role := &rbacv1.Role{
		ObjectMeta: metav1.ObjectMeta{Name: user},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: verbs}},
	}
	binding := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Name: user},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: user},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}}}
	if _, err := b.client.RbacV1().Roles(b.namespace).Create(b.Context(), role, metav1.CreateOptions{}); err != nil {
		b.Fatal(err)
	}
	if _, err := b.client.RbacV1().RoleBindings(b.namespace).Create(b.Context(), binding, metav1.CreateOptions{}); err != nil {
		b.Fatal(err)
	}
	config := rest.CopyConfig(clustertest.Start(b.T).Config)
	config.Impersonate = rest.ImpersonationConfig{UserName: user}
	target, w := b.recordedTargetFor(config, Options{})
	// The authorizer sees a new binding after a short delay.
	err := apiwait.PollUntilContextCancel(b.Context(), 10*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		_, err := target.c.dynamic.Resource(configMaps).Namespace(b.namespace).Get(ctx, "c0", metav1.GetOptions{})
		return err == nil, nil
	})
	if err != nil {
		b.Fatal(err)
	}
	return target, w
}

var configMaps = schema.GroupVersionResource{Version: "v1", Resource: "configmaps"}
