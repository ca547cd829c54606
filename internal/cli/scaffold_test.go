package cli_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/cli/scaffold"
)

// radial runs a command that needs no server, and checks its exit code and output.
func (e recipeExample) radial(code int, want string, args ...string) {
	e.Helper()
	var out bytes.Buffer
	got := cli.Run(e.ctx, append([]string{"radial"}, args...), func(name string) string { return e.env[name] },
		cli.IOStreams{Out: &out, Err: &out})
	if got != code || !strings.Contains(out.String(), want) {
		e.Fatalf("radial %s: exit code %d, want %d with %q:\n%s", strings.Join(args, " "), got, code, want, &out)
	}
}

func newScaffoldFolder(t *testing.T) recipeExample {
	env := map[string]string{"RADIAL_DIR": t.TempDir()}
	return recipeExample{t, filepath.Join(t.TempDir(), "my type"), "recipe.test.yaml", t.Context(), env}
}

// wantWorking checks that the written recipe passes the linter and its test.
func (e recipeExample) wantWorking() {
	e.Helper()
	e.radial(0, "", "bicep", "lint", "--strict", filepath.Join(e.dir, "recipe.bicep"))
	e.run(0, "passed: 2, failed: 0", "--strict")
}

func TestInitWritesAWorkingTypeAndOverwritesNothing(t *testing.T) {
	for _, properties := range [][]string{nil, {"--property=days=7", "--property=owner", "--property=on=true", "--property=a=${b}"}} {
		e := newScaffoldFolder(t)
		e.radial(0, "my type/type.yaml'", append([]string{"resource-type", "init", "Acme.Messaging/topics", "--folder", e.dir}, properties...)...)
		e.wantWorking()
	}
	e := newScaffoldFolder(t)
	e.radial(0, "recipe.bicep' --lock-parameter generated\n", "resource-type", "init", "Acme.Messaging/topics", "--folder", e.dir)
	e = newScaffoldFolder(t)
	e.write("recipe.test.yaml", "mine")
	e.radial(1, "nothing was written", "resource-type", "init", "Acme.Messaging/topics", "--folder", e.dir)
	if files, _ := os.ReadDir(e.dir); len(files) != 1 {
		t.Errorf("got %v, want only the file that existed", files)
	}
	for want, args := range map[string][]string{
		"not a type name":        {"topics"},
		"is built in":            {"Radius.Data/redisCaches"},
		"already has a property": {"Acme.Messaging/topics", "--property", "Status=x"},
		"not a property name":    {"Acme.Messaging/topics", "--property", "a b"},
		"must be a string":       {"Acme.Messaging/topics", "--property", "a=[1]"},
		"terraform or helm":      {"Acme.Messaging/topics", "--template-kind", "pulumi"},
	} {
		e.radial(2, want, append([]string{"resource-type", "init", "--folder", t.TempDir()}, args...)...)
	}
}

func TestInitCopiesABundledRecipeThatPassesItsTests(t *testing.T) {
	for _, name := range scaffold.BundledNames() {
		e := newScaffoldFolder(t)
		e.radial(0, "rollout default --resource-type Radius.", "resource-type", "init", "--from", name, "--folder", e.dir)
		e.radial(0, "", "bicep", "lint", "--strict", filepath.Join(e.dir, "main.bicep"))
		e.run(0, "failed: 0")
	}

	for want, args := range map[string][]string{
		"use one of mongodb, mysql": {"--from", "containers"},
		"no bundled recipe":         {"--from", "cloudnativepg"},
		"omit the type":             {"--from", "builtin:redis", "Acme.Data/caches"},
		"omit --template-kind":      {"--from", "redis", "--template-kind", "terraform"},
	} {
		newScaffoldFolder(t).radial(2, want, append([]string{"resource-type", "init", "--folder", t.TempDir()}, args...)...)
	}
}

func TestACopyWhoseScriptsAreSavedWithCRLFHasTheSameObjects(t *testing.T) {
	e := newScaffoldFolder(t)
	e.radial(0, "", "resource-type", "init", "--from", "redis", "--folder", e.dir)
	e.write(e.file, "{recipe: main.bicep, type: Radius.Data/redisCaches, "+
		"cases: [{name: all, snapshot: true, parameters: {replicas: 2, backupSchedule: '@daily'}}]}")
	e.run(0, "failed: 0", "--update")

	scripts, _ := filepath.Glob(filepath.Join(e.dir, "*.sh"))
	for _, path := range scripts {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		e.write(filepath.Base(path), "\ufeff"+strings.ReplaceAll(string(text), "\n", "\r\n"))
	}
	e.run(0, "passed: 1, failed: 0")
}

const widgetCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - {name: v1beta1, served: true, storage: false, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            status: {type: object}
            size: {type: string}
            spec:
              type: object
              required: [port, size]
              x-kubernetes-validations: [{rule: "self.size > 0"}, {rule: "!has(self.resources) || has(self.resources.cpu)"}]
              properties:
                port: {x-kubernetes-int-or-string: true, anyOf: [{type: integer}, {type: string}]}
                size: {type: integer, default: 3}
                resources: {type: object, properties: {cpu: {type: string}}}
                "it's-${odd}": {type: boolean}
                config: {x-kubernetes-preserve-unknown-fields: true}
                timeout: {type: string, format: duration}
                tls: {type: object, required: [mode], properties: {mode: {type: string, default: Terminate}}}
                plugin: {type: object, x-kubernetes-preserve-unknown-fields: true, properties: {name: {type: string}}}
`

func TestImportDerivesATypeThatBuildsTheCustomResource(t *testing.T) {
	e := newScaffoldFolder(t)
	e.write("crds.yaml", "kind: Namespace\n---"+widgetCRD)
	derive := []string{"resource-type", "import", "Acme.Parts/widgets", "-f", filepath.Join(e.dir, "crds.yaml"), "--folder"}
	for _, note := range []string{
		"validation rules (x-kubernetes-validations), at spec.", "field resources is the property specResources", "also serves v1beta1",
		"defaults within optional objects, at spec.tls.mode", "The status is not carried over",
	} {
		e.radial(0, note, append(derive, t.TempDir())...)
	}
	e.radial(2, "use one of v1beta1, v1", append(derive, e.dir, "--crd-version", "v2")...)
	e.radial(2, "widgets.example.com", append(derive, e.dir, "--crd", "other")...)
	e.radial(0, "Wrote", append(derive, e.dir)...)
	e.wantWorking()
	e.write(e.file, `
recipe: recipe.bicep
manifest: type.yaml
cases:
  - name: passes every field
    context:
      properties:
        {port: http, specResources: {cpu: "1"}, "it's-${odd}": false, config: [1, {a: b}], timeout: 5m, plugin: {other: 1}, objectSize: big}
    expect:
      objects:
        - kind: Widget
          fields:
            apiVersion: example.com/v1
            size: big
            spec: {port: http, size: 3, resources: {cpu: "1"}, "it's-${odd}": false, config: [1, {a: b}], plugin: {other: 1},
              tls: {$exists: false}}
  - {name: leaves a nested default to the cluster, context: {properties: {port: 80, tls: {}}}}
  - {name: refuses another type, context: {properties: {port: true}}, expect: {error: port}}
  - {name: requires a field, expect: {error: port}}`)
	e.run(0, "passed: 4, failed: 0")

	e = newScaffoldFolder(t)
	e.radial(0, "only the property spec", append(derive, e.dir, "--crd-version", "v1beta1")...)
	e.wantWorking()
}

func TestImportHandlesPublicDefinitions(t *testing.T) {
	for variable, pattern := range map[string]string{
		"GATEWAY_API_CHECKOUT": "config/crd/standard/*s.yaml", "DAPR_CHECKOUT": "charts/dapr/crds/*",
	} {
		t.Run(variable, func(t *testing.T) {
			if os.Getenv(variable) == "" {
				t.Skip("set " + variable + " to a checkout of that project to run this test")
			}
			files, _ := filepath.Glob(filepath.Join(os.Getenv(variable), pattern))
			for _, file := range files {
				if raw, _ := os.ReadFile(file); bytes.Contains(raw, []byte("\nkind: CustomResourceDefinition")) {
					e := newScaffoldFolder(t)
					e.radial(0, "Wrote", "resource-type", "import", "Acme.Public/things", "-f", file, "--folder", e.dir)
					e.wantWorking()
				}
			}
		})
	}
}

func TestRecipeTestAppliesTheTypesDefaultsAndSchema(t *testing.T) {
	const builtin, own = "type: Radius.Data/postgreSqlDatabases", "manifest: type.yaml"
	for name, c := range map[string]struct {
		head, testCase string
		code           int
		want           string
	}{
		"built-in default":      {builtin, "expect: {values: {size: S}}", 0, "PASS"},
		"default of a manifest": {own, "expect: {values: {size: tiny}}", 0, "PASS"},
		"default of a connection": {
			own, "context: {connections: {db: {type: Radius.Data/redisCaches}}}, expect: {values: {other: S}}", 0, "PASS",
		},
		"invalid value":            {builtin, "context: {properties: {size: XL}}", 0, "warning: the server would refuse"},
		"expected invalid value":   {builtin, "context: {properties: {size: XL}}, expect: {error: size}", 0, "PASS"},
		"the recipe's own check":   {builtin, "context: {properties: {size: huge}}, expect: {error: too large}", 0, "PASS"},
		"incomplete object":        {builtin, "context: {properties: {connections: {db: {}}}}", 0, "warning: the server would refuse"},
		"read-only property":       {builtin, "context: {properties: {host: h}}", 0, "PASS"},
		"undeclared, no manifest":  {builtin, "context: {properties: {zone: a}}", 0, "warning: the server would refuse"},
		"required, no manifest":    {"type: Radius.Data/sqlServerDatabases", "context: {}", 0, "warning: the server would refuse"},
		"undeclared":               {own, "context: {properties: {zone: a}}", 1, "zone"},
		"type of a server":         {"type: Acme.Other/things", "context: {properties: {size: 1}}, expect: {values: {size: 1}}", 0, "PASS"},
		"type beside the manifest": {own + ", type: Acme.Data/other", "context: {}", 2, "Acme.Data/things"},
		"missing manifest":         {"manifest: gone.yaml", "context: {}", 2, "relative to the test file"},
	} {
		t.Run(name, func(t *testing.T) {
			e := newScaffoldFolder(t)
			e.write("type.yaml", `{namespace: Acme.Data, types: {things: {apiVersions: {"2026-01-01": {schema:
  {properties: {size: {type: string, default: tiny}}, required: [environment]}}}}}}`)
			e.write("recipe.bicep", `param context object
var size = context.resource.properties.?size
output result object = {
  values: { size: size == 'huge' ? fail('too large') : size, other: context.resource.?connections.db.properties.size }
}`)
			e.write(e.file, "{recipe: recipe.bicep, "+c.head+", cases: [{name: a, "+c.testCase+"}]}")
			e.run(c.code, c.want)
		})
	}
}
