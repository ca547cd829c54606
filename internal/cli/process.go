package cli

import (
	"os"

	"golang.org/x/term"
)

// Main runs the command line of this process with its streams, environment and signals, and returns the exit code.
func Main() int {
	stderr := int(os.Stderr.Fd())
	isTerminal := term.IsTerminal(stderr)
	return Run(withSignals(), os.Args, os.Getenv, IOStreams{
		In:          os.Stdin,
		Out:         os.Stdout,
		Err:         os.Stderr,
		Interactive: isTerminal && term.IsTerminal(int(os.Stdin.Fd())),
		Terminal:    isTerminal,
		OutTerminal: term.IsTerminal(int(os.Stdout.Fd())),
		Width: func() int {
			width, _, _ := term.GetSize(stderr)
			return width
		},
	})
}
