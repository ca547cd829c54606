package recipe

import (
	"encoding/json"
	"testing"

	"github.com/radial-project/radial/internal/core"
)

func TestOnlyTheValuesOfChartsAreInherited(t *testing.T) {
	for layers, want := range map[string]string{
		`[{"a": {"on": true, "size": 1}, "b": 1}, {}, {"a": {"size": 5}}]`: `[{"a":{"on":true}}]`,
		`[{"a": {"x": 1}}, {"a": {"y": 1}}, {"a": {"z": 1}}]`:              `[{"a":{"x":1}},{"a":{"y":1}}]`,
		`[{"a": {"b": {"x": 1, "y": 1}}}, {}, {"a": {"b": {"y": null}}}]`:  `[{"a":{"b":{"x":1}}}]`,
		`[{"a": "{{context.resource.properties.a}}"}, {"a": {"y": 1}}]`:    `[{"a":"{{context.resource.properties.a}}"}]`,
		`[{"name": 1}, {}, {"Name": 2}]`:                                   `[{"name":1}]`,
		`[{"a": {"x": 1}}, {"a": null}, {"a": {"z": 1}}]`:                  `null`,
		`[{"a": {"x": 1}, "l": [1]}, {}, {"a": {"x": 2}, "l": [2]}]`:       `null`,
	} {
		var decoded []map[string]any
		if err := json.Unmarshal([]byte(layers), &decoded); err != nil {
			t.Fatal(err)
		}
		if got, _ := json.Marshal(new(Request).inherited(Definition{Kind: KindHelm}, decoded)); string(got) != want {
			t.Errorf("%s: got %s, want %s", layers, got, want)
		}
		if got := new(Request).inherited(Definition{Kind: "bicep"}, decoded); got != nil {
			t.Errorf("%s: a template inherits %v, want nothing", layers, got)
		}
	}
}

func TestManagedSecretsHaveTheNamesOfRadius(t *testing.T) {
	for name, want := range map[string]string{
		"redis":     "redis-596d293c-secrets",
		"My_Cache.": "my-cache-eec414ee-secrets",
		"_":         "04f5f112-secrets",
		"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-b": "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa-913fe651-secrets",
	} {
		if got := ManagedSecretName(core.GroupID("g").Resource("Radius.Data/redisCaches", name)); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
