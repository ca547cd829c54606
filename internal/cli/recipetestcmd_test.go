package cli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/cli/recipetest"
)

// recipeExample is a copy of examples/recipe-test.
type recipeExample struct {
	*testing.T
	dir, file string
	ctx       context.Context
	env       map[string]string
}

func newRecipeExample(t *testing.T) recipeExample {
	dir := filepath.Join(t.TempDir(), "my recipes")
	if err := os.CopyFS(dir, os.DirFS("../../examples/recipe-test")); err != nil {
		t.Fatal(err)
	}
	return recipeExample{t, dir, "cache.test.yaml", t.Context(), map[string]string{"RADIAL_DIR": t.TempDir()}}
}

func (e recipeExample) edit(file, old, replacement string) {
	e.Helper()
	path := filepath.Join(e.dir, file)
	raw, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(raw, []byte(old)) {
		e.Fatalf("%s does not contain %q: %v", file, old, err)
	}
	if err := os.WriteFile(path, bytes.ReplaceAll(raw, []byte(old), []byte(replacement)), 0o600); err != nil {
		e.Fatal(err)
	}
}

var generatedPassword = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-`)

// run checks the exit code and the output of radial recipe test, and returns its standard output.
func (e recipeExample) run(code int, want string, args ...string) []byte {
	e.Helper()
	var out, errs bytes.Buffer
	got := cli.Run(e.ctx, append([]string{"radial", "recipe", "test", filepath.Join(e.dir, e.file)}, args...),
		func(name string) string { return e.env[name] }, cli.IOStreams{Out: &out, Err: &errs})
	if all := out.String() + errs.String(); got != code || !strings.Contains(all, want) || generatedPassword.MatchString(all) {
		e.Fatalf("exit code %d, want %d with %q and no password:\n%s", got, code, want, all)
	}
	return out.Bytes()
}

func TestRecipeTestReportsResultsAndUpdatesSnapshots(t *testing.T) {
	e := newRecipeExample(t)
	e.edit("cache.test.yaml", "\n", "\r\n")
	e.edit("cache.test.yaml", "recipe: ", "\ufeffrecipe: .\\")
	e.edit("cache.snap.yaml", "\n", "\r\n")
	var report recipetest.Report
	if err := json.Unmarshal(e.run(0, "", "-o", "json"), &report); err != nil || report.Passed != 3 || report.SkippedSteps != 2 {
		t.Fatalf("got %+v, %v; want three cases with seed and verify skipped", report, err)
	}
	e.run(1, "2 steps could not run", "--strict")
	e.run(2, "no case matches", "--run", "nothing")
	e.run(3, "radial dev start", "--cluster")
	e.edit("cache.json", `"$(PASSWORD)"`, `"[base64ToString(reference('secret').data.password)]"`)
	e.run(1, "[secret]")
	e.run(0, "updated", "--update")
	e.run(0, "passed: 1,", "--run", "^def")
	if raw, err := os.ReadFile(filepath.Join(e.dir, "cache.snap.yaml")); err != nil || generatedPassword.Match(raw) {
		t.Errorf("want a snapshot without the password, got %v:\n%s", err, raw)
	}
}

func TestRecipeTestFindsFaultsOffline(t *testing.T) {
	const recipe, test = "cache.json", "cache.test.yaml"
	for name, c := range map[string]struct {
		file, old, replacement string
		code                   int
		want                   string
	}{
		"wrong port":             {recipe, "6379", "6380", 1, "values.port is 6380, want 6379"},
		"renamed value":          {recipe, `"host"`, `"Host"`, 1, `values.host is missing; did you mean "Host"?`},
		"other image":            {recipe, "redis:7.4", "redis:latest", 1, "image: docker.io/library/redis:latest"},
		"misspelt field":         {recipe, "readinessProbe", "readynessProbe", 1, "unknown field"},
		"wrong field type":       {recipe, `"replicas": 1`, `"replicas": "1"`, 1, "Deployment/sessions is invalid"},
		"short password":         {recipe, "[newGuid()]", "[take(newGuid(), 20)]", 1, "secrets.password does not match"},
		"unstable password":      {recipe, "radapp.io/keep", "note", 1, "secrets.password changed"},
		"replaced password":      {"cache-1.0.json", `"name": "[variables('name')]", "ann`, `"name": "old", "ann`, 1, `"password" changed`},
		"renamed volume":         {recipe, "{0}-data", "{0}-disk", 1, "example-data was deleted or replaced"},
		"unmounted volume":       {recipe, `{"name": "data", "mountPath": "/data"}`, "", 1, "example-data is no longer mounted"},
		"missing validation":     {recipe, `, "minValue": 1`, "", 1, "the recipe succeeded"},
		"other error":            {test, "error: gigabytes", "error: quota", 1, `does not contain "quota"`},
		"unwanted object":        {test, "Ingress", "Service", 1, "found 1 of Service, want 0"},
		"missing object":         {test, "Deployment", "StatefulSet", 1, "found no StatefulSet sessions"},
		"missing snapshot":       {test, "name: defaults", "name: new", 1, "write it with --update"},
		"misspelt key":           {test, "values:", "valeus:", 2, `"valeus"`},
		"misspelt operator":      {test, "$matches", "$match", 2, `unknown operator "$match"`},
		"invalid expression":     {test, "^.{32,}$", "(", 2, "valid regular expression"},
		"missing recipe file":    {test, "cache.json", "gone.json", 2, "relative to the test file"},
		"error only in the path": {test, "error: gigabytes", "error: cache.json", 1, "does not contain"},
		"other language":         {test, "cache-1.0.json", "module", 2, "module has the kind terraform"},
		"repeated case":          {test, "data survives the upgrade", "defaults", 2, "cases[2].name"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newRecipeExample(t)
			e.edit(c.file, c.old, c.replacement)
			e.run(c.code, c.want)
		})
	}
}

func TestRecipeTestProvidesExistingObjects(t *testing.T) {
	e := newRecipeExample(t)
	e.edit("cache.json", `"secret": {`, `"settings": {"import": "kubernetes", "type": "core/ConfigMap@v1", "existing": true,
		"properties": {"metadata": {"name": "settings"}}}, "secret": {`)
	e.edit("cache.json", `"Recreate"`, `"[reference('settings').data.strategy]"`)
	e.run(1, "settings", "--run", "defaults")
	e.edit(e.file, "snapshot: true", "existing: [{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {strategy: Recreate}}]")
	e.run(0, "passed: 1,", "--run", "defaults")
}

func (e recipeExample) write(file, content string) {
	e.Helper()
	path := filepath.Join(e.dir, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		e.Fatal(err)
	}
}
