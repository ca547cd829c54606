// Package graph implements radial graph, radial app graph and radial env graph.
package graph

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial graph.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var group string
	c := withGraphFormats(&cobra.Command{
		Use: "graph [NAME | app/NAME | env/NAME | ID | FILE]", Args: cobra.MaximumNArgs(2),
		Short:             "Show the resources and connections of an application, an environment, a file, or all that you may read",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example:           "  radial graph app/shop -e production\n  radial graph -e staging -o mermaid\n  radial graph shop.bicep",
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			ctx, filter := c.Context(), filterOf(c, group)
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
			return showGraph(ctx, cp, root.ParsedID, root.APIVersion, true)
		},
	})
	f.GroupFlag(c, &group, "resource group of the application or the environment (default: search all groups)")
	acceptFile(f, c, &group)
	c.Flag("environment").Usage = `environment to show, that of the application, or to pass as the "environment" parameter of FILE`
	c.Flag("application").Usage = `application to show, or to pass as the "application" parameter of FILE`
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// filterOf returns the filter of a command whose flags [acceptFile] has added.
func filterOf(c *cobra.Command, group string) resolve.Filter {
	return resolve.Filter{
		Group: group, Environment: c.Flag("environment").Value.String(), Application: c.Flag("application").Value.String(), ReadOnly: true,
	}
}

// NewEnvironmentCommand returns radial env graph.
func NewEnvironmentCommand(f *cmdutil.Factory, group *string) *cobra.Command {
	c := withGraphFormats(&cobra.Command{
		Use: "graph [NAME]", Short: "Like radial graph env/NAME", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Environment)),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindEnvironment(ctx, *group, cmp.Or(args...))
			if err != nil {
				return err
			}
			return showGraph(ctx, cp, r.ParsedID, r.APIVersion, true)
		}),
	})
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// NewApplicationCommand returns radial app graph.
func NewApplicationCommand(f *cmdutil.Factory, group *string) *cobra.Command {
	var health bool
	c := withGraphFormats(&cobra.Command{
		Use: "graph NAME|FILE", Short: "Like radial graph app/NAME and radial graph FILE", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			r, err := cp.Names.Lookup(c.Context(), filterOf(c, *group), args, resolve.Application)
			if err != nil {
				return err
			}
			return showGraph(c.Context(), cp, r.ParsedID, r.APIVersion, health)
		},
	})
	acceptFile(f, c, group, "application")
	c.Flag("environment").Usage = `environment of the application NAME, or to pass as the "environment" parameter of FILE`
	c.Flags().BoolVar(&health, "health", false, "include health in JSON and YAML output")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// withGraphFormats adds the output formats and the help text that the graph commands share.
func withGraphFormats(c *cobra.Command) *cobra.Command {
	c.Annotations = cmdutil.Formats("text", "mermaid", "dot", "name")
	c.Long = c.Short + `.

Select the format with -o text (the default), json, yaml, jsonpath, name, mermaid or dot. Health is
the same as in the dashboard: it covers a resource's provisioning state, its pods and all that it
uses. JSON and YAML write Provisioned for Ready.`
	return c
}

// showGraph prints the graph of root. JSON and YAML have health only if healthInData is set.
func showGraph(ctx context.Context, cp *cmdutil.ControlPlane, root core.ID, version string, healthInData bool) error {
	o := ui.GraphOptions{Root: root, HealthInData: healthInData}
	g, err := cp.API.Graph(ctx, root, version, o.ShowsHealth(cp.Term))
	if err != nil {
		return err
	}
	return cp.Term.Show(o.View(cp.Term, g.Resources))
}
