//go:build integration && slow

// Package released checks backward compatibility with the released commit: its public interfaces must still
// exist, and its stored data must still be readable.
package released

import (
	"bytes"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/testenv/pgtest"
	"github.com/radial-project/radial/internal/testenv/proctest"
)

// commit is the release that this tree must stay compatible with.
const commit = "3303ff6"

func TestMain(m *testing.M) { pgtest.Main(m) }

// version is a source tree and the directory of the programs built from it.
type version struct{ source, bin string }

// versions returns the released commit, with the given programs built, and this tree.
func versions(t *testing.T, programs ...string) (old, now version) {
	now = version{source: filepath.Join("..", ".."), bin: filepath.Dir(proctest.Program(t, "radial"))}
	// The release's programs remain in bin/, so that the next test or run does not link them again.
	bin, err := filepath.Abs(filepath.Join(now.bin, "released", commit))
	check(t, err)
	old = version{source: checkOutRelease(t, now.source), bin: bin}
	old.build(t, ".", programs...)
	return old, now
}

// TestReleasedInterfacesStillExist is also run by make check.
func TestReleasedInterfacesStillExist(t *testing.T) {
	old, now := versions(t, "./cmd/...")
	old.build(t, "providers/gcp", "./cmd/...")
	old.build(t, "providers/s3", "./cmd/...")
	t.Run("public Go packages are compatible", func(t *testing.T) { comparePackages(t, old, now) })
	for name, list := range map[string]func(*testing.T, version) []string{
		"commands and flags": commandsAndFlags, "CRD fields": crdFields, "chart values": chartValues,
	} {
		t.Run(name+" still exist", func(t *testing.T) { wantAll(t, list(t, old), list(t, now)) })
	}
}

func TestReleasedDataOpens(t *testing.T) {
	old, now := versions(t, "./cmd/radial", "./cmd/radial-server", "./cmd/radial-controller")
	check(t, os.RemoveAll(old.program("devcluster")))
	check(t, os.Symlink(proctest.Program(t, "devcluster"), old.program("devcluster")))
	upgrade(t, old, now)
}

// checkOutRelease extracts the released commit from the repository's history and returns its directory.
func checkOutRelease(t *testing.T, repository string) string {
	if exec.Command("git", "-C", repository, "cat-file", "-e", commit).Run() != nil {
		t.Skipf("the history does not have commit %s: use a full clone, or run git fetch --unshallow", commit)
	}
	source, archive := t.TempDir(), filepath.Join(t.TempDir(), "release.tar")
	run(t, nil, "git", "-C", repository, "archive", "-o", archive, commit)
	run(t, nil, "tar", "-C", source, "-xf", archive)
	return source
}

// build builds programs of one module. In the release each provider is a module outside the workspace.
func (v version) build(t *testing.T, module string, programs ...string) {
	args := []string{"build", "-C", filepath.Join(v.source, module), "-trimpath", proctest.QuickCompile, "-ldflags=-s -w", "-o", v.bin + "/"}
	run(t, []string{"GOWORK=off"}, "go", append(args, programs...)...)
}

func (v version) program(name string) string { return filepath.Join(v.bin, name) }

// environment returns the test's environment without RADIAL_ variables, followed by more.
func environment(more ...string) []string {
	return append(slices.DeleteFunc(os.Environ(), func(e string) bool { return strings.HasPrefix(e, "RADIAL_") }), more...)
}

// run returns the standard output of a program that must succeed.
func run(t *testing.T, env []string, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	defer cancel()
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Env, cmd.Stderr = environment(env...), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// wantAll fails for each released entry that is no longer present.
func wantAll(t *testing.T, released, present []string) {
	t.Helper()
	if len(released) < 20 {
		t.Fatalf("found only %q in the release, want at least 20 entries", released)
	}
	for _, entry := range released {
		if !slices.Contains(present, entry) {
			t.Errorf("the release has %s, which is gone or has changed", entry)
		}
	}
}
