//go:build integration

package local_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	clientset "k8s.io/client-go/kubernetes"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli"
	"github.com/radial-project/radial/internal/engine/stack/clusterrecords"
	"github.com/radial-project/radial/internal/engine/stack/local"
	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Engine.Main(m) }

// laptop simulates a machine that has only the CLI and a kubeconfig.
type laptop struct {
	*testing.T
	cluster   *clustertest.Cluster
	client    clientset.Interface
	namespace string
	record    []string
	env       map[string]string
	output    strings.Builder
}

func newLaptop(t *testing.T) *laptop {
	t.Helper()
	c := clustertest.Start(t)
	t.Parallel()
	client, err := clientset.NewForConfig(c.Config)
	if err != nil {
		t.Fatal(err)
	}
	return &laptop{T: t, cluster: c, client: client, namespace: c.Namespace(t, "laptop"), env: map[string]string{"HOME": t.TempDir()}}
}

// radial runs `radial stack …` and returns its output and exit code.
func (l *laptop) radial(args ...string) (out string, code int) {
	l.Helper()
	var stdout, stderr bytes.Buffer
	line := append([]string{"radial", "stack"}, args...)
	line = append(append(line, "--local", "--kubeconfig", l.cluster.Kubeconfig), l.record...)
	code = cli.Run(context.Background(), line, func(name string) string { return l.env[name] }, cli.IOStreams{
		In: strings.NewReader(""), Out: &stdout, Err: &stderr,
	})
	l.output.WriteString(stdout.String() + stderr.String())
	return stdout.String() + stderr.String(), code
}

func (l *laptop) must(args ...string) string {
	l.Helper()
	out, code := l.radial(args...)
	if code != 0 {
		l.Fatalf("radial stack %s: exit code %d: %s", strings.Join(args, " "), code, out)
	}
	return out
}

func (l *laptop) mustFail(want string, args ...string) {
	l.Helper()
	out, code := l.radial(args...)
	if code == 0 || !strings.Contains(out, want) {
		l.Fatalf("radial stack %s: exit code %d, want a failure with %q: %s", strings.Join(args, " "), code, want, out)
	}
}

func (l *laptop) file(name, content string) string {
	l.Helper()
	path := filepath.Join(l.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		l.Fatal(err)
	}
	return path
}

// template writes a template of ConfigMaps and returns its path. The scope is optional.
func (l *laptop) template(namespace, scope string, names ...string) string {
	config := `"namespace":"` + namespace + `"`
	if scope != "" {
		config += `,"scope":` + scope
	}
	var resources []string
	for _, n := range names {
		resources = append(resources,
			fmt.Sprintf(`%q:{"import":"k","type":"core/ConfigMap@v1","properties":{"metadata":{"name":%q},"data":{"a":"b"}}}`, n, n))
	}
	return l.file("t.json",
		`{"$schema":"https://schema.management.azure.com/schemas/2019-04-01/deploymentTemplate.json#","contentVersion":"1.0.0.0",
			"languageVersion":"2.0",
	 "parameters":{"config":{"type":"securestring","defaultValue":""}},"imports":{"k":{"provider":"Kubernetes","version":"1.0.0","config":{`+
			config+`}}},
	 "resources":{`+strings.Join(resources, ",")+`}}`)
}

