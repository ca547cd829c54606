package recipetest

import (
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/engine/recipe"
	"github.com/radial-project/radial/internal/runtime/redact"
	"github.com/radial-project/radial/internal/text/document"
)

func TestPatternsMatchValues(t *testing.T) {
	for text, want := range map[string]string{
		`[{a: 1}, {a: 1.0, b: 2}]`:                      "",
		`[1, "1"]`:                                      `x is "1", want 1`,
		`[9007199254740993, 9007199254740992]`:          "x is 9007199254740992, want 9007199254740993",
		`[{a: {}}, {}]`:                                 "x.a is missing",
		`[{a: {$exists: false}}, {}]`:                   "",
		`[{$exists: false}, false]`:                     `x is false, want {"$exists":false}`,
		`[{$contains: {a: 2}}, [{a: 1}, {a: 2, b: 3}]]`: "",
		`[{$contains: b}, [abc]]`:                       `x is ["abc"], want {"$contains":"b"}`,
		`[{$contains: b}, abc]`:                         "",
		`[[1, 3], [1, 2]]`:                              "x[1] is 2, want 3",
		`[[1], [1, 2]]`:                                 "x has the length 2, want 1 (use $contains to match one item)",
	} {
		var pair []any
		if err := document.Decode([]byte("---\n"+text), &pair); err != nil {
			t.Fatal(err)
		}
		m := matcher{masker: newMasker(outcome{}, new(redact.Values))}
		if m.match("x", pair[0], pair[1]); strings.Join(m.problems, "\n") != want {
			t.Errorf("%s: got %q, want %q", text, m.problems, want)
		}
	}
}

func TestPlannedResourcesBecomeKubernetesObjects(t *testing.T) {
	secrets := new(redact.Values)
	o, err := readPlan([]byte(`{"resource_changes": [{"mode": "managed", "type": "kubernetes_stateful_set", "change": {
		"after": {"wait_for_rollout": true, "metadata": [{"name": "db", "labels": {"a_b": "1"}}],
			"spec": [{"replicas": "2", "template": [{"spec": [{"container": [{"args": ["hunter22"]}], "volume": []}]}]}]},
		"after_unknown": {"spec": [{"service_name": true}]}}}],
		"output_changes": {"key": {"after": "hunter22", "after_sensitive": true}, "address": {"after_unknown": true}}}`),
		func(outputs map[string]any) (recipe.Result, error) {
			return recipe.Result{Values: map[string]any{"address": outputs["address"]}, Secrets: map[string]any{"key": outputs["key"]}}, nil
		}, secrets)
	want := `{"objects":{"StatefulSet/db":{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"labels":{"a_b":"1"},"name":"db"},` +
		`"spec":{"replicas":2,"serviceName":"(known after apply)","template":{"spec":{"containers":[{"args":["[secret]"]}]}}}}},` +
		`"secrets":{"key":"[secret]"},"values":{"address":"(known after apply)"}}`
	o.masker = newMasker(o, secrets)
	if got := compact(o.snapshot()); err != nil || got != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}
