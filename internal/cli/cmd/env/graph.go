package env

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/graphview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
)

// environmentGraph returns radial env graph.
func environmentGraph(f *cmdutil.Factory, group *string) *cobra.Command {
	c := graphview.WithFormats(&cobra.Command{
		Use: "graph [NAME]", Short: "Like radial graph env/NAME", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Environment)),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindEnvironment(ctx, *group, cmp.Or(args...))
			if err != nil {
				return err
			}
			return graphview.Show(ctx, cp, ui.GraphOptions{Root: r.ParsedID, HealthInData: true}, r.APIVersion)
		}),
	})
	watch.AddFlag(f, c, watch.AnyType)
	return c
}
