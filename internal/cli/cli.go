// Package cli is Radial's command line. Each command is a function that takes the [factory] and keeps its flags in
// its own variables. The factory has the [terminal], which prints results and progress, and connects to the
// [controlPlane], whose [resolver] turns the names that users type into ids.
//
// # Exit codes
//
//	0  done
//	1  it failed; standard error says what happened, to what, and what to do next
//	2  the command line cannot be meant
//	3  the server cannot be reached
//	4  what was named does not exist
//	130  interrupted
package cli

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/login"
	"github.com/radial-project/radial/internal/core"
)

// Exit codes.
const (
	exitOK          = 0
	exitFailed      = 1
	exitUsage       = 2
	exitUnreachable = 3
	exitNotFound    = 4
	exitInterrupted = 130
)

// Run runs one command line and returns its exit code. The first of args is the program's name: if that is
// kubectl-radial, help texts say `kubectl radial`.
func Run(ctx context.Context, args []string, getenv func(string) string, streams IOStreams) int {
	streams.Err = printableWriter{streams.Err}
	f := newFactory(streams, getenv)
	defer f.close()
	o := &rootOptions{args: args}
	root := rootCommand(f, o)
	root.SetArgs(args[1:])
	root.SetIn(streams.In)
	root.SetOut(streams.Out)
	root.SetErr(streams.Err)
	command, err := root.ExecuteContextC(ctx)
	if err == nil {
		return exitOK
	}
	explain(f, o.timeout, withLoginHint(command, err))
	return exitCode(err)
}

// rootOptions are the options of the root command that no other command reads.
type rootOptions struct {
	args    []string
	timeout time.Duration
}

// usageError is a command line that cannot be meant.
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
		Long: `Radial keeps the catalogue of your applications: what runs, what it depends on, and how the two are
connected. It provisions dependencies by recipes and connects workloads that stay in your Helm charts
and manifests.

Commands speak to the control plane that --context, --server or --dir names, else to that of RADIAL_SERVER,
RADIAL_CONTEXT or RADIAL_DIR, else to the current context (see radial login), else to the one that runs on
~/.radial (see radial dev).`,
		SilenceErrors:     true,
		SilenceUsage:      true,
		Annotations:       map[string]string{cobra.CommandDisplayNameAnnotation: name},
		PersistentPreRunE: func(c *cobra.Command, _ []string) error { return o.apply(f, c) },
		PersistentPostRun: func(c *cobra.Command, _ []string) { warnOfOverride(f, c) },
		Version:           core.Version,
	}
	flags := root.PersistentFlags()
	flags.StringVarP(&f.term.output, "output", "o", "table", "how to show results: table, json or yaml")
	flags.StringVar(&f.context, "context", "", "control plane to use, as radial login named it (RADIAL_CONTEXT, else the current one)")
	flags.StringVar(&f.server, "server", "", "base URL of the control plane (RADIAL_SERVER)")
	flags.StringVar(&f.dir, "dir", "", "state directory of developer mode (RADIAL_DIR, else ~/.radial)")
	flags.DurationVar(&o.timeout, "timeout", 0,
		"give up waiting after this time, such as 5m (0: never, which is the default except for radial wait)")
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return usagef("%w (%s --help lists the flags)", err, c.CommandPath())
	})
	root.AddCommand(devCommand(f), initCommand(f), deployCommand(f), stackCommand(f), environmentCommand(f),
		groupCommand(f), applicationCommand(f),
		resourceCommand(f), resourceTypeCommand(f), recipeCommand(f), resourceProviderCommand(f), recipePackCommand(f), operationCommand(f),
		waitCommand(f), installationCommand(f), organizationsCommand(f), projectsCommand(f), servicesCommand(f),
		roleCommand(f), keysetCommand(f), auditCommand(f), serverCommand(f), versionCommand(f))
	root.AddCommand(login.Commands(f.getenv, func(data any, text string, columns []string, rows [][]string) error {
		return f.term.show(view{data: data, text: text, table: table{columns: columns, rows: rows}})
	})...)
	root.SetVersionTemplate("radial {{.Version}}\n")
	groupCommands(root)
	strict(root)
	return root
}

// strict makes a command that only groups others refuse a word it does not know, with the closest ones.
func strict(c *cobra.Command) {
	if !c.HasSubCommands() {
		if args := c.Args; args != nil {
			c.Args = func(c *cobra.Command, words []string) error {
				if err := args(c, words); err != nil {
					return usagef("%s: %w; it is used as: %s", c.CommandPath(), err, c.UseLine())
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
		if close := c.SuggestionsFor(words[0]); len(close) > 0 {
			hint = "; did you mean " + strings.Join(close, " or ") + "?"
		}
		return usagef("%s has no command %q%s (%s --help lists them)", c.CommandPath(), words[0], hint, c.CommandPath())
	}
	for _, sub := range c.Commands() {
		strict(sub)
	}
}

// apply checks the global flags and starts the timeout.
func (o *rootOptions) apply(f *factory, c *cobra.Command) error {
	if !slices.Contains([]string{"table", "json", "yaml"}, f.term.output) {
		return usagef("--output %q is not one of table, json, yaml", f.term.output)
	}
	if err := checkArguments(o.args[1:]); err != nil {
		return err
	}
	if o.timeout < 0 {
		return usagef("--timeout %s is negative", o.timeout)
	}
	if o.timeout > 0 {
		ctx, cancel := context.WithTimeoutCause(c.Context(), o.timeout, errGaveUp)
		c.SetContext(ctx)
		f.onClose(cancel)
	}
	return nil
}

var errGaveUp = errors.New("the time of --timeout is over")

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

// required refuses a command line without flags that the command cannot do without.
func required(c *cobra.Command, flags ...string) {
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		for _, f := range flags {
			if !c.Flags().Changed(f) {
				return usagef("%s needs --%s", c.CommandPath(), strings.Join(flags, " and --"))
			}
		}
		return nil
	}
}
