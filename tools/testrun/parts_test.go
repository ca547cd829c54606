//go:build integration

package main

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// ciPlan is what a call of .ci/run would do.
type ciPlan struct {
	// commands build, install or check something, which several parts may need.
	commands map[string]bool
	// tests counts each run of tests. A slow Go test has an entry of its own.
	tests map[string]int
	// slowPackages are the packages of the slow Go tests.
	slowPackages map[string]bool
}

func newCIPlan() ciPlan { return ciPlan{map[string]bool{}, map[string]int{}, map[string]bool{}} }

func TestPartsOfTheWorkflowAddUpToTheWholeRun(t *testing.T) {
	t.Chdir("../..")
	bin := t.TempDir()
	whole, sum := planCI(t, bin), newCIPlan()
	if len(whole.slowPackages) == 0 {
		t.Fatal("the whole run has no slow tests, so the output of make was not read correctly")
	}

	for _, name := range workflowParts(t) {
		part := planCI(t, bin, name)
		maps.Copy(sum.commands, part.commands)
		for test, count := range part.tests {
			sum.tests[test] += count
		}

		for pkg := range part.slowPackages {
			if sum.slowPackages[pkg] {
				t.Errorf("%s runs in %s and in another part, so a test that only one of them runs would fail as a skip", pkg, name)
			}
			sum.slowPackages[pkg] = true
		}
	}

	compareCounts(t, sum.tests, whole.tests)
	compareCounts(t, sum.commands, whole.commands)
}

func compareCounts[V comparable](t *testing.T, parts, whole map[string]V) {
	t.Helper()
	both := maps.Clone(whole)
	maps.Copy(both, parts)

	for _, name := range slices.Sorted(maps.Keys(both)) {
		if parts[name] != whole[name] {
			t.Errorf("the parts have %v and the whole run has %v of: %s", parts[name], whole[name], name)
		}
	}
}

func TestUnknownPartRunsNothing(t *testing.T) {
	t.Chdir("../..")
	for _, args := range [][]string{{"slow"}, {"slow-all"}, {"check", "test"}} {
		calls, err := makeCalls(t, args)
		if err == nil {
			t.Errorf(".ci/run %v succeeded, want a failure", args)
		}
		if len(calls) > 0 {
			t.Errorf(".ci/run %v called make with %q, want no call", args, calls)
		}
	}
}

func workflowParts(t *testing.T) []string {
	text, err := os.ReadFile(".github/workflows/ci.yml")
	if err != nil {
		t.Fatal(err)
	}

	var workflow struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Part []string } }
		}
	}
	if err := yaml.Unmarshal(text, &workflow); err != nil {
		t.Fatal(err)
	}
	return workflow.Jobs["ci"].Strategy.Matrix.Part
}

// makeCalls runs a copy of .ci/run whose commands do nothing, and returns the arguments of each call of make.
func makeCalls(t *testing.T, args []string) (calls [][]string, _ error) {
	script, err := os.ReadFile(".ci/run")
	if err != nil {
		t.Fatal(err)
	}

	const nothing = "#!/bin/sh\n"
	dir := t.TempDir()
	for name, text := range map[string]string{
		".ci/run": string(script), "tools/install.sh": nothing, "go": nothing, "git": nothing, "make": nothing + `echo "$@" >>calls`, "calls": "",
	} {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o700)); err != nil {
			t.Fatal(err)
		}
	}

	cmd := exec.CommandContext(t.Context(), filepath.Join(dir, ".ci/run"), args...)
	cmd.Env = []string{"PATH=" + dir + ":" + os.Getenv("PATH")}
	cmd.Stderr = t.Output()
	runErr := cmd.Run()

	recorded, err := os.ReadFile(filepath.Join(dir, "calls"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(recorded)) {
		calls = append(calls, strings.Fields(line))
	}
	return calls, runErr
}

func planCI(t *testing.T, bin string, args ...string) ciPlan {
	calls, err := makeCalls(t, args)
	if err != nil {
		t.Fatalf(".ci/run %v: %v", args, err)
	}

	plan := newCIPlan()
	for _, call := range calls {
		for _, command := range dryRun(t, append(call, "BIN="+bin)) {
			_, arguments, isTestrun := strings.Cut(command, bin+"/testrun ")
			switch {
			case isTestrun && strings.Contains(arguments, "-part=") && strings.Contains(arguments, ",slow "):
				plan.addSlowTests(t, arguments)
			case isTestrun, strings.Contains(command, "playwright test"), strings.Contains(command, "npm test"):
				plan.tests[command]++
			default:
				plan.commands[command] = true
			}
		}
	}
	return plan
}

// subMake matches the function run-parts of test/tests.mk.
var subMake = regexp.MustCompile(`make --no-print-directory -k -j\d ([\w -]+) \|\|`)

// dryRun returns the commands that make would run, with those of the make that they call. A dry run still executes the lines that
// name $(MAKE), so the shell is one that does nothing.
func dryRun(t *testing.T, args []string) (commands []string) {
	cmd := exec.CommandContext(t.Context(), "make", append([]string{"--dry-run", "SHELL=true", "TEST_JOBS=1"}, args...)...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("make %v: %v", args, err)
	}

	variables := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return arg[0] == '-' || !strings.Contains(arg, "=") })
	for line := range strings.Lines(strings.ReplaceAll(string(out), "\\\n", " ")) {
		calls := subMake.FindAllStringSubmatch(line, -1)
		for _, call := range calls {
			commands = append(commands, dryRun(t, append(strings.Fields(call[1]), variables...))...)
		}
		if calls == nil {
			commands = append(commands, singleSpaced(line))
		}
	}
	return commands
}

var shellWord = regexp.MustCompile(`(?:'[^']*'|[^ '])+`)

// addSlowTests adds the tests that testrun selects with some arguments.
func (p ciPlan) addSlowTests(t *testing.T, arguments string) {
	words := shellWord.FindAllString(arguments, -1)
	for i, word := range words {
		words[i] = strings.ReplaceAll(word, "'", "")
	}

	o := parseOptions(words)
	selected, err := o.selectTests(t.Context())
	if err != nil {
		t.Fatalf("testrun %s: %v", arguments, err)
	}

	for _, pkg := range selected.fresh {
		p.slowPackages[pkg.importPath] = true
		tests := pkg.run
		if len(tests) == 0 {
			tests = []string{"all tests"}
		}
		for _, test := range tests {
			skipped := slices.DeleteFunc(slices.Concat(pkg.skip, o.skip), func(name string) bool { return !strings.HasPrefix(name, test) })
			p.tests[fmt.Sprintf("%s %s in %s without %v, with %v", pkg.importPath, test, o.part, skipped, o.flags)]++
		}
	}
}
