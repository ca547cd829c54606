// Package released compares this tree with the released commit: whatever that
// offered must still exist, and whatever it stored must still open.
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

	"github.com/radial-project/radial/internal/clustertest"
	"github.com/radial-project/radial/internal/pgtest"
)

// commit is the release whose promises are kept.
const commit = "3303ff6"

func TestMain(m *testing.M) { pgtest.Main(m) }

// version is a source tree and the directory of the programs built from it.
type version struct{ source, bin string }

func TestReleasedPromises(t *testing.T) {
	clustertest.Long(t)
	now := version{source: filepath.Join("..", ".."), bin: filepath.Dir(clustertest.Program(t, "radial"))}
	old := buildRelease(t, now.source)
	t.Run("public Go packages are compatible", func(t *testing.T) { comparePackages(t, old, now) })
	for name, list := range map[string]func(*testing.T, version) []string{
		"commands and flags": commandsAndFlags, "CRD fields": crdFields, "chart values": chartValues,
	} {
		t.Run(name+" still exist", func(t *testing.T) { wantAll(t, list(t, old), list(t, now)) })
	}
	t.Run("stored data opens", func(t *testing.T) { upgrade(t, old, now) })
}

// buildRelease takes the released commit from the repository's history and builds
// its programs.
func buildRelease(t *testing.T, repository string) version {
	if exec.Command("git", "-C", repository, "cat-file", "-e", commit).Run() != nil {
		t.Skipf("the history does not have commit %s: use a full clone, or run git fetch --unshallow", commit)
	}
	v := version{source: t.TempDir(), bin: t.TempDir()}
	archive := filepath.Join(t.TempDir(), "release.tar")
	run(t, nil, "git", "-C", repository, "archive", "-o", archive, commit)
	run(t, nil, "tar", "-C", v.source, "-xf", archive)
	for module, env := range map[string][]string{".": nil, "providers/gcp": {"GOWORK=off"}, "providers/s3": {"GOWORK=off"}} {
		run(t, env, "go", "build", "-C", filepath.Join(v.source, module), "-trimpath", "-ldflags=-s -w", "-o", v.bin+"/", "./cmd/...")
	}
	check(t, os.Symlink(clustertest.Program(t, "devcluster"), v.program("devcluster")))
	return v
}

func (v version) program(name string) string { return filepath.Join(v.bin, name) }

// environment is that of the test without Radial's own variables.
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
		t.Fatalf("only %q were found in the release", released)
	}
	for _, entry := range released {
		if !slices.Contains(present, entry) {
			t.Errorf("the release has %s, which is gone or has changed", entry)
		}
	}
}
