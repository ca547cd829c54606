// Package bicep implements radial bicep, and the stand-in for the Bicep CLI that the program is under that name.
package bicep

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
)

// NewCommand returns radial bicep.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "bicep", Short: "Compile, check and publish Bicep files",
		Long: `Radial has its own Bicep compiler. The commands deploy, validate, stack and recipe take .bicep and
.bicepparam files directly, so you need to build a file only if you want its JSON.
Linked under the name bicep, this binary emulates the Bicep CLI.

These environment variables apply wherever Bicep is compiled:
  RADIAL_BICEP_ROOT        directory outside of which no file is read (default: the Git repository)
  RADIAL_BICEP_CACHE       directory for downloads (default: radial/bicep in your cache directory)
  RADIAL_BICEP_PLAIN_HTTP  registries to contact without TLS, separated by commas`,
	}
	addCommands(c, f)
	return c
}

// addCommands adds what radial bicep shares with the stand-in for the Bicep CLI.
func addCommands(c *cobra.Command, f *cmdutil.Factory) {
	c.AddCommand(bicepBuild(f), bicepBuildParams(f), bicepGenerateParams(f), bicepLint(f), bicepFormat(f),
		bicepRestore(f), bicepPublish(f), bicepPublishExtension(f), bicepLSP(f))
	addVersionFlag(c)
}
