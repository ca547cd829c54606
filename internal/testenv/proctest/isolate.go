package proctest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"
	"time"
)

// isolatedVariable is set in the process that [Isolate] starts.
const isolatedVariable = "RADIAL_TEST_ISOLATED"

// IsIsolated reports whether [Isolate] has started this process.
func IsIsolated() bool { return os.Getenv(isolatedVariable) != "" }

// Isolate reports whether the process has mounts of its own, and a network with nothing but loopback. If not, it runs the top-level
// test t in a new process that has, and the caller must return. It skips the test if the namespaces are unavailable.
func Isolate(t *testing.T, timeout time.Duration) bool {
	t.Helper()
	if IsIsolated() {
		return true
	}
	isolate := func(args ...string) *exec.Cmd {
		return exec.Command("unshare", append([]string{"--net", "--mount", "sh", "-c", `ip link set dev lo up && exec "$@"`, "sh"}, args...)...)
	}
	if out, err := isolate("true").CombinedOutput(); err != nil {
		t.Skipf("the test needs a network namespace, and so root on Linux, util-linux and iproute2: %v: %s", err, out)
	}

	cmd := isolate(os.Args[0], "-test.run=^"+t.Name()+"$", "-test.v", fmt.Sprint("-test.timeout=", timeout))
	cmd.Env = append(os.Environ(), isolatedVariable+"=1")
	log := filepath.Join(t.TempDir(), "log")
	child, err := Start(cmd, log)
	if err != nil {
		t.Fatal(err)
	}
	state := child.Wait()
	out, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}

	t.Logf("%s", out)
	switch {
	case !state.Success():
		t.Errorf("the test's process ended with %s", state)
	case skipped.Match(out):
		t.SkipNow()
	}
	return false
}

var skipped = regexp.MustCompile(`(?m)^--- SKIP: `)
