// Package gitopstest runs the real controllers of Argo CD and Flux against a test cluster. They listen on fixed ports
// and on all addresses, so a test that uses them runs in a network namespace of its own: see [Isolated].
package gitopstest

import (
	"encoding/json"
	"fmt"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/radial-project/radial/installation"
	"github.com/radial-project/radial/internal/platform/process"
	"github.com/radial-project/radial/internal/testenv/clustertest"
	"github.com/radial-project/radial/internal/testenv/proctest"
	"github.com/radial-project/radial/internal/testenv/tier"
)

// Tool is one of the programs that the Makefile provides.
type Tool struct{ name, program, install string }

// The tools.
var (
	ArgoCDTool  = Tool{"Argo CD", "argocd/bin/argocd", "`make argocd`, which needs micromamba"}
	SourcesTool = Tool{"Flux's source-controller", "flux/source-controller", "`make test-flux`"}
	FluxTool    = Tool{"Flux", "flux/kustomize-controller", "`make test-flux`"}
)

// Isolated is [proctest.Isolate] for a test that is skipped if the tool is not installed.
func Isolated(t *testing.T, tool Tool) bool {
	t.Helper()
	tier.RequireSlow(t, tool.name)
	if _, err := proctest.FindProgram(tool.program); err != nil {
		t.Skipf("%s is not installed: run %s", tool.name, tool.install)
	}
	return proctest.Isolate(t, 15*time.Minute)
}

// host is a cluster in which a tool runs.
type host struct {
	*clustertest.Cluster
	client client.Client
	dir    string
}

func newHost(t *testing.T, c *clustertest.Cluster) host {
	t.Helper()
	if !proctest.IsIsolated() {
		t.Fatal("the test must call gitopstest.Isolated first")
	}
	kube, err := client.New(c.Config, client.Options{})
	must(t, err)
	return host{c, kube, t.TempDir()}
}

// start runs a program until the test ends, and shows the end of its log if the test has failed.
func (h host) start(t *testing.T, name string, env []string, program string, args ...string) {
	t.Helper()
	cmd, log := exec.Command(proctest.Program(t, program), args...), filepath.Join(h.dir, name+".log")
	cmd.Dir = h.dir
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "HOME="+h.dir, "TMPDIR="+h.dir, "KUBECONFIG="+h.Kubeconfig, proctest.FewerCollections)
	p, err := proctest.Start(cmd, log)
	must(t, err)
	t.Cleanup(func() {
		if p.Stop(syscall.SIGKILL, time.Minute); t.Failed() {
			t.Logf("%s: %s", name, process.LogTail(log))
		}
	})
}

// serveGit serves the git repositories in the host's directory until the test ends, and returns their base URL.
func (h host) serveGit(t *testing.T) string {
	t.Helper()
	git, err := exec.LookPath("git")
	must(t, err)
	server := httptest.NewServer(&cgi.Handler{
		Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + h.dir, "GIT_HTTP_EXPORT_ALL=1"},
	})
	t.Cleanup(server.Close)
	return server.URL
}

func (h host) git(t *testing.T, repository string, args ...string) string {
	t.Helper()
	cmd := exec.Command("git", append([]string{"-c", "user.name=test", "-c", "user.email=test@example.test"}, args...)...)
	cmd.Dir, cmd.Env = filepath.Join(h.dir, repository), []string{"HOME=" + h.dir}
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// create creates an object from YAML.
func (h host) create(t *testing.T, format string, args ...any) *unstructured.Unstructured {
	t.Helper()
	o := new(unstructured.Unstructured)
	must(t, yaml.Unmarshal(fmt.Appendf(nil, format, args...), o))
	must(t, h.client.Create(t.Context(), o))
	return o
}

// merge applies a merge patch that is written in YAML.
func (h host) merge(t *testing.T, o client.Object, format string, args ...any) {
	t.Helper()
	patch, err := yaml.YAMLToJSON(fmt.Appendf(nil, format, args...))
	must(t, err)
	must(t, h.client.Patch(t.Context(), o, client.RawPatch(types.MergePatchType, patch)))
}

// addHealthChecks merges one of the files that Radial ships into an object.
func (h host) addHealthChecks(t *testing.T, o client.Object, file string) {
	t.Helper()
	patch, err := installation.GitOpsFiles.ReadFile("gitops/" + file)
	must(t, err)
	h.merge(t, o, "%s", patch)
}

// read updates an object and decodes its status.
func (h host) read(t *testing.T, o *unstructured.Unstructured, status any) {
	t.Helper()
	must(t, h.client.Get(t.Context(), client.ObjectKeyFromObject(o), o))
	raw, err := json.Marshal(o.Object["status"])
	must(t, err)
	must(t, json.Unmarshal(raw, status))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
