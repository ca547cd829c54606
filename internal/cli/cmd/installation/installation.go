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
		Use: "installation", Short: "Show the version and the cloud account that services use", Args: cobra.NoArgs,
		Long: `Show the platform version, and the cloud provider, account and location in which services get their
resources. Any member of an organization can view them. Only its owners see the name of the KMS key.

This command installs nothing, and needs the optional services. To check an installation, use radial
doctor. To make one, use the Helm chart and radial init, or radial dev start.`,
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
