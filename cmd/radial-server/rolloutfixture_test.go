//go:build integration

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

const (
	fleetEnvironment = group + "/providers/Applications.Core/environments/default"
	fleetRecipe      = `"resourceType":"Applications.Core/extenders"`
)

// fleet is a server with resources that use version 1 of a recipe in testdata/rollout.
type fleet struct {
	*process
	cluster                     dynamic.Interface
	dir, namespace, environment string
	args                        []string
	v1, v2                      string
}

// rolloutRecipe returns a version of a file in testdata/rollout.
func rolloutRecipe(t *testing.T, file, version string) []byte {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("testdata", "rollout", file))
	if err != nil {
		t.Fatal(err)
	}
	return bytes.ReplaceAll(raw, []byte("VERSION"), []byte(version))
}

func templateFile(t *testing.T, content []byte) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "template.json")
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return "file://" + file
}

func newFleet(t *testing.T, args ...string) *fleet {
	t.Helper()
	t.Parallel()
	c := clustertest.Start(t)
	f := &fleet{
		cluster: dynamic.NewForConfigOrDie(c.Config), dir: t.TempDir(), namespace: c.Namespace(t, "fleet"), environment: fleetEnvironment,
		args: append(args, "--kubeconfig", c.Kubeconfig),
		v1:   templateFile(t, rolloutRecipe(t, "template.json", "1")), v2: templateFile(t, rolloutRecipe(t, "template.json", "2")),
	}
	f.process = launch(t, f.dir, f.args...)
	f.must(200, "PUT", group+ucp, `{}`)
	f.register("template", f.v1)
	return f
}

func environmentWithRecipe(namespace, kind, path string) string {
	return fmt.Sprintf(`{"properties":{"compute":{"kind":"kubernetes","namespace":%q},
		"recipes":{"Applications.Core/extenders":{"default":{"templateKind":%q,"templatePath":%q}}}}}`, namespace, kind, path)
}

func (f *fleet) register(kind, path string) {
	f.t.Helper()
	f.must(200, "PUT", fleetEnvironment+ucp, environmentWithRecipe(f.namespace, kind, path))
}

// add provisions resources. The part of a name after its hyphen selects what version 2 does to the resource.
func (f *fleet) add(names ...string) {
	f.t.Helper()
	for _, name := range names {
		_, change, _ := strings.Cut(name, "-")
		put := f.must(201, "PUT", extender(name), fmt.Sprintf(`{"properties":{"environment":%q,"change":%q}}`, f.environment, change))
		if end := f.must(200, "GET", put.header.Get("Azure-AsyncOperation"), "", "Prefer", "wait=60"); end.body["status"] != "Succeeded" {
			f.t.Fatalf("provisioning %s: %s", name, end.raw)
		}
	}
}

// radial runs a recipe command, and checks its exit code and that it prints want. It returns the standard output.
func (f *fleet) radial(code int, want string, args ...string) string {
	f.t.Helper()
	cmd := exec.CommandContext(f.t.Context(), proctest.Program(f.t, "radial"), append([]string{"recipe", "--timeout=3m"}, args...)...)
	var out, errs strings.Builder
	cmd.Env, cmd.Stdout, cmd.Stderr = []string{"HOME=" + f.dir, "RADIAL_SERVER=" + f.url}, &out, &errs
	err := cmd.Run()
	if all := out.String() + errs.String(); cmd.ProcessState.ExitCode() != code || !strings.Contains(all, want) {
		f.t.Fatalf("radial recipe %s: %v, want exit code %d and %q:\n%s", strings.Join(args, " "), err, code, want, all)
	}
	return out.String()
}

// preview returns the preview by resource name.
func (f *fleet) preview(args ...string) map[string]arm.ResourceForecast {
	f.t.Helper()
	var all []arm.ResourceForecast
	if err := json.Unmarshal([]byte(f.radial(0, "", append([]string{"what-if", "extender", "-o", "json"}, args...)...)), &all); err != nil {
		f.t.Fatal(err)
	}
	byName := map[string]arm.ResourceForecast{}
	for _, r := range all {
		byName[path.Base(r.ID)] = r
	}
	return byName
}

func (f *fleet) client(resource string) dynamic.ResourceInterface {
	return f.cluster.Resource(schema.GroupVersionResource{Version: "v1", Resource: resource}).Namespace(f.namespace)
}

// objects returns the resource versions of the recipes' objects by their ID.
func (f *fleet) objects() map[string]string {
	f.t.Helper()
	versions := map[string]string{}
	for _, resource := range []string{"configmaps", "secrets"} {
		list, err := f.client(resource).List(f.t.Context(), metav1.ListOptions{FieldSelector: "metadata.name!=kube-root-ca.crt"})
		if err != nil {
			f.t.Fatal(err)
		}
		for _, o := range list.Items {
			versions[core.KubernetesID(core.LocalCluster, f.namespace, "", o.GetKind(), o.GetName()).String()] = o.GetResourceVersion()
		}
	}
	return versions
}

// wantTemplate checks that the resources have succeeded with a template.
func (f *fleet) wantTemplate(template string, names ...string) {
	f.t.Helper()
	for _, name := range names {
		if got := f.must(200, "GET", extender(name), "").raw; !strings.Contains(got, template) || !strings.Contains(got, `"Succeeded"`) {
			f.t.Errorf("%s has not succeeded with %s: %s", name, template, got)
		}
	}
}
