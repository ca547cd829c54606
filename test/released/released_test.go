//go:build integration && slow

// Package released checks backward compatibility with each released commit: its public interfaces must still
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

// releasesDir has a folder for each commit that this tree must stay compatible with. `make released` builds them.
const releasesDir = "../../cmd/radial-server/testdata/released"

func TestMain(m *testing.M) { pgtest.Main(m) }

// version is a source tree and the directory of the programs built from it.
type version struct{ source, bin string }

// forEachRelease runs a subtest that compares each release with this tree.
func forEachRelease(t *testing.T, compare func(t *testing.T, old, now version)) {
	now := version{source: filepath.Join("..", ".."), bin: filepath.Dir(proctest.Program(t, "radial"))}
	releases, err := os.ReadDir(releasesDir)
	if err != nil || len(releases) == 0 {
		t.Fatalf("found no release in %s: %v", releasesDir, err)
	}
	for _, release := range releases {
		commit := release.Name()
		t.Run(commit, func(t *testing.T) {
			if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
				t.Skip("the history does not have this release: use a full clone, or run git fetch --unshallow")
			}
			bin := filepath.Dir(proctest.Program(t, filepath.Join("released", commit, "radial")))
			compare(t, version{source: filepath.Join(bin, "source"), bin: bin}, now)
		})
	}
}

// TestReleasedInterfacesStillExist is also run by make check.
func TestReleasedInterfacesStillExist(t *testing.T) {
	forEachRelease(t, func(t *testing.T, old, now version) {
		t.Run("public Go packages are compatible", func(t *testing.T) { comparePackages(t, old, now) })
		for name, list := range map[string]func(*testing.T, version) []string{
			"commands and flags": commandsAndFlags, "CRD fields": crdFields, "chart values": chartValues,
		} {
			t.Run(name+" still exist", func(t *testing.T) { wantAll(t, list(t, old), list(t, now)) })
		}
	})
}

func TestReleasedDataOpens(t *testing.T) {
	forEachRelease(t, func(t *testing.T, old, now version) {
		check(t, os.RemoveAll(old.program("devcluster")))
		check(t, os.Symlink(proctest.Program(t, "devcluster"), old.program("devcluster")))
		upgrade(t, old, now)
	})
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
