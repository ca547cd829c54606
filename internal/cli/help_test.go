package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func helpOf(t *testing.T, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	if code := Run(t.Context(), args, func(string) string { return "" }, IOStreams{Out: &out, Err: &out}); code != 0 {
		t.Fatalf("%v exited with %d: %s", args, code, &out)
	}
	return out.String()
}

func TestFirstScreenHasFewCommandsWithExamples(t *testing.T) {
	screen, n := helpOf(t, "radial", "--help"), 0
	for _, args := range [][]string{{"radial"}, {"radial", "-h"}, {"radial", "help"}} {
		if got := helpOf(t, args...); got != screen {
			t.Errorf("%v prints\n%s\nwant the same as --help:\n%s", args, got, screen)
		}
	}
	for _, task := range tasks {
		for _, command := range task.commands {
			n++
			c, _, err := newRoot().Find(strings.Fields(command.path))
			if err != nil || c.CommandPath() != "radial "+command.path || !strings.Contains(c.Example, c.CommandPath()) {
				t.Errorf("radial %s is no command, or has no example of itself", command.path)
			}
			if !strings.Contains(screen, "\n  "+command.path+"  ") {
				t.Errorf("the first screen lacks %s:\n%s", command.path, screen)
			}
		}
	}
	beforeFlags, _, _ := strings.Cut(screen, "\nFlags:")
	if lines := strings.Count(beforeFlags, "\n"); n > 21 || lines > 40 || !strings.Contains(screen, "radial help --all") {
		t.Errorf("the first screen has %d commands in %d lines, want at most 21 in 40, and the way to the rest:\n%s", n, lines, screen)
	}
	if got := helpOf(t, "kubectl-radial", "--help"); !strings.Contains(got, " kubectl radial help --all") {
		t.Errorf("the plugin does not call itself kubectl radial:\n%s", got)
	}
}

func TestHelpAllAndCompletionListEveryCommand(t *testing.T) {
	all, completed := helpOf(t, "radial", "help", "--all"), "\n"+helpOf(t, "radial", "__complete", "")
	for _, c := range newRoot().Commands() {
		if !strings.Contains(all, "\n  "+c.Name()+" ") || !strings.Contains(completed, "\n"+c.Name()+"\t") {
			t.Errorf("radial help --all or the completion lacks %s", c.Name())
		}
	}
}

// shellWord matches a word of a shell's command line, whose parts may be quoted.
var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)

func TestEveryExampleHasAValidCommandFlagsAndArguments(t *testing.T) {
	examples := 0
	visitCommands(newRoot(), func(owner *cobra.Command) {
		for line := range strings.Lines(strings.ReplaceAll(owner.Example, "\\\n", "")) {
			words := shellWord.FindAllString(line, -1)
			if len(words) < 2 || words[0] != "radial" {
				continue
			}
			if end := slices.IndexFunc(words, func(w string) bool { return strings.ContainsAny(w[:1], "|><#&") }); end >= 0 {
				words = words[:end]
			}
			examples++
			c, rest, err := newRoot(words[1:]...).Find(words[1:])
			if err == nil {
				err = c.ParseFlags(rest)
			}
			if err == nil {
				err = c.ValidateArgs(c.Flags().Args())
			}
			if err != nil || isGroup(c) {
				t.Errorf("%s has the invalid example %q: %v", owner.CommandPath(), line, err)
			}
		}
	})
	if examples < 50 {
		t.Errorf("found %d examples, want at least 50", examples)
	}
}

func TestHelpSaysWhereTheManualIs(t *testing.T) {
	const elsewhere = "in a release's archive and in Radial's repository"
	clone, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	other := t.TempDir()
	if err := os.Mkdir(filepath.Join(other, "docs"), 0o755); err != nil {
		t.Fatal(err)
	}

	for bin, want := range map[string]string{
		clone:               "in " + clone + "/docs",
		clone + "/bin":      "in " + clone + "/docs",
		clone + "/bin/demo": "in " + clone + "/docs",
		other:               elsewhere,
		"":                  elsewhere,
	} {
		if got := manualLocation(bin); got != want {
			t.Errorf("for the programs in %q, the manual is %s, want %s", bin, got, want)
		}
	}
	if screen := helpOf(t, "radial", "--help"); !strings.Contains(screen, "refer as docs/, is in ") {
		t.Errorf("the first screen does not say where the manual is:\n%s", screen)
	}
}
