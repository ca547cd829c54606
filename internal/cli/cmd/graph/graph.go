// Package graph implements radial graph, radial app graph and radial env graph.
package graph

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/templatefile"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial graph.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	filter := resolve.Filter{ReadOnly: true}
	c := withGraphFormats(&cobra.Command{
		Use: "graph [NAME | app/NAME | env/NAME | ID]", Args: cobra.MaximumNArgs(2),
		Short:             "Show the resources and connections of an application, an environment, or all that you may read",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example:           "  radial graph\n  radial graph -e staging\n  radial graph app/shop -e production",
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) (err error) {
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
		}),
	})
	f.GroupFlag(c, &filter.Group, "resource group of the application or the environment (default: search all groups)")
	f.EnvironmentFlag(c, &filter.Environment, "environment to show, or that of the application")
	f.ApplicationFlag(c, &filter.Application, "application to show")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// NewEnvironmentCommand returns radial env graph.
func NewEnvironmentCommand(f *cmdutil.Factory, group *string) *cobra.Command {
	c := withGraphFormats(&cobra.Command{
		Use: "graph [NAME]", Short: "Show an environment's resources and their connections", Args: cobra.MaximumNArgs(1),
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
	var health, diff, exitCode bool
	var o templatefile.ParameterOptions
	c := withGraphFormats(&cobra.Command{
		Use: "graph NAME|FILE", Short: "Show an application's resources and their connections", Args: cobra.ExactArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example:           "  radial app graph shop -e production\n  radial app graph app.bicep -o mermaid\n  radial app graph app.bicep --diff",
		PreRunE: func(c *cobra.Command, args []string) error {
			if watching, _ := c.Flags().GetBool("watch"); watching && isTemplateFile(args[0]) {
				return exit.Usagef("--watch needs the name of an application instead of the file %q", args[0])
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if exitCode && !diff {
				return exit.Usagef("--exit-code requires --diff")
			}
			if isTemplateFile(args[0]) {
				return showFileGraph(c.Context(), f, args[0], *group, o, diff, exitCode)
			}
			for _, flag := range []string{"diff", "parameters", "parameters-file", "application"} {
				if c.Flags().Changed(flag) {
					return exit.Usagef("--%s needs a .bicep, .bicepparam or .json file instead of the name %q", flag, args[0])
				}
			}
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			filter := resolve.Filter{Group: *group, Environment: c.Flag("environment").Value.String(), ReadOnly: true}
			r, err := cp.Names.Lookup(c.Context(), filter, args, resolve.Application)
			if err != nil {
				return err
			}
			return showGraph(c.Context(), cp, r.ParsedID, r.APIVersion, health)
		},
	})
	c.Long += `

With a .bicep, .bicepparam or .json file, show the graph that deploying it to the group (by default,
"default") would produce. This needs no server. With --diff, compare it with the deployed graph.`
	o.AddFlags(c)
	f.LockedFlag(c)
	o.AddMembershipFlags(f, c)
	c.Flag("environment").Usage = `environment of the application NAME, or to pass as the "environment" parameter of FILE`
	c.Flags().BoolVar(&diff, "diff", false, "show how the graph of FILE differs from the deployed one")
	preview.ExitCodeFlag(c, &exitCode)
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