func configMaps(t *testing.T, client clientset.Interface, namespace string) string {
	t.Helper()
	list, err := client.CoreV1().ConfigMaps(namespace).List(t.Context(), metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, m := range list.Items {
		if m.Name != "kube-root-ca.crt" {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

func TestLocalStackWorksWithoutControlPlane(t *testing.T) {
	for name, record := range map[string]func(l *laptop) []string{
		"record in the cluster": func(l *laptop) []string { return []string{"--record", l.namespace} },
		"record in a file":      func(l *laptop) []string { return []string{"--record", "file:" + filepath.Join(l.TempDir(), "s.json")} },
	} {
		t.Run(name, func(t *testing.T) {
			l := newLaptop(t)
			l.record = record(l)
			if out := l.must("list"); !strings.Contains(out, "There are no stacks") {
				t.Errorf("list = %s, want no stacks", out)
			}
			out := l.must("apply", "shop", "-f", l.template(l.namespace, "", "a", "b"))
			if configMaps(t, l.client, l.namespace) != "a b" || !strings.Contains(out, "are deleted") ||
				!strings.Contains(out, "2 resources managed") {
				t.Fatalf("ConfigMaps = %q, want a b and a summary of 2 managed resources: %s", configMaps(t, l.client, l.namespace), out)
			}
			out = l.must("what-if", "shop", "-f", l.template(l.namespace, "", "b", "c"))
			if !strings.Contains(out, "1 create") || !strings.Contains(out, "1 delete") || configMaps(t, l.client, l.namespace) != "a b" {
				t.Errorf("what-if = %s, want 1 create, 1 delete and an unchanged cluster", out)
			}
			out = l.must("apply", "shop", "-f", l.template(l.namespace, "", "b", "c"), "--deny-settings-mode", "denyDelete")
			if configMaps(t, l.client, l.namespace) != "b c" || !strings.Contains(out, "- deleted") || !strings.Contains(out, "1 deleted") {
				t.Errorf("ConfigMaps = %q, want b c and 1 reported as deleted: %s", configMaps(t, l.client, l.namespace), out)
			}
			var w arm.Stack
			err := json.Unmarshal([]byte(strings.TrimSpace(l.must("show", "shop", "-o", "json"))), &w)
			if err != nil || len(w.Properties.Resources) != 2 || w.Properties.Resources[0].DenyStatus != "denyDelete" {
				t.Errorf("show = %+v, %v, want two resources with denyDelete", w, err)
			}
			if out = l.must("list"); !strings.Contains(out, "shop") || !strings.Contains(out, "succeeded") {
				t.Errorf("list = %s, want shop as succeeded", out)
			}
			l.mustFail("--yes is required", "delete", "shop")
			l.mustFail("does not exist", "show", "none")
			out = l.must("apply", "shop", "-f", l.template(l.namespace, "", "b"), "--action-on-unmanage", "detach")
			if configMaps(t, l.client, l.namespace) != "b c" || !strings.Contains(out, "> detached") ||
				!strings.Contains(out, "are left in place") {
				t.Errorf("ConfigMaps = %q, want b c with c reported as detached: %s", configMaps(t, l.client, l.namespace), out)
			}
			// Without a flag, delete uses the stack's own action.
			l.must("apply", "shop", "-f", l.template(l.namespace, "", "b"))
			if out = l.must("delete", "shop", "--yes"); configMaps(t, l.client, l.namespace) != "c" || !strings.Contains(out, "with 1 resource") {
				t.Errorf("ConfigMaps = %q, want c and 1 reported as deleted: %s", configMaps(t, l.client, l.namespace), out)
			}
			if out = l.must("list"); !strings.Contains(out, "There are no stacks") {
				t.Errorf("list after delete = %s, want no stacks", out)
			}
			if out = l.must("delete", "shop", "--yes"); !strings.Contains(out, "nothing to delete") {
				t.Errorf("second delete = %s, want a note that the stack does not exist", out)
			}
		})
	}
}

func TestApplyFailsWhileStackIsLocked(t *testing.T) {
	l := newLaptop(t)
	l.record = []string{"--record", l.namespace}
	other, err := clusterrecords.New(clusterrecords.Options{Client: l.client, Namespace: l.namespace, Holder: "Ann's laptop"}).
		Open(t.Context(), local.ID("default", "shop"))
	if err != nil {
		t.Fatal(err)
	}
	l.mustFail("Ann's laptop", "apply", "shop", "-f", l.template(l.namespace, "", "a"))
	if configMaps(t, l.client, l.namespace) != "" {
		t.Errorf("ConfigMaps = %q, want none", configMaps(t, l.client, l.namespace))
	}
	if err := other.Close(); err != nil {
		t.Fatal(err)
	}
	l.must("apply", "shop", "-f", l.template(l.namespace, "", "a"))
}

func TestFailedApplyDeletesNothing(t *testing.T) {
	l := newLaptop(t)
	l.record = []string{"--record", l.namespace}
	l.must("apply", "shop", "-f", l.template(l.namespace, "", "a"))
	l.mustFail("Not-A-Name", "apply", "shop", "-f", l.template(l.namespace, "", "b", "Not-A-Name"))
	if got := configMaps(t, l.client, l.namespace); !strings.Contains(got, "a") {
		t.Fatalf("ConfigMaps = %q, want a to remain", got)
	}
	if out := l.must("list"); !strings.Contains(out, "failed") {
		t.Errorf("list = %s, want a failed stack", out)
	}
	l.must("apply", "shop", "-f", l.template(l.namespace, "", "b"))
	if got := configMaps(t, l.client, l.namespace); got != "b" {
		t.Errorf("ConfigMaps = %q, want b", got)
	}
}

func TestLocalDeletionDoesNotCountAKeptObjectAsDeleted(t *testing.T) {
	l := newLaptop(t)
	l.record = []string{"--record", "file:" + filepath.Join(t.TempDir(), "stacks.json")}
	l.must("apply", "shop", "-f", l.template(l.namespace, "", "a", "kept"))
	if _, err := l.client.CoreV1().ConfigMaps(l.namespace).Patch(t.Context(), "kept", "application/merge-patch+json",
		[]byte(`{"metadata":{"annotations":{"helm.sh/resource-policy":"keep"}}}`), metav1.PatchOptions{}); err != nil {
		t.Fatal(err)
	}
	out := l.must("delete", "shop", "--yes")
	if !strings.Contains(out, "leaving kept because it has the annotation") || !strings.Contains(out, "with 1 resource; 1 detached") {
		t.Errorf("output = %s, want kept reported as left, with the reason", out)
	}
	if got := configMaps(t, l.client, l.namespace); got != "kept" {
		t.Errorf("ConfigMaps = %q, want kept", got)
	}
}
