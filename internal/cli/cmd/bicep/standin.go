package bicep

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/core"
)

// bicepVersion is the release of Bicep whose language and commands Radial follows. Callers compare it with the lowest
// release that they support.
const bicepVersion = "0.46.0"

// unsupportedCommands are the commands of the Bicep CLI that Radial does not have.
var unsupportedCommands = [...]string{
	"console", "decompile", "decompile-params", "deploy", "docs", "jsonrpc", "local-deploy", "snapshot", "teardown", "test", "what-if",
}

// IsStandIn reports whether a program has one of the names under which other tools run the Bicep CLI.
func IsStandIn(program string) bool {
	name := strings.TrimSuffix(strings.ToLower(filepath.Base(program)), ".exe")
	return name == "bicep" || name == "rad-bicep"
}

// RunStandIn runs a command line of the Bicep CLI, and returns its exit code, which is 1 for every failure.
func RunStandIn(ctx context.Context, f *cmdutil.Factory, args []string) int {
	f.AsBicep, f.Term.Output = true, "table"
	err := runStandIn(ctx, f, args)
	var status exit.Status
	switch {
	case err == nil:
		return exit.OK
	case errors.As(err, &status):
		return int(status)
	case errors.Is(err, context.Canceled):
		return exit.Interrupted
	case errors.Is(err, exit.ErrChanges):
		return exit.Failed
	}
	fmt.Fprintln(f.Term.Err, err)
	return exit.Failed
}

func runStandIn(ctx context.Context, f *cmdutil.Factory, args []string) error {
	if len(args) > 0 && slices.Contains(unsupportedCommands[:], args[0]) {
		return fmt.Errorf("this binary is Radial emulating Bicep, and does not support the command %q: use Microsoft's Bicep CLI", args[0])
	}
	root := &cobra.Command{
		Use: "bicep", Long: "This is Radial's Bicep compiler, which answers the commands of the Bicep CLI " + bicepVersion + ".",
		SilenceErrors: true, SilenceUsage: true, CompletionOptions: cobra.CompletionOptions{DisableDefaultCmd: true},
		RunE: func(*cobra.Command, []string) error { return errors.New("no command is given (see bicep --help)") },
	}
	addCommands(root, f)
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		return fmt.Errorf("%w; this binary is Radial emulating Bicep (see %s --help)", err, c.CommandPath())
	})
	root.SetArgs(append([]string{}, args...)) // For nil, cobra would read the arguments of the process.
	root.SetIn(f.Term.In)
	root.SetOut(f.Term.Out)
	root.SetErr(f.Term.Err)
	return root.ExecuteContext(ctx)
}

// addVersionFlag adds --version. Its line has the form of the Bicep CLI, in which callers read the first version.
func addVersionFlag(c *cobra.Command) {
	requested := c.Flags().BoolP("version", "v", false, "print the release of Bicep that the compiler follows")
	c.PreRunE = func(c *cobra.Command, _ []string) error {
		if !*requested {
			return nil
		}
		if _, err := fmt.Fprintf(c.OutOrStdout(), "Bicep CLI version %s (radial %s)\n", bicepVersion, core.Version); err != nil {
			return err
		}
		return exit.Status(exit.OK)
	}
}
