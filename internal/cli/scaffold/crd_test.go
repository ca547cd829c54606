package scaffold

import (
	"encoding/json"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/radial-project/radial/internal/controlplane/model/manifest"
	"github.com/radial-project/radial/internal/testenv/fuzztest"
)

func definition(root string) []byte {
	return []byte(`{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "a"}, "spec": {
		"group": "example.com", "names": {"kind": "A", "plural": "as"},
		"versions": [{"name": "v1", "served": true, "schema": {"openAPIV3Schema": ` + root + `}}]}}`)
}

// structural returns a random schema of a custom resource, and a value that it accepts.
func structural(t *rapid.T, depth int) (schema map[string]any, value any) {
	switch rapid.IntRange(0, min(3+3*depth, 6)).Draw(t, "kind") {
	case 0:
		return map[string]any{"type": "string", "format": "duration", "default": "1m"}, "5s"
	case 1:
		return map[string]any{"x-kubernetes-int-or-string": true}, rapid.SampledFrom([]any{1.0, "a"}).Draw(t, "value")
	case 2:
		return map[string]any{preserveUnknown: true}, []any{map[string]any{"a": nil}, true}
	case 3:
		return map[string]any{"type": "object", "x-kubernetes-embedded-resource": true, preserveUnknown: true}, map[string]any{"kind": "B"}
	case 4:
		items, item := structural(t, depth-1)
		return map[string]any{"type": "array", "items": items}, []any{item}
	case 5:
		values, v := structural(t, depth-1)
		return map[string]any{"type": "object", "additionalProperties": values}, map[string]any{"key": v}
	}
	properties, object := map[string]any{}, map[string]any{}
	for _, name := range rapid.SliceOfN(rapid.SampledFrom([]string{"a", "A", "status", "resources", "b.c", "$ref"}), 1, 3).Draw(t, "names") {
		properties[name], object[name] = structural(t, depth-1)
	}
	open := rapid.Bool().Draw(t, "open")
	if open {
		object["undeclared"] = 1.0
	}
	return map[string]any{"type": "object", "properties": properties, preserveUnknown: open}, object
}

func TestADerivedTypeAcceptsWhatItsDefinitionAccepts(t *testing.T) {
	fuzztest.Check(t, func(t *rapid.T) {
		schema, value := structural(t, 3)
		raw, _ := json.Marshal(schema)
		crd, err := ReadCRD(definition(`{"properties": {"spec": {"type": "object", "properties": {"field": `+string(raw)+`}}}}`), "")
		if err != nil {
			t.Fatal(err)
		}
		s, err := FromCRD(Options{Type: "Acme.Test/things"}, crd, "")
		if err != nil {
			t.Fatal(err)
		}
		m, _ := manifest.Parse(s.Files[0].Content)
		version, err := manifest.NewRegistry(m).Default("Acme.Test/things")
		if err == nil {
			err = version.Schema.Validate(map[string]any{"environment": "e", "field": value})
		}
		if err != nil {
			t.Fatalf("%v is refused: %v\n%s", value, err, s.Files[0].Content)
		}
	})
}

// FuzzFromCRD checks that any schema gives files or an error, and that its text cannot add a resource to the recipe.
func TestADerivedRecipeWaitsForTheOperator(t *testing.T) {
	for status, want := range map[string]string{`"status": {"properties": {"conditions": {}}}`: "Ready", `"status": {}`: "any", "": ""} {
		crd, err := ReadCRD(definition(`{"properties": {`+status+`}}`), "")
		if err != nil {
			t.Fatal(err)
		}
		for terraform, annotation := range map[bool]string{false: "'radapp.io/ready-condition': '", true: `"radapp.io/ready-condition" = "`} {
			s, err := FromCRD(Options{Type: "Acme.Test/things", Terraform: terraform}, crd, "")
			if err != nil {
				t.Fatal(err)
			}
			waits, noted := strings.Contains(string(s.Files[1].Content), annotation+want), strings.Contains(strings.Join(s.Notes, ""), "waits")
			if waits != (want != "") || noted != waits {
				t.Errorf("got the notes %q, want a wait for %q and a note about it in:\n%s", s.Notes, want, s.Files[1].Content)
			}
		}
	}
}

func FuzzFromCRD(f *testing.F) {
	f.Add(`{"properties": {"spec": {"properties": {"\nresource a": {}, "": {"type": "array"}, "recipe": 1}}}}`)
	f.Add(`{"description": "a\nresource b", "properties": {"spec": 1}, "required": [{}]}`)
	f.Fuzz(func(t *testing.T, root string) {
		crd, err := ReadCRD(definition(root), "")
		if err != nil {
			return
		}
		s, err := FromCRD(Options{Type: "Acme.Test/things"}, crd, "")
		if err == nil && strings.Count(string(s.Files[1].Content), "\nresource ") != 1 {
			t.Errorf("want one resource in:\n%s", s.Files[1].Content)
		}
	})
}
