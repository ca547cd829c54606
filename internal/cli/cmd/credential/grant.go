package credential

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/extension/cloudauth"
)

// grantFlags select the environment of a grant.
type grantFlags struct {
	environment, group string
	allowTemplates     bool
}

func (o *grantFlags) addTo(f *cmdutil.Factory, c *cobra.Command, usage string) {
	f.EnvironmentFlag(c, &o.environment, usage)
	f.GroupFlag(c, &o.group, "resource group of the environment (default: search all groups)")
}

func (o *grantFlags) addAllowTemplates(c *cobra.Command) {
	c.Flags().BoolVar(&o.allowTemplates, "allow-templates", false,
		"let the environment's Contributors deploy any Azure resource with it in their own templates, as its Owners may")
}

func (o *grantFlags) find(ctx context.Context, cp *cmdutil.ControlPlane) (resolve.Resource, error) {
	return cp.Names.FindEnvironment(ctx, o.group, o.environment)
}

func (o *grantFlags) request(environment resolve.Resource) arm.CredentialGrant {
	return arm.CredentialGrant{Environment: environment.ParsedID.String(), AllowTemplates: o.allowTemplates}
}

// warnOfAccount warns if an environment names another AWS account than that of the role which it has just got.
func warnOfAccount(f *cmdutil.Factory, credential arm.Credential, environment resolve.Resource) {
	properties, _ := json.Marshal(environment.Properties) // They were decoded from JSON.
	known := cloudauth.KnownFrom(arm.CloudIdentity{Credentials: []arm.Credential{credential}})
	for _, warning := range known.Contradictions(core.Resource{Properties: properties}) {
		f.Term.PrintLine(ui.Printable("Warning: " + warning + "."))
	}
}

func grantCommand(f *cmdutil.Factory) *cobra.Command {
	var name string
	var o grantFlags
	c := &cobra.Command{
		Use: "grant CLOUD -e ENVIRONMENT", Short: "Let an environment use a credential",
		Long: `Let an environment use a credential, and print what the cloud must trust. The environment's recipes get
the identity, and so does everybody who may change them. The grant ends when the environment is deleted.`,
		Example: "  radial credential grant aws -e prod",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			environment, err := o.find(ctx, cp)
			if err != nil {
				return err
			}
			credential, err := cp.API.GrantCredential(ctx, args[0], name, o.request(environment))
			if err != nil {
				return err
			}
			warnOfAccount(f, credential, environment)
			return show(f, credential, fmt.Sprintf("Credential %q for %s is granted to environment %q.", name, args[0], environment.Name))
		}),
	}
	selectCredential(f, c, &name)
	o.addTo(f, c, "environment that may use the credential")
	o.addAllowTemplates(c)
	cmdutil.RequireFlags(c, "environment")
	return c
}

func revokeCommand(f *cmdutil.Factory) *cobra.Command {
	var name string
	var o grantFlags
	c := &cobra.Command{
		Use: "revoke CLOUD -e ENVIRONMENT", Short: "Take a credential from an environment",
		Long: `Take a credential from an environment. Nothing in the cloud is deleted. Resources that were created with
it cannot be changed or deleted until the environment has a credential again.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			environment, err := o.find(ctx, cp)
			if err != nil {
				return err
			}
			cp.WarnOfRunningEntries(ctx, environment.ParsedID)
			credential, err := cp.API.RevokeCredential(ctx, args[0], name, environment.ParsedID)
			if err != nil {
				return err
			}
			step := "Its recipes could read the key, so replace that if you no longer trust them."
			if credential.Properties.Audience != "" {
				step = "Remove the cloud's trust in its subject too."
			}
			return f.Term.ShowResult(credential, "Credential %q for %s is revoked from environment %q. %s", name, args[0], environment.Name, step)
		}),
	}
	selectCredential(f, c, &name)
	o.addTo(f, c, "environment that loses the credential")
	cmdutil.RequireFlags(c, "environment")
	return c
}
