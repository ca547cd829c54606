// Package resourceprovider implements radial resource-provider.
package resourceprovider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/typeregistry"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
)

// NewCommand returns radial resource-provider.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "resource-provider", Aliases: []string{"resource-providers"}, Short: "Manage resource providers (namespaces of resource types)",
	}
	c.AddCommand(providerList(f), providerShow(f), providerCreate(f), providerDelete(f))
	return c
}

func providerList(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the resource providers", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.API.Providers(ctx)
			if err != nil {
				return err
			}
			t := ui.NewTable("RESOURCE PROVIDER", "TYPES")
			for _, p := range all {
				t.Add(p.Name, strings.Join(slices.Sorted(maps.Keys(p.ResourceTypes)), ","))
			}
			return ui.ShowList(f.Term, all, t, "There are no resource providers.")
		}),
	}
	watch.AddFlag(f, c, "/resourceproviders")
	return c
}

func providerShow(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "show NAMESPACE", Aliases: []string{"get"}, Short: "Show a resource provider and its types", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeProviders),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			p, err := cp.Names.FindProvider(ctx, args[0])
			if err != nil {
				return err
			}
			return f.Term.Show(ui.View{Data: p, Table: typeregistry.Table(resolve.TypesOf(p), "(no types)")})
		}),
	}
	watch.AddFlag(f, c, "/resourceproviders")
	return c
}

func providerCreate(f *cmdutil.Factory) *cobra.Command {
	return typeregistry.WithRegistration(f, &cobra.Command{
		Use: "create -f MANIFEST", Aliases: []string{"apply"}, Short: "Register a resource provider with all types of a manifest",
		Args: cobra.NoArgs,
		Long: `Register the namespace and all types of a YAML or JSON manifest, like radial resource-type create.
The whole manifest is validated before anything is sent.`,
	})
}

func providerDelete(f *cmdutil.Factory) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAMESPACE", Aliases: []string{"rm"}, Short: "Delete a custom resource provider and its types",
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(completeProviders),
		Long: `Delete a resource provider and all of its types. If resources of these types exist, the command
fails and lists them. Use --cascade to first delete them and everything that their recipes created.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			p, err := cp.Names.FindProvider(ctx, args[0])
			if err != nil {
				return err
			}
			id := resolve.Plane.Resource(typeregistry.ProviderType, p.Name)
			removal := cmdutil.Removal{ID: id, What: fmt.Sprintf("resource provider %q", p.Name), Cascade: cascade, Yes: yes}
			return typeregistry.Remove(ctx, cp, removal, resolve.TypesOf(p)...)
		}),
	}
	cmdutil.ConfirmFlag(c, &yes)
	cmdutil.CascadeFlag(c, &cascade, "first delete all resources of the provider's types")
	return c
}

func completeProviders(ctx context.Context, r cmdutil.CompletionRequest) ([]string, error) {
	return cmdutil.FromServer(r, func(cp *cmdutil.ControlPlane) ([]arm.Provider, error) { return cp.API.Providers(ctx) },
		func(p arm.Provider) string { return p.Name })
}
