package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
)

func applicationCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "app", Aliases: []string{"application", "apps", "applications"}, Short: "Applications and their graphs"}
	group := c.PersistentFlags().StringP("group", "g", "", "resource group (all groups unless set)")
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
			t := newTable("APPLICATION", "ENVIRONMENT", "GROUP", "STATE")
			for _, r := range all {
				t.add(r.Name, nameIn(text(r.Properties, "environment")), groupIn(r.ID), state(r))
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

func applicationGraph(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "graph NAME", Short: "Show what an application consists of, and how it is connected", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			var g arm.Graph
			if err := cp.api.Action(ctx, r.id, "getGraph", r.version, nil, &g); err != nil {
				return err
			}
			g.Resources = orEmpty(g.Resources)
			return f.term.show(view{data: g, text: graphText(r.Name, g)})
		}),
	}
}

func applicationDelete(f *factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete an application and everything in it", Args: cobra.ExactArgs(1),
		Long: `Deletes an application with every resource that belongs to it, and what their recipes made.

What was adopted from a cluster comes back as long as its object there asks for it: take the annotations
or the objects away instead.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			what := fmt.Sprintf("application %q", r.Name)
			return cp.removeWith(ctx, removal{
				id: r.id, version: r.version, what: what, cascade: cascade, yes: yes, users: countMembers(cp.names, plane, r.id, core.ID{}),
			})
		}),
	}
	confirmFlag(c, &yes)
	c.Flags().BoolVar(&cascade, "cascade", true, "delete what belongs to it first; with =false an application that holds anything stays")
	return c
}
