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
	var health, diff, exitCode bool
	var o parameterOptions
	c := withGraphFormats(&cobra.Command{
		Use: "graph NAME|FILE", Short: "Show an application's resources and their connections", Args: cobra.ExactArgs(1),
		Example: "  radial app graph shop\n  radial app graph app.bicep -o mermaid\n  radial app graph app.bicep --diff",
		RunE: func(c *cobra.Command, args []string) error {
			if exitCode && !diff {
				return usagef("--exit-code requires --diff")
			}
			if isTemplateFile(args[0]) {
				return showFileGraph(c.Context(), f, args[0], *group, o, diff, exitCode)
			}
			for _, flag := range []string{"diff", "parameters", "parameters-file", "environment", "application"} {
				if c.Flags().Changed(flag) {
					return usagef("--%s needs a .bicep, .bicepparam or .json file instead of the name %q", flag, args[0])
				}
			}
			cp, err := f.connect()
			if err != nil {
				return err
			}
			r, err := cp.names.findKind(c.Context(), applicationKind, *group, args[0])
			if err != nil {
				return err
			}
			return cp.showGraph(c.Context(), r.id, r.version, health)
		},
	})
	c.Long += `

With a .bicep, .bicepparam or .json file, show the graph that deploying it to the group (by default,
"default") would produce. This needs no server. With --diff, compare it with the deployed graph.`
	o.addFlags(c)
	o.addMembershipFlags(c)
	c.Flags().BoolVar(&diff, "diff", false, "show how the graph of FILE differs from the deployed one")
	exitCodeFlag(c, &exitCode)
	c.Flags().BoolVar(&health, "health", false, "include health in JSON and YAML output")
	return c
}

// withGraphFormats adds the output formats and the help text that the graph commands share.
func withGraphFormats(c *cobra.Command) *cobra.Command {
	c.Annotations = map[string]string{extraFormats: "text mermaid dot"}
	c.Long = c.Short + `.

Select the format with -o text (the default), json, yaml, jsonpath, name, mermaid or dot. Health is
derived from the provisioning states of a resource and of the resources that it uses, not from the
readiness of pods.`
	return c
}

// showGraph prints the graph of root. It derives health and formats the graph itself, so that it also works with
// older servers. JSON and YAML have health only if healthInData is set.
func (cp *controlPlane) showGraph(ctx context.Context, root core.ID, version string, healthInData bool) error {
	var g arm.Graph
	if err := cp.api.Action(ctx, root, "getGraph", version, nil, &g); err != nil {
		return err
	}
	return cp.term.show(graphOptions{root, healthInData}.view(cp.term, g.Resources))
}

// graphOptions say which graph a command shows, and how.
type graphOptions struct {
	root         core.ID
	healthInData bool
}

func (o graphOptions) view(term *terminal, nodes []arm.GraphResource) view {
	v := view{data: arm.Graph{Resources: orEmpty(nodes)}, watch: watchHints{graph: &o}}
	if !term.printsData() || o.healthInData {
		graph.SetHealth(o.root, nodes)
	} else {
		for i := range nodes {
			nodes[i].Health, nodes[i].HealthReason = "", ""
		}
	}
	if !term.printsData() {
		v.text = graph.Format(term.output, o.root, nodes)
	}
	return v
}
