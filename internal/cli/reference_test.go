package cli

import (
	"fmt"
	"maps"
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

// overview lists the top-level commands in the order of radial help --all.
func overview(root *cobra.Command) string {
	rows := [][]string{{"Command", "Purpose"}}
	for _, section := range append(root.Groups(), &cobra.Group{Title: "Other:"}) {
		rows = append(rows, []string{"**" + strings.TrimSuffix(section.Title, ":") + "**", ""})
		for _, top := range root.Commands() {
			if top.GroupID != section.ID {
				continue
			}
			link := fmt.Sprintf("[`%[1]s`](#radial-%[1]s)", top.Name())
			if top.Name() == "completion" {
				link = "[`completion`](#shell-completion)"
			}
			rows = append(rows, []string{link, top.Short})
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
	var earlier []explainedFlags
	for _, top := range root.Commands() {
		if top.Name() == "completion" {
			continue
		}
		fmt.Fprintf(&b, "\n### radial %s\n", top.Name())
		commands := runnable(top)
		common := commonFlags(commands)
		if common.HasFlags() {
			b.WriteString(describeCommon(splitFlags(common, shared)))
		}
		for _, c := range commands {
			_, flags := splitFlags(flagsOf(c), common)
			named, own := splitFlags(flags, shared)
			text := describe(c, named)
			for like := mostAlike(top, own, earlier); like != nil; like = mostAlike(top, own, earlier) {
				named, own = splitFlags(own, like.flags)
				text += fmt.Sprintf(" Shares %s with [`%s`](#radial-%s).", strings.Join(named, ", "), like.command, like.top.Name())
			}
			b.WriteString(paragraph(text, own))
			earlier = append(earlier, explainedFlags{top, strings.TrimPrefix(c.CommandPath(), "radial "), own})
		}
	}
	return b.String()
}

// explainedFlags are the flags that the page explains at one command, in the section of top.
type explainedFlags struct {
	top     *cobra.Command
	command string
	flags   *pflag.FlagSet
}

// mostAlike returns the earlier command that explains the most of flags, or nil. A single flag is not worth sending the
// reader to another section than that of top.
func mostAlike(top *cobra.Command, flags *pflag.FlagSet, earlier []explainedFlags) (best *explainedFlags) {
	most := 0
	for i, e := range earlier {
		if named, _ := splitFlags(flags, e.flags); len(named) > most && (len(named) > 1 || e.top == top) {
			best, most = &earlier[i], len(named)
		}
	}
	return best
}

// describe returns the usage of a command, followed by the named flags and its further formats.
func describe(c *cobra.Command, named []string) string {
	for _, format := range cmdutil.FormatsOf(c) {
		if !slices.Contains(cmdutil.FormatsOf(c.Root()), format) {
			named = append(named, "`-o "+format+"`")
		}
	}
	text := fmt.Sprintf("`%s` — %s.", strings.TrimSuffix(c.UseLine(), " [flags]"), c.Short)
	if len(named) > 0 {
		text += " Takes " + strings.Join(named, ", ") + "."
	}
	return text
}

// describeCommon introduces a section with the flags that all its commands have.
func describeCommon(named []string, own *pflag.FlagSet) string {
	text := "All these commands take"
	switch {
	case len(named) == 0:
		text += ":"
	case own.HasFlags():
		text += " " + strings.Join(named, ", ") + " and:"
	default:
		text += " " + strings.Join(named, ", ") + "."
	}
	return paragraph(text, own)
}

// paragraph returns text with the explanation of flags below it.
func paragraph(text string, flags *pflag.FlagSet) string {
	if flags.HasFlags() {
		return "\n" + text + "\n\n" + flagBlock(flags)
	}
	return "\n" + text + "\n"
}

// splitFlags returns the quoted names of the flags that explained declares alike, and the other flags.
func splitFlags(flags, explained *pflag.FlagSet) (named []string, rest *pflag.FlagSet) {
	rest = pflag.NewFlagSet("", pflag.ContinueOnError)
	flags.VisitAll(func(f *pflag.Flag) {
		if hasAlike(explained, f) {
			named = append(named, "`--"+f.Name+"`")
		} else {
			rest.AddFlag(f)
		}
	})
	return named, rest
}

// commonFlags returns the flags that all of several commands declare alike.
func commonFlags(commands []*cobra.Command) *pflag.FlagSet {
	common := pflag.NewFlagSet("", pflag.ContinueOnError)
	if len(commands) < 2 {
		return common
	}
	visitFlags(commands[0], func(f *pflag.Flag) {
		if !slices.ContainsFunc(commands, func(c *cobra.Command) bool { return !hasAlike(flagsOf(c), f) }) {
			common.AddFlag(f)
		}
	})
	return common
}

func flagsOf(c *cobra.Command) *pflag.FlagSet {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	visitFlags(c, set.AddFlag)
	return set
}

func hasAlike(set *pflag.FlagSet, f *pflag.Flag) bool {
	other := set.Lookup(f.Name)
	return other != nil && flagText(other) == flagText(f)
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
