package cli

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/testenv/doctest"
)

// TestReferenceMatchesCommands checks that the reference describes the current commands and flags.
func TestReferenceMatchesCommands(t *testing.T) {
	const page = "docs/reference/cli.md"
	root := newRoot()
	root.InitDefaultCompletionCmd()
	doctest.Check(t, page, "overview", overview(root))
	doctest.Check(t, page, "commands", reference(root))
}

// overview lists the top-level commands with their subcommands, in the order of radial help --all.
func overview(root *cobra.Command) string {
	rows := [][]string{{"Command", "Purpose", "Subcommands"}}
	for _, section := range append(root.Groups(), &cobra.Group{Title: "Other:"}) {
		rows = append(rows, []string{"**" + strings.TrimSuffix(section.Title, ":") + "**", "", ""})
		for _, top := range root.Commands() {
			if top.GroupID != section.ID {
				continue
			}
			var subcommands []string
			for _, c := range runnable(top) {
				if name, ok := strings.CutPrefix(c.CommandPath(), top.CommandPath()+" "); ok {
					subcommands = append(subcommands, "`"+name+"`")
				}
			}
			link := fmt.Sprintf("[`%[1]s`](#radial-%[1]s)", top.Name())
			if top.Name() == "completion" {
				link = "[`completion`](#shell-completion)"
			}
			rows = append(rows, []string{link, top.Short, strings.Join(subcommands, ", ")})
		}
	}
	return doctest.Table(rows)
}

// runnable returns the commands at or below top that do more than list their subcommands.
func runnable(top *cobra.Command) (all []*cobra.Command) {
	visitCommands(top, func(c *cobra.Command) {
		if c.IsAvailableCommand() && !isGroup(c) {
			all = append(all, c)
		}
	})
	return all
}

// minSharedUses is the number of commands from which a flag is explained once instead of at each of them.
const minSharedUses = 4

// reference describes the common flags, and then each command except for cobra's own.
func reference(root *cobra.Command) string {
	shared := sharedFlags(root)
	var b strings.Builder
	b.WriteString("Every command has these flags:\n\n" + flagBlock(root.PersistentFlags()))
	b.WriteString("\nThese flags apply to the commands that name them:\n\n" + flagBlock(shared))
	for _, top := range root.Commands() {
		if top.Name() == "completion" {
			continue
		}
		fmt.Fprintf(&b, "\n### radial %s\n", top.Name())
		for _, c := range runnable(top) {
			b.WriteString("\n" + describe(c, shared))
		}
	}
	return b.String()
}

// describe returns the usage of a command with its further formats, names its shared flags and explains its others.
func describe(c *cobra.Command, shared *pflag.FlagSet) string {
	var also []string
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	visitFlags(c, func(f *pflag.Flag) {
		if s := shared.Lookup(f.Name); s != nil && flagText(s) == flagText(f) {
			also = append(also, "`--"+f.Name+"`")
		} else {
			own.AddFlag(f)
		}
	})
	slices.Sort(also)
	for _, format := range cmdutil.FormatsOf(c) {
		if !slices.Contains(cmdutil.FormatsOf(c.Root()), format) {
			also = append(also, "`-o "+format+"`")
		}
	}
	text := fmt.Sprintf("`%s` — %s.", strings.TrimSuffix(c.UseLine(), " [flags]"), c.Short)
	if len(also) > 0 {
		text += " Takes " + strings.Join(also, ", ") + "."
	}
	if own.HasFlags() {
		return text + "\n\n" + flagBlock(own)
	}
	return text + "\n"
}

// sharedFlags returns the flags that many commands declare alike. Of several with one name or shorthand, it takes the most
// frequent.
func sharedFlags(root *cobra.Command) *pflag.FlagSet {
	alike := map[string][]*pflag.Flag{}
	for _, c := range runnable(root) {
		if c.Parent().Name() != "completion" {
			visitFlags(c, func(f *pflag.Flag) { alike[flagText(f)] = append(alike[flagText(f)], f) })
		}
	}
	texts := slices.Sorted(maps.Keys(alike))
	slices.SortStableFunc(texts, func(a, b string) int { return len(alike[b]) - len(alike[a]) })
	shared := pflag.NewFlagSet("", pflag.ContinueOnError)
	for _, text := range texts {
		f := alike[text][0]
		if len(alike[text]) >= minSharedUses && shared.Lookup(f.Name) == nil && shared.ShorthandLookup(f.Shorthand) == nil {
			shared.AddFlag(f)
		}
	}
	return shared
}

// visitFlags visits the flags that --help shows for a command, except for those of the root.
func visitFlags(c *cobra.Command, visit func(*pflag.Flag)) {
	for _, set := range []*pflag.FlagSet{c.NonInheritedFlags(), c.InheritedFlags()} {
		set.VisitAll(func(f *pflag.Flag) {
			if !f.Hidden && c.Root().PersistentFlags().Lookup(f.Name) != f {
				visit(f)
			}
		})
	}
}

func flagText(f *pflag.Flag) string {
	return fmt.Sprintln(f.Name, f.Shorthand, f.Value.Type(), f.DefValue, f.Usage)
}

// flagBlock formats flags in the same way as --help.
func flagBlock(set *pflag.FlagSet) string {
	var b strings.Builder
	for line := range strings.Lines(set.FlagUsages()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return "```text\n" + b.String() + "```\n"
}

func TestDocsIndexLinksEveryPage(t *testing.T) {
	index, err := os.ReadFile("../../docs/README.md")
	if err != nil {
		t.Fatal(err)
	}
	pages, err := filepath.Glob("../../docs/*/*.md")
	if err != nil || len(pages) < 10 {
		t.Fatalf("found %d pages (error: %v), want at least 10", len(pages), err)
	}
	more, err := filepath.Glob("../../docs/reference/kinds/*.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, more...) {
		name := strings.TrimPrefix(filepath.ToSlash(page), "../../docs/")
		if name != "README.md" && !strings.Contains(string(index), "("+name+")") {
			t.Errorf("docs/README.md does not link %s", name)
		}
	}
}
