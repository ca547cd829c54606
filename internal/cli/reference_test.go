package cli

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

var updateReference = flag.Bool("update", false, "regenerate the reference in docs/reference/cli.md")

const (
	referencePage  = "../../docs/reference/cli.md"
	referenceBegin = "<!-- The rest is made from the commands: go test ./internal/cli -run TestReference -update -->\n"
)

// TestReferenceMatchesCommands checks that docs/reference/cli.md describes the current commands and flags.
func TestReferenceMatchesCommands(t *testing.T) {
	root := newRoot()
	want := reference(root)
	raw, err := os.ReadFile(referencePage)
	if err != nil {
		t.Fatal(err)
	}
	head, have, ok := strings.Cut(string(raw), referenceBegin)
	if *updateReference {
		if err := os.WriteFile(referencePage, []byte(strings.TrimRight(head, "\n")+"\n\n"+referenceBegin+want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if !ok || have != want {
		t.Errorf("docs/reference/cli.md is out of date: run go test ./internal/cli -run TestReference -update")
	}
	// The introduction must mention every top-level command.
	for _, c := range root.Commands() {
		if c.IsAvailableCommand() && !strings.Contains(head, "`"+c.Name()) {
			t.Errorf("the table in docs/reference/cli.md does not list radial %s", c.Name())
		}
	}
}

// reference generates the Markdown reference of all leaf commands and their flags.
func reference(root *cobra.Command) string {
	root.InitDefaultHelpCmd()
	var b strings.Builder
	b.WriteString("\n## Every command\n\nFlags of all of them:\n\n```text\n" + flagUsages(root.PersistentFlags()) + "```\n")
	for _, group := range root.Commands() {
		if !group.IsAvailableCommand() || group.Name() == "help" || group.Name() == "completion" {
			continue
		}
		fmt.Fprintf(&b, "\n### radial %s\n\n%s.\n", group.Name(), group.Short)
		describe(&b, group)
	}
	return b.String()
}

func describe(b *strings.Builder, c *cobra.Command) {
	if !isGroup(c) {
		describeCommand(b, c)
	}
	for _, sub := range c.Commands() {
		if sub.IsAvailableCommand() {
			describe(b, sub)
		}
	}
}

func describeCommand(b *strings.Builder, c *cobra.Command) {
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	root := c.Root().PersistentFlags()
	add := func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" && root.Lookup(f.Name) != f {
			own.AddFlag(f)
		}
	}
	c.NonInheritedFlags().VisitAll(add)
	c.InheritedFlags().VisitAll(add)
	fmt.Fprintf(b, "\n`%s`", strings.TrimSuffix(c.UseLine(), " [flags]"))
	if c.Parent() != c.Root() {
		fmt.Fprintf(b, " — %s", c.Short)
	}
	b.WriteString("\n")
	if text := flagUsages(own); text != "" {
		b.WriteString("\n```text\n" + text + "```\n")
	}
}

// flagUsages formats flags in the same way as --help.
func flagUsages(set *pflag.FlagSet) string {
	var b strings.Builder
	for line := range strings.Lines(set.FlagUsages()) {
		b.WriteString(strings.TrimRight(line, " \n") + "\n")
	}
	return b.String()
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
