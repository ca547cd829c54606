// Package credential implements radial credential.
package credential

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// defaultName is the name of the only credential that rad knows.
const defaultName = "default"

// NewCommand returns radial credential.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "credential", Aliases: []string{"credentials"}, Short: "Manage the credentials with which environments sign in to clouds",
		Long: `Manage the credentials with which environments sign in to Azure (azure), AWS (aws) and Google Cloud
(gcp). A credential serves only the environments that it is granted to. These commands need the role
Owner for the whole installation.`,
	}
	c.AddCommand(registerCommand(f), listCommand(f), showCommand(f), grantCommand(f), revokeCommand(f), unregisterCommand(f))
	return c
}

func listCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the credentials and their environments", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			var all []arm.Credential
			t := ui.NewTable("CLOUD", "NAME", "KIND", "IDENTITY", "ENVIRONMENTS").WithWide("TENANT", "AUDIENCE")
			for _, cloud := range arm.Clouds() {
				found, err := cp.API.Credentials(ctx, cloud)
				if err != nil {
					return err
				}
				for _, credential := range found {
					p := credential.Properties
					t.Add(cloud, credential.Name, p.Kind, ui.CredentialPrincipal(p), strings.Join(environments(p), ","), p.TenantID, p.Audience)
				}
				all = append(all, found...)
			}
			return ui.ShowList(f.Term, all, t, "There are no credentials. Add one with radial credential register.")
		}),
	}
	watch.AddFlag(f, c, "")
	return c
}

func showCommand(f *cmdutil.Factory) *cobra.Command {
	var name string
	c := &cobra.Command{
		Use: "show CLOUD", Short: "Show a credential, and what the cloud must trust for its environments",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			credential, err := cp.API.Credential(ctx, args[0], name)
			if err != nil {
				return err
			}
			return show(f, credential, "")
		}),
	}
	selectCredential(f, c, &name)
	watch.AddFlag(f, c, "")
	return c
}

func unregisterCommand(f *cmdutil.Factory) *cobra.Command {
	var name string
	var yes bool
	c := &cobra.Command{
		Use: "unregister CLOUD", Short: "Delete a credential and its grants",
		Long: `Delete a credential and its grants. Nothing in the cloud is deleted. Resources that were created with it
cannot be changed or deleted until their environment has a credential again.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			credential, err := cp.API.Credential(ctx, args[0], name)
			if err != nil {
				return err
			}
			for _, g := range credential.Properties.Grants {
				if environment, err := core.ParseID(g.Environment); err == nil {
					cp.WarnOfRunningEntries(ctx, environment)
				}
			}

			question := fmt.Sprintf("Unregister the credential %q for %s", name, args[0])
			if users := environments(credential.Properties); len(users) > 0 {
				question += ", which is granted to " + strings.Join(users, ", ")
			}
			if err := f.Term.Confirm(yes, question+"?"); err != nil {
				return err
			}
			if err := cp.API.UnregisterCredential(ctx, args[0], name); err != nil {
				return err
			}
			return f.Term.ShowResult(cmdutil.DeleteResult{ID: credential.ID, Deleted: true}, "Credential %q for %s is unregistered.", name, args[0])
		}),
	}
	selectCredential(f, c, &name)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

// selectCredential adds the argument CLOUD and the flag --name.
func selectCredential(f *cmdutil.Factory, c *cobra.Command, name *string) {
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) == 1 && !slices.Contains(arm.Clouds(), args[0]) {
			return fmt.Errorf("unknown cloud %.40q: use %s", args[0], strings.Join(arm.Clouds(), ", "))
		}
		return cmp.Or(cobra.ExactArgs(1)(c, args), checkName(*name))
	}
	c.ValidArgsFunction = f.CompleteArgs(cmdutil.OneOf(arm.Clouds()...))
	nameFlag(c, name)
}

func nameFlag(c *cobra.Command, name *string) {
	c.Flags().StringVar(name, "name", defaultName, "name of the credential among those of its cloud")
}

// checkName rejects a name that would address another route.
func checkName(name string) error {
	if name == "" || strings.ContainsAny(name, "/.?#%") {
		return exit.Usagef("invalid credential name %.70q: use at most 63 letters, digits and dashes", name)
	}
	return nil
}

func environmentName(id string) string { return ui.GroupFromID(id) + "/" + ui.NameFromID(id) }

func environments(p arm.CredentialProperties) (names []string) {
	for _, g := range p.Grants {
		names = append(names, environmentName(g.Environment))
	}
	return names
}

// show prints a credential below a message, which may be empty.
func show(f *cmdutil.Factory, c arm.Credential, message string) error {
	p := c.Properties
	text := ui.Fields("Name", c.Name, "Cloud", p.Cloud, "Kind", p.Kind, "Identity", ui.CredentialPrincipal(p), "Tenant", p.TenantID,
		"Provider", p.Provider, "Issuer", p.Issuer, "Audience", p.Audience)
	t := ui.NewTable("ENVIRONMENT", "TEMPLATES OF")
	if p.Audience != "" {
		t = ui.NewTable("ENVIRONMENT", "TEMPLATES OF", "SUBJECT")
	}
	for _, g := range p.Grants {
		users := "Owners"
		if g.AllowTemplates {
			users = "Contributors"
		}
		t.Add([]string{environmentName(g.Environment), users, g.Subject}[:len(t.Columns)]...)
	}
	grants := t.String()
	if len(p.Grants) == 0 {
		grants = "It is granted to no environment. Grant it with: radial credential grant " + p.Cloud
		if c.Name != defaultName {
			grants += " --name " + c.Name
		}
		grants += " -e ENVIRONMENT"
	}
	return f.Term.Show(ui.View{Data: c, Text: strings.TrimSpace(message + "\n\n" + strings.TrimRight(text, "\n") + "\n\n" + grants)})
}
