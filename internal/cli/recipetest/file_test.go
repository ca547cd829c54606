package recipetest

import (
	"os"
	"path/filepath"
	"testing"
)

func TestCaseMergesItsParametersIntoValuesFiles(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.yaml"), []byte("s: {a: file, b: file}"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := Parse(filepath.Join(dir, "c.test.yaml"), []byte(`{recipe: "oci://registry.test/c:1", kind: helm, cases: [
  {name: x, values: [a.yaml], parameters: {s: {a: case}}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	f.AddValues(map[string]any{"s": map[string]any{"a": "flag", "b": "flag", "c": "flag"}})
	if got, want := compact(f.Cases[0].Parameters), `{"s":{"a":"case","b":"file","c":"flag"}}`; got != want {
		t.Errorf("got the values %s, want %s", got, want)
	}
}
