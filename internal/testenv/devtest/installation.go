// Package devtest gives end-to-end tests an installation of Radial in developer mode, and runs radial, kubectl and other programs
// against it. A program gets neither the home directory nor the server or the cluster of whoever runs the tests.
package devtest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// Installation is a state directory of developer mode, used with the programs of one version.
type Installation struct {
	// Bin is the directory of the programs, and Dir the state directory.
	Bin, Dir string
}

// Bin returns the directory of this tree's built programs.
func Bin(tb testing.TB) (dir string) {
	tb.Helper()
	for _, name := range []string{"radial", "radial-server", "radial-controller", "devcluster", "helm"} {
		dir = filepath.Dir(proctest.Program(tb, name))
	}
	return dir
}

// Start starts developer mode with this tree's programs in a temporary directory, and stops it when the test ends.
func Start(tb testing.TB, flags ...string) Installation {
	tb.Helper()
	i := Installation{Bin: Bin(tb), Dir: filepath.Join(tb.TempDir(), "radial")}
	tb.Cleanup(func() {
		if r := i.Run(tb, "dev", "stop"); r.Code != 0 {
			tb.Errorf("dev stop: %s", r.Err)
		}
	})
	i.MustRun(tb, append([]string{"dev", "start", "--detach"}, flags...)...)
	return i
}

// Kubeconfig returns the path of the administrator's kubeconfig.
func (i Installation) Kubeconfig() string { return filepath.Join(i.Dir, "kubeconfig") }

// Cluster returns the administrator's configuration for the installation's cluster.
func (i Installation) Cluster(tb testing.TB) *rest.Config {
	tb.Helper()
	config, err := clientcmd.BuildConfigFromFlags("", i.Kubeconfig())
	if err != nil {
		tb.Fatal(err)
	}
	config.QPS = -1
	return config
}

// Logs returns the end of every log, for failure messages.
func (i Installation) Logs() string {
	var b strings.Builder
	paths, _ := filepath.Glob(filepath.Join(i.Dir, "logs", "*.log"))
	for _, path := range paths {
		raw, _ := os.ReadFile(path)
		b.WriteString("\n== " + filepath.Base(path) + "\n" + string(raw[max(0, len(raw)-2000):]))
	}
	return b.String()
}

// Run runs radial without KUBECONFIG, so that a command has to find the installation's cluster by itself.
func (i Installation) Run(tb testing.TB, args ...string) Result {
	tb.Helper()
	return Execute(tb, filepath.Join(i.Bin, "radial"), []string{"RADIAL_DIR=" + i.Dir}, args...)
}

// MustRun runs radial, requires it to succeed, and returns its standard output.
func (i Installation) MustRun(tb testing.TB, args ...string) string {
	tb.Helper()
	return i.require(tb, i.Run(tb, args...)).Out
}

// MustFail runs radial, and requires it to fail with all of the wanted strings in its standard error.
func (i Installation) MustFail(tb testing.TB, args []string, want ...string) {
	tb.Helper()
	r := i.Run(tb, args...)
	if r.Code == 0 {
		tb.Fatalf("%s succeeded:\n%s", r.command, r.Out)
	}
	for _, s := range want {
		if !strings.Contains(r.Err, s) {
			tb.Errorf("%s: stderr does not contain %q:\n%s", r.command, s, r.Err)
		}
	}
}

// Kubectl runs kubectl as the administrator, requires it to succeed, and returns both of its streams.
func (i Installation) Kubectl(tb testing.TB, stdin string, args ...string) string {
	tb.Helper()
	out, err := Kubectl(tb, i.Kubeconfig(), stdin, args...)
	if err != nil {
		tb.Fatalf("kubectl %s: %v\n%s%s", strings.Join(args, " "), err, out, i.Logs())
	}
	return out
}

// Tool runs one of the installation's programs, such as helm, with RADIAL_DIR and KUBECONFIG set.
func (i Installation) Tool(tb testing.TB, name string, args ...string) Result {
	tb.Helper()
	return Execute(tb, filepath.Join(i.Bin, name), i.variables(), args...)
}

// MustTool is [Installation.Tool] for a command that must succeed. It returns the standard output.
func (i Installation) MustTool(tb testing.TB, name string, args ...string) string {
	tb.Helper()
	return i.require(tb, i.Tool(tb, name, args...)).Out
}

// Shell runs a page's commands in a directory, and requires each of them to succeed.
func (i Installation) Shell(tb testing.TB, dir, script string) {
	tb.Helper()
	i.require(tb, Execute(tb, "bash", i.variables(), "-eo", "pipefail", "-c", `cd "$0"; kubectl() { devcluster kubectl "$@"; }; `+script, dir))
}

// variables returns those that radial dev start tells its user to export.
func (i Installation) variables() []string {
	return []string{"RADIAL_DIR=" + i.Dir, "KUBECONFIG=" + i.Kubeconfig(), "PATH=" + i.Bin + ":" + os.Getenv("PATH")}
}

func (i Installation) require(tb testing.TB, r Result) Result {
	tb.Helper()
	if r.Code != 0 {
		tb.Fatalf("%s: exit code %d\n%s%s%s", r.command, r.Code, r.Out, r.Err, i.Logs())
	}
	return r
}
