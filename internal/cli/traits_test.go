package cli

import (
	"slices"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func TestTraitsAndCompletersReferToExistingCommandsAndFlags(t *testing.T) {
	paths, flags := map[string]bool{}, map[string]bool{}
	root := rootCommand(newFactory(IOStreams{}, func(string) string { return "" }), &rootOptions{args: []string{"radial"}})
	visitCommands(root, func(c *cobra.Command) {
		paths[commandPath(c)] = !isGroup(c)
		c.LocalFlags().VisitAll(func(f *pflag.Flag) { flags[f.Name] = true })
		if c.Name() == "list" && !hasTrait(c, printsWide) {
			t.Errorf("%s does not accept -o wide: add it to commandsByTraits", c.CommandPath())
		}
	})
	listed := sortedKeys(argumentCompleters())
	for _, entry := range commandsByTraits {
		listed = append(listed, entry.paths...)
	}
	for _, path := range listed {
		if !paths[path] {
			t.Errorf("radial %s is not a command", path)
		}
	}
	for name := range flagCompleters() {
		if !flags[name] {
			t.Errorf("no command has the flag --%s", name)
		}
	}
}

func TestCompletionDropsNamesThatAShellCouldInterpret(t *testing.T) {
	all := []string{"web\tPUT web: Failed", "web2\t\x1b[2J", "web\n:0", "web\x1b[2J", "web$(id)", "web`id`", "web;id", "web x", "Web3", "db"}
	if got, want := matchCandidates(all, "we"), []string{"Web3", "web\tPUT web: Failed", "web2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTableAlignsEscapedAndColoredCells(t *testing.T) {
	rows := newTable("NAME", "STATE", "GROUP")
	rows.add("a\x1b", "Failed", "g")
	rows.add("b", "Succeeded", "g")
	want := "NAME     STATE      GROUP\n" + `a\u001b` + "  \x1b[31mFailed\x1b[0m     g\nb        \x1b[32mSucceeded\x1b[0m  g\n"
	if got := rows.format(false, true); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
