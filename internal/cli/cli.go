package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmd/bicep"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// IOStreams are the standard streams of a command line.
type IOStreams = ui.IOStreams

// Run runs one command line and returns its exit code. args[0] is the program name; if it is kubectl-radial,
// help texts use `kubectl radial`, and if it is bicep, the command line is one of the Bicep CLI.
func Run(ctx context.Context, args []string, getenv func(string) string, streams IOStreams) int {
	if filepath.Base(args[0]) == "kubectl_complete-radial" { // kubectl runs this program to complete kubectl radial.
		args = append([]string{"kubectl-radial", cobra.ShellCompRequestCmd}, args[1:]...)
	}
	f := cmdutil.NewFactory(streams, getenv)
	f.Term.Adapt(ctx, getenv)
	defer f.Close()
	if bicep.IsStandIn(args[0]) {
		return bicep.RunStandIn(ctx, f, args[1:])
	}
	o := &rootOptions{args: args}
	root := rootCommand(f, o)
	addHelp(root)
	root.SetArgs(args[1:])
	root.SetIn(f.Term.In)
	root.SetOut(f.Term.Out)
	root.SetErr(f.Term.Err)
	err := root.ExecuteContext(ctx)
	var status exit.Status
	switch {
	case err == nil:
		return exit.OK
	case errors.As(err, &status):
		return int(status)
	case errors.Is(err, exit.ErrChanges):
		return exit.Changes
	case errors.Is(err, context.Canceled) && offerCancel(ctx, f):
		return exit.Interrupted
	}
	printError(f, o.timeout, err)
	printVersionHint(ctx, f, err)
	return exit.Code(err)
}

// rootOptions are the options of the root command that no other command reads.
type rootOptions struct {
	args    []string
	timeout time.Duration
}

func rootCommand(f *cmdutil.Factory, o *rootOptions) *cobra.Command {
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
	}
	flags := root.PersistentFlags()
	flags.StringVarP(&f.Term.Output, "output", "o", "table",
		"output format: table, json, yaml, jsonpath=TEMPLATE and, where they apply, wide or name")
	flags.StringVar(&f.Context, "context", "", "context to use, as saved by radial login (default: $RADIAL_CONTEXT or the current context)")
	flags.StringVar(&f.Server, "server", "", "base URL of the control plane (default: $RADIAL_SERVER)")
	flags.StringVar(&f.Dir, "dir", "", "state directory for developer mode (default: $RADIAL_DIR or ~/.radial)")
	flags.DurationVar(&o.timeout, "timeout", 0,
		"maximum time to wait, such as 5m (0 means no limit, the default except for radial wait)")
	flags.BoolVar(&f.AllEnvironments, "all-environments", false, "allow changes outside the environment of -e or radial env switch")
	f.CompleteFlag(root, "output", cmdutil.CompleteFormats)
	f.CompleteFlag(root, "context", cmdutil.CompleteContexts)
	_ = root.MarkPersistentFlagDirname("dir") // It fails only for a flag that does not exist.
	root.SetFlagErrorFunc(invalidFlag)
	addCommands(root, f, o.args[1:])
	enforceUsage(root)
	addVersionFlag(root)
	noCandidates := f.CompleteArgs()
	visitCommands(root, func(c *cobra.Command) {
		if c.ValidArgsFunction == nil {
			c.ValidArgsFunction = noCandidates
		}
	})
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
					return exit.Usagef("%s: %w; usage: %s", c.CommandPath(), err, c.UseLine())
				}
				// A request for an empty name would reach the list of all names.
				if len(words) == 1 && words[0] == "" && args(c, nil) != nil {
					return exit.Usagef("%s: its argument is empty; usage: %s", c.CommandPath(), c.UseLine())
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
		return unknownCommand(c, words)
	}
}

// apply checks the global flags and starts the timeout.
func (o *rootOptions) apply(f *cmdutil.Factory, c *cobra.Command) error {
	if err := f.Term.SelectFormat(cmdutil.FormatsOf(c)); err != nil {
		return err
	}
	if err := input.CheckArguments(o.args[1:]); err != nil {
		return err
	}
	if o.timeout < 0 {
		return exit.Usagef("--timeout %s is negative", o.timeout)
	}
	if o.timeout > 0 {
		ctx, cancel := context.WithTimeoutCause(c.Context(), o.timeout, errTimeout)
		c.SetContext(ctx)
		f.OnClose(cancel)
	}
	return nil
}

var errTimeout = errors.New("--timeout exceeded")
