package devtest

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// timeout only stops a command that hangs.
const timeout = 10 * time.Minute

// Commands would prefer the server and the cluster of whoever runs the tests. A test that needs one of these variables sets it itself.
func init() {
	for _, name := range []string{"KUBECONFIG", "RADIAL_CONTEXT", "RADIAL_CONTEXTS", "RADIAL_DIR", "RADIAL_SERVER"} {
		os.Unsetenv(name)
	}
}

// Result is the output and the exit code of a command.
type Result struct {
	Out, Err string
	Code     int

	command string
}

// Execute runs a program with further variables. It also works while a test is being cleaned up.
func Execute(tb testing.TB, program string, variables []string, args ...string) Result {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	var stdout, stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env = append(environment(tb), variables...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	command := filepath.Base(program) + " " + strings.Join(args, " ")
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		tb.Fatalf("%s: %v", command, err)
	}
	return Result{Out: stdout.String(), Err: stderr.String(), Code: cmd.ProcessState.ExitCode(), command: command}
}

// Kubectl runs kubectl against any cluster, and returns both of its streams.
func Kubectl(tb testing.TB, kubeconfig, stdin string, args ...string) (string, error) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()

	cmd := exec.CommandContext(ctx, proctest.Program(tb, "kubectl"), args...)
	cmd.Env = append(environment(tb), "KUBECONFIG="+kubeconfig)
	cmd.Stdin = strings.NewReader(stdin)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// MustKubectl is [Kubectl] for a command that must succeed.
func MustKubectl(tb testing.TB, kubeconfig, stdin string, args ...string) string {
	tb.Helper()
	out, err := Kubectl(tb, kubeconfig, stdin, args...)
	if err != nil {
		tb.Fatalf("kubectl %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

// environment returns the test's variables with an empty home directory. A released program does not know RADIAL_BIN, and may refuse it.
func environment(tb testing.TB) []string {
	variables := slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "RADIAL_BIN=") })
	return append(variables, "HOME="+tb.TempDir())
}
