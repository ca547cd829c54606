//go:build integration && slow

package kubernetes

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/radial-project/radial/internal/engine/extension"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

// Whenever isNoop returns true, a real apply must leave the resource version unchanged.
func TestIsNoopAgreesWithAPIServer(t *testing.T) {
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
		SetOwner(a.object, ownerA)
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
