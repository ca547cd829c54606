// Package upgrade implements radial upgrade.
package upgrade

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/upgrade"
)

// NewCommand returns radial upgrade.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "upgrade", Short: "Prepare an upgrade of Radial"}
	c.AddCommand(checkCommand(f))
	return c
}

func checkCommand(f *cmdutil.Factory) *cobra.Command {
	var from string
	var with []string
	versions, hidden := strings.Join(upgrade.Versions(), ", "), strings.Join(upgrade.HiddenTopics(), ", ")
	c := &cobra.Command{
		Use: "check", Short: "List the upgrade notes that apply to this installation", Args: cobra.NoArgs,
		Long: `Read an installation, and list what its administrator must know before upgrading it to the release of
this command. Run the new radial against the old server, as an Owner of the installation.
It changes nothing.`,
		Example: `  radial upgrade check
  radial upgrade check --with replicas,oidc`,
		PreRunE: func(*cobra.Command, []string) error {
			if from != "" && upgrade.CommitOf(from) == "" {
				return exit.Usagef("--from %q is not a release: choose one of %s", from, versions)
			}
			for _, name := range with {
				if !slices.Contains(upgrade.HiddenTopics(), name) {
					return exit.Usagef("--with %q is not a topic: choose from %s", name, hidden)
				}
			}
			return nil
		},
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			report, err := upgrade.Check(ctx, cp.Names, from, with)
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: report, Text: report.Text()})
		}),
	}
	c.Flags().StringVar(&from, "from", "", "the version that you come from: "+versions+" (default: that of the server)")
	c.Flags().StringSliceVar(&with, "with", nil, "also list the notes on what the server does not show: "+hidden)
	f.CompleteFlag(c, "from", cmdutil.OneOf(upgrade.Versions()...))
	f.CompleteFlag(c, "with", cmdutil.OneOf(upgrade.HiddenTopics()...))
	return c
}
