// Package installation implements radial installation.
package installation

import (
	"cmp"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/ui"
)

// NewCommand returns radial installation.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	return &cobra.Command{
		Use: "installation", Short: "Show the installation's version and cloud settings", Args: cobra.NoArgs,
		Long: `Show the platform version and the installation's cloud provider, account and location. Any member of
an organization can view them. The KMS key name is shown only to organization owners.`,
		RunE: func(c *cobra.Command, _ []string) error {
			var i arm.Installation
			if err := f.CallProjectAPI(c.Context(), http.MethodGet, "/installation", nil, nil, &i); err != nil {
				return err
			}
			line := func(name, value string) string { return fmt.Sprintf("%-8s   %s\n", name, value) }
			text := line("platform", i.PlatformVersion)
			if i.Cloud == nil {
				return f.Term.Show(ui.View{Data: i, Text: text + line("provider", "none")})
			}
			text += line("provider", i.Cloud.Provider) + line("account", i.Cloud.Account) + line("location", i.Cloud.Location)
			if key := i.Cloud.KMSKey; key != nil {
				text += line("kms key", cmp.Or(*key, "none"))
			}
			return f.Term.Show(ui.View{Data: i, Text: text})
		},
	}
}
