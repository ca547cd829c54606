package container

import (
	"testing"

	lang "github.com/radial-project/radial/internal/engine/template"
)

func TestObjectNamesAreNotEvaluated(t *testing.T) {
	const text = "[fail('value')]"
	r := rendering{
		Objects: []renderedObject{{Symbol: "ConfigMap-a'][fail('name')]['", Type: "core/ConfigMap@v1", Body: map[string]any{"data": text}}},
	}
	parsed, parameters, err := r.template()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := parsed.Plan(lang.Options{Parameters: parameters})
	if err != nil {
		t.Fatal(err)
	}
	if got, err := plan.Properties(plan.Resources[0], nil); err != nil || got["data"] != text {
		t.Errorf("Properties() = %v, %v; want the data unevaluated", got, err)
	}
}
