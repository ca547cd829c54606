package bicep

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
)

func bicepLint(f *cmdutil.Factory) *cobra.Command {
	var o compileOptions
	var strict bool
	c := &cobra.Command{
		Use: "lint FILE|FOLDER...", Short: "Check Bicep files without building them",
		Long: `Report the errors and warnings in .bicep and .bicepparam files and in their modules, each once. A
folder selects the files below it. The exit code is 1 if there is an error. The levels of linter
rules are set in bicepconfig.json.`,
		Example: `  radial bicep lint app.bicep production.bicepparam
  radial bicep lint . -o sarif > bicep.sarif`,
		RunE: func(c *cobra.Command, args []string) error {
			sources, err := o.sources(f, args, workspace.IsSource)
			if err != nil {
				return err
			}
			all, err := o.compile(c.Context(), f, sources)
			if err == nil {
				err = o.showFindings(f, all.findings, false)
			}
			if n := len(workspace.FindingSet{}.AddBriefly(all.findings)); err == nil && strict && n > 0 {
				return fmt.Errorf("found %s (--strict)", ui.Pluralize(n, "problem"))
			}
			return err
		},
	}
	o.addFlags(f, c)
	c.Flags().BoolVar(&strict, "strict", false, "exit with 1 after any diagnostic, not only after an error")
	return c
}
