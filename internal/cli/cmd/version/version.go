// Package version implements radial version.
package version

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial version.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version of the CLI", Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			return f.Term.Show(ui.View{Data: map[string]string{"version": core.Version}, Text: "radial " + core.Version})
		},
	}
}
