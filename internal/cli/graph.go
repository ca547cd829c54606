package cli

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/controlplane/graph"
	"github.com/radial-project/radial/internal/core"
)

func installationGraph(f *factory) *cobra.Command {
	return withGraphFormats(&cobra.Command{
		Use: "graph", Short: "Show all resources that you may read and their connections", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			return cp.showGraph(ctx, plane, setup.GroupVersion, true)
		}),
	})
}

func environmentGraph(f *factory, group *string) *cobra.Command {
	return withGraphFormats(&cobra.Command{
		Use: "graph [NAME]", Short: "Show an environment's resources and their connections", Args: cobra.MaximumNArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findEnvironment(ctx, *group, cmp.Or(args...))
			if err != nil {
				return err
			}
			return cp.showGraph(ctx, r.id, r.version, true)
		}),
	})
}

func applicationGraph(f *factory, group *string) *cobra.Command {
	var health bool
	c := withGraphFormats(&cobra.Command{
		Use: "graph NAME", Short: "Show an application's resources and their connections", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := cp.names.findKind(ctx, applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			return cp.showGraph(ctx, r.id, r.version, health)
		}),
	})
	c.Flags().BoolVar(&health, "health", false, "include health in JSON and YAML output")
	return c
}

// withGraphFormats adds the output formats and the help text that the graph commands share.
func withGraphFormats(c *cobra.Command) *cobra.Command {
	c.Annotations = map[string]string{extraFormats: "text mermaid dot"}
	c.Long = c.Short + `.

Select the format with -o text (the default), json, yaml, mermaid or dot. Health is derived from the
provisioning states of a resource and of the resources that it uses, not from the readiness of pods.`
	return c
}

// showGraph prints the graph of root. It derives health and formats the graph itself, so that it also works with
// older servers. JSON and YAML have health only if healthInData is set.
func (cp *controlPlane) showGraph(ctx context.Context, root core.ID, version string, healthInData bool) error {
	var g arm.Graph
	if err := cp.api.Action(ctx, root, "getGraph", version, nil, &g); err != nil {
		return err
	}
	g.Resources = orEmpty(g.Resources)
	asData := cp.term.output == "json" || cp.term.output == "yaml"
	if !asData || healthInData {
		graph.SetHealth(root, g.Resources)
	}
	if asData {
		return cp.term.show(view{data: g})
	}
	return cp.term.show(view{text: graph.Format(cp.term.output, root, g.Resources)})
}
