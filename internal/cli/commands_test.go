package cli

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/cli/cmdutil"
)

func newRoot(args ...string) *cobra.Command {
	f := cmdutil.NewFactory(IOStreams{}, func(string) string { return "" })
	return rootCommand(f, &rootOptions{args: append([]string{"radial"}, args...)})
}

func TestCommandsAreListedUnderTheirNames(t *testing.T) {
	for _, c := range newRoot().Commands() {
		if all := newRoot(c.Name()).Commands(); len(all) != 1 || all[0].Name() != c.Name() {
			t.Errorf("radial %s defines %d commands, the first of them %q; want only that command", c.Name(), len(all), all[0].Name())
		}
	}
}

func TestEveryListAcceptsTheWideFormat(t *testing.T) {
	lists := 0
	visitCommands(newRoot(), func(c *cobra.Command) {
		if c.Name() != "list" {
			return
		}
		if lists++; !slices.Contains(cmdutil.FormatsOf(c), "wide") {
			t.Errorf("%s does not accept -o wide: add it to the command's Annotations", c.CommandPath())
		}
	})
	if lists == 0 {
		t.Error("found no list command")
	}
}

// A name has the same meaning in every command, so a flag that one command completes must be completed by all.
func TestFlagsOfOneNameAreCompletedEverywhere(t *testing.T) {
	completed, missing := map[string]bool{}, map[string][]string{}
	visitCommands(newRoot(), func(c *cobra.Command) {
		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if _, ok := c.GetFlagCompletionFunc(f.Name); ok {
				completed[f.Name] = true
			} else if f.Value.Type() != "bool" {
				missing[f.Name] = append(missing[f.Name], c.CommandPath())
			}
		})
	})
	if !completed["group"] {
		t.Error("no command completes --group")
	}
	for name := range completed {
		for _, path := range missing[name] {
			t.Errorf("%s does not complete --%s, but other commands do", path, name)
		}
	}
}
