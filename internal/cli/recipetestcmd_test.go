package cli_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/cli/recipetest"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/tofutest"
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

func recipeClusterFlags(t *testing.T) []string {
	clustertest.Long(t)
	path := filepath.Join(t.TempDir(), "kubeconfig")
	clustertest.WriteKubeconfig(t, path, clustertest.Start(t).Config)
	return []string{"--cluster", "--kubeconfig", path}
}

func TestRecipeTestRunsOnACluster(t *testing.T) {
	t.Parallel()
	flags := recipeClusterFlags(t)
	newRecipeExample(t).run(0, "the simulated node runs no containers", flags...)

	e := newRecipeExample(t)
	e.edit("cache.json", "apps/Deployment", "apps/StatefulSet")
	e.edit("cache.json", `"strategy": {"type": "Recreate"}`, `"volumeClaimTemplates": [{"metadata": {"name": "logs"},
		"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]`)
	e.run(1, "the deletion left PersistentVolumeClaim/logs-sessions-0;", append(flags, "--run", "defaults")...)
}

func TestRecipeTestCleansUpWhenInterrupted(t *testing.T) {
	t.Parallel()
	flags, e := recipeClusterFlags(t), newRecipeExample(t)
	client := clientset.NewForConfigOrDie(clustertest.Start(t).Config)
	e.edit(e.file, "sessions", "interrupted")
	e.edit("cache.json", `"metadata": {"labels"`, `"metadata": {"annotations": {"fakenode/fate": "never"}, "labels"`)
	named := metav1.ListOptions{FieldSelector: "metadata.name=interrupted", ResourceVersion: "0"}
	w, err := client.AppsV1().Deployments("").Watch(t.Context(), named)
	if err != nil {
		t.Fatal(err)
	}
	defer w.Stop()
	ctx, interrupt := context.WithCancel(e.ctx)
	var namespace string
	go func() {
		defer interrupt()
		if o, ok := (<-w.ResultChan()).Object.(metav1.Object); ok {
			namespace = o.GetNamespace()
		}
	}()
	e.ctx = ctx
	if out := e.run(130, "Interrupted", flags...); bytes.Contains(out, []byte("delete failed")) {
		t.Errorf("the deletion failed:\n%s", out)
	}
	active, err := client.CoreV1().Namespaces().List(t.Context(),
		metav1.ListOptions{FieldSelector: "status.phase=Active,metadata.name=" + namespace})
	if err != nil || namespace == "" || len(active.Items) > 0 {
		t.Errorf("the namespace %q was not deleted: %v", namespace, err)
	}
}

func newModuleExample(t *testing.T) recipeExample {
	clustertest.Long(t)
	e := newRecipeExample(t)
	e.file = "module/token.test.yaml"
	e.env["RADIAL_TERRAFORM_PROGRAM"], e.env["RADIAL_TERRAFORM_MIRROR"] = tofutest.Program(t), tofutest.Mirror(t)
	return e
}

func (e recipeExample) write(file, content string) {
	e.Helper()
	path := filepath.Join(e.dir, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
		e.Fatal(err)
	}
}

func TestRecipeTestPassesForTheBundledRedis(t *testing.T) {
	t.Parallel()
	for file, example := range map[string]func(*testing.T) recipeExample{
		"redis.test.yaml": newRecipeExample, "redis-module.test.yaml": newModuleExample,
	} {
		t.Run(file, func(t *testing.T) {
			e := example(t)
			e.dir, e.file = "../../recipes", file
			e.run(0, "failed: 0")
		})
	}
}

func TestRecipeTestChecksTheOutputsOfAPlan(t *testing.T) {
	t.Parallel()
	e := newModuleExample(t)
	e.write(e.file, "{recipe: main.tf, cases: [{name: a, expect: {values: {port: 1, id: x}, secrets: {key: k}}}]}")
	e.write("module/main.tf", `resource "terraform_data" "x" {}
		output "port" { value = 1 }
		output "id" { value = terraform_data.x.id }
		output "key" { value = sensitive("k") }`)
	e.run(0, "known only with --cluster: values.id\n")
	e.write("module/main.tf", `output "result" { value = { values = { key = sensitive("k") } } }`)
	e.run(1, "move it to result.secrets")
	e.write("module/main.tf", `output "result" { value = { values = { port = 1, id = "x" }, secrets = { key = "k" } } }`)
	e.run(0, `warning: the output "result" has secrets`)
	e.run(1, "install OpenTofu", "--terraform-program", "missing-program")
	e.run(2, "export UNSET", "--pass-env", "UNSET")
}

func TestRecipeTestRunsAModuleOnACluster(t *testing.T) {
	t.Parallel()
	newModuleExample(t).run(0, "passed: 1,", append(recipeClusterFlags(t), "--strict")...)
}

func TestRecipeTestFindsAReplacedSecretAndSavesTheStateOfAFailedDestroy(t *testing.T) {
	t.Parallel()
	e := newModuleExample(t)
	e.env["TOKEN"] = "01234567-89ab-cdef"
	e.write(e.file, "{recipe: ., cases: [{name: a, upgrade: {from: ../old}}]}")
	e.write("old/main.tf", `resource "terraform_data" "old" {}
		output "key" { value = sensitive(terraform_data.old.id) }`)
	e.write("module/main.tf", `resource "terraform_data" "stuck" {
			provisioner "local-exec" {
				when    = destroy
				command = "echo denied: $TOKEN; false"
			}
		}
		output "key" { value = sensitive(terraform_data.stuck.id) }`)
	out := string(e.run(1, `the secret "key" changed`, append(recipeClusterFlags(t), "--pass-env", "TOKEN")...))
	files := regexp.MustCompile(`\S+\.tfstate`).FindAllString(out, -1)
	if len(files) != 2 || !strings.Contains(out, "denied: [secret]") {
		t.Errorf("want the redacted cause and the states of both installations:\n%s", out)
	}
	for _, file := range files {
		state, err := os.ReadFile(file)
		if err = errors.Join(err, os.Remove(file)); err != nil || !bytes.Contains(state, []byte(`"stuck"`)) {
			t.Errorf("%s does not contain the remaining resource: %v", file, err)
		}
	}
}

func TestRecipeTestChecksTheDataOnARealNode(t *testing.T) {
	const image = "localhost/filestore:1"
	cluster, e := clustertest.RealNode(t), newRecipeExample(t)
	kubeconfig, program := filepath.Join(e.dir, "kubeconfig"), filepath.Join(e.dir, "filestore")
	clustertest.WriteKubeconfig(t, kubeconfig, cluster.Config)
	t.Setenv("CGO_ENABLED", "0")
	for _, c := range []*exec.Cmd{
		exec.Command("go", "build", "-o", program, "./testdata/filestore"),
		exec.Command(clustertest.Program(t, "devcluster"), "load", image, program),
	} {
		if out, err := c.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", c, err, out)
		}
	}
	e.write(e.file, `{recipe: cache.json, cases: [{name: data, parameters: {image: &image "`+image+`"},
    upgrade: {from: cache-1.0.json, seed: {image: *image, args: [PUT]}, verify: {image: *image, args: [GET]}}}]}`)
	flags := []string{"--cluster", "--kubeconfig", kubeconfig, "--strict"}
	e.edit("cache.json", `"--appendonly"`, `"--restarts-the-server"`)
	e.run(0, "passed: 1,", flags...)
	e.edit("cache.json", `"/data"`, `"/elsewhere"`)
	e.run(1, "[secret]: 404 Not Found", flags...)
}
