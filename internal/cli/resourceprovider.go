package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
)

func resourceProviderCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "resource-provider", Aliases: []string{"resource-providers"}, Short: "Manage resource providers (namespaces of resource types)",
	}
	c.AddCommand(providerList(f), providerShow(f), providerCreate(f), providerDelete(f))
	return c
}

// typesOf returns the types of a resource provider, sorted by name.
func typesOf(p arm.Provider) []resourceType {
	var types []resourceType
	for _, name := range sortedKeys(p.ResourceTypes) {
		types = append(types, resourceType{Name: p.Name + "/" + name, ResourceType: p.ResourceTypes[name]})
	}
	return types
}

func providerList(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the resource providers", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := cp.api.Providers(ctx)
			if err != nil {
				return err
			}
			t := newTable("RESOURCE PROVIDER", "TYPES")
			for _, p := range all {
				t.add(p.Name, strings.Join(sortedKeys(p.ResourceTypes), ","))
			}
			return showList(f.term, all, t, "There are no resource providers.")
		}),
	}
}

func providerShow(f *factory) *cobra.Command {
	return &cobra.Command{
		Use: "show NAMESPACE", Aliases: []string{"get"}, Short: "Show a resource provider and its types", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			p, err := cp.names.findProvider(ctx, args[0])
			if err != nil {
				return err
			}
			return f.term.show(view{data: p, table: typeTable(typesOf(p), "(no types)")})
		}),
	}
}

func providerCreate(f *factory) *cobra.Command {
	return registerCommand(f, &cobra.Command{
		Use: "create -f MANIFEST", Aliases: []string{"apply"}, Short: "Register a resource provider with all types of a manifest",
		Args: cobra.NoArgs,
		Long: `Register the namespace and all types of a YAML or JSON manifest, like radial resource-type create.
The whole manifest is validated before anything is sent.`,
	})
}

func providerDelete(f *factory) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAMESPACE", Aliases: []string{"rm"}, Short: "Delete a custom resource provider and its types",
		Args: cobra.ExactArgs(1),
		Long: `Delete a resource provider and all of its types. If resources of these types exist, the command
fails and lists them. Use --cascade to first delete them and everything that their recipes created.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			p, err := cp.names.findProvider(ctx, args[0])
			if err != nil {
				return err
			}
			return cp.removeWith(ctx, removal{
				id: plane.Resource(providerType, p.Name), version: setup.GroupVersion, what: fmt.Sprintf("resource provider %q", p.Name),
				cascade: cascade, yes: yes, countDependents: countOfTypes(cp.names, typesOf(p)...),
			})
		}),
	}
	confirmFlag(c, &yes)
	cascadeFlag(c, &cascade, "first delete all resources of the provider's types")
	return c
}
