package app

import (
	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/graphview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
)

// applicationGraph returns radial app graph.
func applicationGraph(f *cmdutil.Factory, group *string) *cobra.Command {
	var health bool
	c := graphview.WithFormats(&cobra.Command{
		Use: "graph NAME|FILE", Args: cobra.ExactArgs(1),
		Short:             "Like radial graph app/NAME and radial graph FILE, in the format of Radius",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			r, err := cp.Names.Lookup(c.Context(), graphview.FilterOf(c, *group), args, resolve.Application)
			if err != nil {
				return err
			}
			return graphview.Show(c.Context(), cp, ui.GraphOptions{Root: r.ParsedID, HealthInData: health, Radius: true}, r.APIVersion)
		},
	})
	graphview.AcceptFile(f, c, group, true)
	c.Flag("environment").Usage = `environment of the application NAME, or to pass as the "environment" parameter of FILE`
	c.Flags().BoolVar(&health, "health", false, "include health in JSON and YAML output")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}
