package main

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/term"
)

// printer writes the demo's progress to standard output.
type printer struct{}

// Do implements walkthrough.Reporter.
func (printer) Do(command string) { fmt.Printf("   $ %s\n", command) }

// Output implements walkthrough.Reporter.
func (printer) Output(text string) { fmt.Println(indent("     ", strings.TrimRight(text, "\n"))) }

// Verified implements walkthrough.Reporter.
func (printer) Verified(fact string) { fmt.Printf("   ✓ %s\n", fact) }

func printTitle(title string) {
	if term.IsTerminal(int(os.Stdout.Fd())) && os.Getenv("NO_COLOR") == "" {
		title = "\x1b[1m" + title + "\x1b[0m"
	}
	fmt.Printf("\n%s\n", title)
}

func indent(prefix, text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if line != "" {
			lines[i] = prefix + line
		}
	}
	return strings.Join(lines, "\n")
}
