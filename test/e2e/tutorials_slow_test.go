//go:build integration && slow

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// consoleStep is a command of a page with the output that the page shows for it.
type consoleStep struct {
	command string
	shown   []string
}

var consoleBlock = regexp.MustCompile("(?s)```console\n(.*?)```")

// stepsOf returns the steps in the console blocks of a text.
func stepsOf(text string) (steps []consoleStep) {
	for _, block := range consoleBlock.FindAllStringSubmatch(text, -1) {
		for line := range strings.Lines(strings.ReplaceAll(block[1], "\\\n", "")) {
			if command, ok := strings.CutPrefix(strings.TrimSpace(line), "$ "); ok {
				steps = append(steps, consoleStep{command: command})
			} else if len(steps) > 0 {
				steps[len(steps)-1].shown = append(steps[len(steps)-1].shown, line)
			}
		}
	}
	return steps
}

// generated matches what differs between two runs: the generated ends of names, and durations.
var generated = regexp.MustCompile(`\b(redis|tokens|demo)-[a-z0-9]{8,13}\b|\b[0-9][0-9.ms]*s\b`)

// comparable returns the lines of a command's output without what may differ. kubectl sorts its rows by their generated names.
func (s consoleStep) comparable(output string) string {
	var lines []string
	for line := range strings.Lines(generated.ReplaceAllString(output, "$1-X")) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " ")+"\n")
		}
	}
	if strings.HasPrefix(s.command, "kubectl") {
		slices.Sort(lines)
	}
	return strings.Join(lines, "")
}

// matches reports whether an output is the one shown, in which "…" stands for any lines or for any part of a line.
func (s consoleStep) matches(output string) bool {
	pattern := regexp.QuoteMeta(s.comparable(strings.Join(s.shown, "")))
	pattern = strings.ReplaceAll(regexp.MustCompile(`(?m)^…\n`).ReplaceAllString(pattern, `(?:.*\n)*`), "…", ".*")
	return len(s.shown) == 0 || regexp.MustCompile(`\A`+pattern+`\z`).MatchString(s.comparable(output))
}

// TestTutorials runs each tutorial as it is printed, in one shell, and compares the standard output of its commands with the page.
func TestTutorials(t *testing.T) {
	for _, page := range []string{"adopt-a-chart", "first-recipe", "first-bicep-application"} {
		t.Run(page, func(t *testing.T) {
			raw, err := os.ReadFile("../../docs/start/" + page + ".md")
			if err != nil {
				t.Fatal(err)
			}
			text, _, _ := strings.Cut(string(raw), "\n## Use your own cluster\n")
			steps := stepsOf(text)
			if len(steps) < 5 {
				t.Fatalf("found only %d commands", len(steps))
			}
			for n, output := range runInOneShell(t, steps) {
				if s := steps[n]; !s.matches(output) {
					t.Errorf("%s printed\n%s\nbut the page shows\n%s", s.command, output, strings.Join(s.shown, ""))
				}
			}
		})
	}
}

// runInOneShell returns the output of each step. The shell's folder stands in for a clone in which the programs are built.
func runInOneShell(t *testing.T, steps []consoleStep) []string {
	const separator = "\n-- next step --\n"
	dir, bin := t.TempDir(), binDir(t)
	examples, err := filepath.Abs("../../examples")
	if err != nil {
		t.Fatal(err)
	}
	script := fmt.Sprintf(`cd "$HOME" && ln -s %q examples || exit
trap 'radial dev stop >&2' EXIT
set -eo pipefail
shopt -s expand_aliases
make() { :; }
diff() { command diff "$@" || [ $? = 1 ]; }
kubectl() { devcluster kubectl "$@"; }
`, examples)
	for _, s := range steps {
		script += fmt.Sprintf("%s\nprintf %q\n", s.command, separator)
	}
	a := execute(t, "bash", []string{"HOME=" + dir, "RADIAL_DIR=", "RADIAL_SERVER=", "KUBECONFIG=", "PATH=" + bin + ":" + os.Getenv("PATH")},
		"-c", script)
	outputs := strings.Split(a.out, separator)
	if a.code != 0 {
		t.Fatalf("%s failed with the code %d:\n%s%s", steps[min(len(outputs), len(steps))-1].command, a.code, outputs[len(outputs)-1], a.err)
	}
	return outputs[:len(steps)]
}
