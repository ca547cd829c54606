// Package cli is Radial's command line. Each command is a function that takes the [factory] and keeps its flags in
// its own variables. The factory has the [terminal], which prints results and progress, and connects to the
// [controlPlane], whose [resolver] turns the names that users type into ids.
//
// # Exit codes
//
//	0  success
//	1  failure; standard error describes the cause and the next step
//	2  invalid usage
//	3  the server cannot be reached
//	4  the named object does not exist
//	5  a preview with --exit-code found changes
//	130  interrupted
package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/core"
)

// Exit codes.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnreachable = 3
	exitNotFound    = 4
	exitChanges     = 5
	exitInterrupted = 130
)

// Run runs one command line and returns its exit code. args[0] is the program name; if it is kubectl-radial,
// help texts use `kubectl radial`.
func Run(ctx context.Context, args []string, getenv func(string) string, streams IOStreams) int {
	if filepath.Base(args[0]) == "kubectl_complete-radial" { // kubectl runs this program to complete kubectl radial.
		args = append([]string{"kubectl-radial", cobra.ShellCompRequestCmd}, args[1:]...)
	}
	f := newFactory(streams, getenv)
	f.term.adapt(ctx, getenv)
	defer f.close()
	o := &rootOptions{args: args}
	root := rootCommand(f, o)
	root.SetArgs(args[1:])
	root.SetIn(f.term.In)
	root.SetOut(f.term.Out)
	root.SetErr(f.term.Err)
	command, err := root.ExecuteContextC(ctx)
	switch {
	case err == nil:
		return exitOK
	case errors.Is(err, errChanges):
		return exitChanges
	case errors.Is(err, context.Canceled) && offerCancel(ctx, f):
		return exitInterrupted
	}
	printError(f, o.timeout, withLoginHint(command, err))
	return exitCode(err)
}

// rootOptions are the options of the root command that no other command reads.
type rootOptions struct {
	args    []string
	timeout time.Duration
}

// usageError reports invalid arguments or flags.
type usageError struct{ error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

func rootCommand(f *factory, o *rootOptions) *cobra.Command {
	name := "radial"
	if filepath.Base(o.args[0]) == "kubectl-radial" {
		name = "kubectl radial"
	}
	root := &cobra.Command{
		Use:   "radial",
		Short: "Adopt, provision and connect applications",
		Long: `Radial tracks your applications: their workloads, their dependencies and the connections between
them. It provisions dependencies with recipes and connects them to the workloads in your existing
Helm charts and manifests.

Commands select a control plane in this order:
  1. the --context, --server or --dir flag
  2. the RADIAL_SERVER, RADIAL_CONTEXT or RADIAL_DIR environment variable
  3. the current context (see radial login)
  4. developer mode in ~/.radial (see radial dev)`,
		SilenceErrors:     true,
		SilenceUsage:      true,
		Annotations:       map[string]string{cobra.CommandDisplayNameAnnotation: name},
		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return o.apply(f, c) },
		PersistentPostRun: func(c *cobra.Command, _ []string) { warnOfOverride(f, c) },
	}
	flags := root.PersistentFlags()
	flags.StringVarP(&f.term.output, "output", "o", "table",
		"output format: table, json, yaml, jsonpath=TEMPLATE and, where they apply, wide or name")
	flags.StringVar(&f.context, "context", "", "context to use, as saved by radial login (default: $RADIAL_CONTEXT or the current context)")
	flags.StringVar(&f.server, "server", "", "base URL of the control plane (default: $RADIAL_SERVER)")
	flags.StringVar(&f.dir, "dir", "", "state directory for developer mode (default: $RADIAL_DIR or ~/.radial)")
	flags.DurationVar(&o.timeout, "timeout", 0,
		"maximum time to wait, such as 5m (0 means no limit, the default except for radial wait)")
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return usagef("%w (see %s --help)", err, c.CommandPath())
	})
	addCommands(root, f, o.args[1:])
	groupCommands(root)
	enforceUsage(root)
	addVersionFlag(root)
	visitCommands(root, func(c *cobra.Command) {
		if hasTrait(c, watchable) {
			addWatchFlag(f, c)
		}
	})
	if isCompletionRequest(o.args[1:]) {
		addCompletions(root, f)
	}
	return root
}

// addVersionFlag replaces cobra's own flag, whose output only a template can change. If a program can run a template,
// the linker must keep every exported method, which makes this one a third larger.
func addVersionFlag(root *cobra.Command) {
	requested := root.Flags().BoolP("version", "v", false, "version for "+root.DisplayName())
	prepare, run := root.PersistentPreRunE, root.RunE
	root.PersistentPreRunE = func(c *cobra.Command, words []string) error {
		if *requested {
			return nil
		}
		return prepare(c, words)
	}
	root.RunE = func(c *cobra.Command, words []string) error {
		if !*requested {
			return run(c, words)
		}
		_, err := fmt.Fprintln(c.OutOrStdout(), "radial", core.Version)
		return err
	}
}

// isGroup reports whether c only has subcommands, and takes no arguments of its own.
func isGroup(c *cobra.Command) bool {
	return c.HasSubCommands() && (c.Use == c.Name() || !c.HasParent())
}

// enforceUsage turns invalid arguments and unknown subcommands of c and its descendants into usage errors. For
// an unknown subcommand it suggests similar ones.
func enforceUsage(c *cobra.Command) {
	for _, sub := range c.Commands() {
		enforceUsage(sub)
	}
	if !isGroup(c) {
		if args := c.Args; args != nil {
			c.Args = func(c *cobra.Command, words []string) error {
				if err := args(c, words); err != nil {
					return usagef("%s: %w; usage: %s", c.CommandPath(), err, c.UseLine())
				}
				return nil
			}
		}
		return
	}
	c.Args = cobra.ArbitraryArgs
	c.SuggestionsMinimumDistance = 2
	c.RunE = func(c *cobra.Command, words []string) error {
		if len(words) == 0 {
			return c.Help()
		}
		hint := ""
		if similar := c.SuggestionsFor(words[0]); len(similar) > 0 {
			hint = "; did you mean " + strings.Join(similar, " or ") + "?"
		}
		return usagef("%s: unknown command %q%s (see %s --help)", c.CommandPath(), words[0], hint, c.CommandPath())
	}
}

// apply checks the global flags and starts the timeout.
func (o *rootOptions) apply(f *factory, c *cobra.Command) error {
	if err := f.term.selectFormat(c); err != nil {
		return err
	}
	if err := checkArguments(o.args[1:]); err != nil {
		return err
	}
	if o.timeout < 0 {
		return usagef("--timeout %s is negative", o.timeout)
	}
	if o.timeout > 0 {
		ctx, cancel := context.WithTimeoutCause(c.Context(), o.timeout, errTimeout)
		c.SetContext(ctx)
		f.onClose(cancel)
	}
	return nil
}

var errTimeout = errors.New("--timeout exceeded")

func exitCode(err error) int {
	var usage usageError
	switch {
	case errors.As(err, &usage):
		return exitUsage
	case errors.Is(err, context.Canceled):
		return exitInterrupted
	case core.IsCode(err, core.CodeUnavailable):
		return exitUnreachable
	case core.IsCode(err, core.CodeNotFound):
		return exitNotFound
	default:
		return exitFailed
	}
}

// requireFlags makes the command fail with a usage error unless all of the flags are set.
func requireFlags(c *cobra.Command, flags ...string) {
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		for _, f := range flags {
			if !c.Flags().Changed(f) {
				return usagef("%s requires --%s", c.CommandPath(), strings.Join(flags, " and --"))
			}
		}
		return nil
	}
}
