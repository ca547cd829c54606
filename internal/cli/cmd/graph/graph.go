// Package graph implements radial graph.
package graph

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/graphview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/watch"
)

// NewCommand returns radial graph.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var group string
	c := graphview.WithFormats(&cobra.Command{
		Use: "graph [NAME | app/NAME | env/NAME | ID | FILE]", Args: cobra.MaximumNArgs(2),
		Short:             "Show the resources and connections of an application, an environment, a file, or all that you may read",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example:           "  radial graph app/shop -e production\n  radial graph -e staging -o mermaid\n  radial graph shop.bicep",
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			ctx, filter := c.Context(), graphview.FilterOf(c, group)
			root := resolve.Resource{ParsedID: resolve.Plane, APIVersion: setup.GroupVersion}
			switch {
			case len(args) > 0:
				root, err = cp.Names.Lookup(ctx, filter, args, resolve.Application, resolve.Environment)
			case filter.Application != "":
				root, err = cp.Names.Lookup(ctx, filter, []string{filter.Application}, resolve.Application)
			case filter.Environment != "":
				root, err = cp.Names.FindEnvironment(ctx, filter.Group, filter.Environment)
			case filter.Group != "":
				err = exit.Usagef("--group needs an application or --environment")
			}
			if err != nil {
				return err
			}
			return graphview.Show(ctx, cp, root.ParsedID, root.APIVersion, true)
		},
	})
	f.GroupFlag(c, &group, "resource group of the application or the environment (default: search all groups)")
	graphview.AcceptFile(f, c, &group)
	c.Flag("environment").Usage = `environment to show, that of the application, or to pass as the "environment" parameter of FILE`
	c.Flag("application").Usage = `application to show, or to pass as the "application" parameter of FILE`
	watch.AddFlag(f, c, watch.AnyType)
	return c
}
