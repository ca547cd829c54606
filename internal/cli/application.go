package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/core"
)

func applicationCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "app", Aliases: []string{"application", "apps", "applications"}, Short: "Manage applications and show their graphs",
	}
	group := c.PersistentFlags().StringP("group", "g", "", "resource group (default: all groups)")
	c.AddCommand(applicationList(f, group), applicationShow(f, group), applicationGraph(f, group), applicationDelete(f, group))
	return c
}

func applicationList(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the applications of all groups", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := cp.names.listKind(ctx, applicationKind, *group)
			if err != nil {
				return err
			}
			t := newTable("APPLICATION", "ENVIRONMENT", "GROUP", "STATE").withWide("TYPE", "ID")
			for _, r := range all {
				t.add(r.Name, nameFromID(stringAt(r.Properties, "environment")), groupFromID(r.ID), state(r), r.Type, r.ID)
			}
			return showList(f.term, all, t, "There are no applications yet.")
		}),
	}
}

func applicationShow(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Short: "Show an application", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			return f.term.showResource(r.Resource)
		}),
	}
}

func applicationDelete(f *factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete an application and everything in it", Args: cobra.ExactArgs(1),
		Long: `Delete an application, all of its resources, and everything that their recipes created.

A resource adopted from a cluster is created again as long as its Kubernetes object requests it.
Remove the object or its annotations instead.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			what := fmt.Sprintf("application %q", r.Name)
			return cp.removeWith(ctx, removal{
				id: r.id, version: r.version, what: what, cascade: cascade, yes: yes, countDependents: countMembers(cp.names, plane, r.id, core.ID{}),
			})
		}),
	}
	confirmFlag(c, &yes)
	c.Flags().BoolVar(&cascade, "cascade", true, "delete the application's resources first; if false, only an empty application is deleted")
	return c
}
