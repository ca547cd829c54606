//go:build integration && slow

package promises

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/radial-project/radial/internal/testenv/proctest"
)

// maxHistories is the number of histories after which a break counts as missed.
const maxHistories = 30

// This is `make promises-breaks`. The histories run one after another, so that a count does not depend on which ends first.
func TestGeneratedHistoriesCatchEachBreak(t *testing.T) {
	mode := os.Getenv("RADIAL_BREAKS")
	if mode == "" {
		t.Skip("it builds a server with broken guards: run `make promises-breaks`")
	}

	switchFile := filepath.Join(t.TempDir(), "break")
	t.Setenv("RADIAL_PROGRAMS", buildWithBreaks(t))
	s := Start(t, Options{Terraform: mode == "wide", Env: []string{"BREAK_FILE=" + switchFile}})

	for _, b := range guardBreaks(t) {
		t.Run(b.Name, func(t *testing.T) {
			profile := b.narrowed(t)
			if mode == "wide" {
				profile = Profile{Steps: 10}
			}

			for n := range uint64(maxHistories) {
				writeFile(t, switchFile, b.Name)
				result := s.Run(Generate(firstSeed(1)+n, profile))
				i := slices.IndexFunc(result.Failures, b.Failure.MatchString)
				if i < 0 {
					t.Logf("history %d does not catch it (other failures %q, error %v)", n+1, result.Failures, result.Err)
					continue
				}

				writeFile(t, switchFile, "")
				if control := s.runSteps(result.Steps); control.Failed() {
					t.Logf("history %d does not count, because it fails without the break too: %q (error %v)", n+1, control.Failures, control.Err)
					continue
				}

				t.Logf("history %d catches it, and passes without the break: %s\n%s", n+1, result.Failures[i], result.Steps)
				return
			}
			t.Errorf("none of %d histories has caught it", maxHistories)
		})
	}
}

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// buildWithBreaks returns a directory with the programs, of which the server has all patches. The checkout stays as it is.
func buildWithBreaks(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{"radial", "radial-controller", "radial-helm"} {
		if err := os.Symlink(proctest.Program(t, name), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	replacements := map[string]string{}
	for name, text := range patchedFiles(t) {
		replacements[name] = filepath.Join(dir, strings.ReplaceAll(name, "/", "-"))
		writeFile(t, replacements[name], text)
	}
	overlay := filepath.Join(dir, "overlay.json")
	writeFile(t, overlay, toJSON(object{"Replace": replacements}))

	cmd := exec.CommandContext(t.Context(), "go", "build", "-overlay", overlay, "-ldflags=-s -w", "-o", dir, "./cmd/radial-server")
	cmd.Dir = "../.."
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("cannot build the server: %v\n%s", err, out)
	}
	return dir
}
