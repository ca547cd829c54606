// Package graph implements radial graph.
package graph

import (
	"cmp"
	"context"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/graphview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial graph.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var group, project string
	c := graphview.WithFormats(&cobra.Command{
		Use: "graph [NAME | app/NAME | env/NAME | service/NAME | ID | FILE]", Args: cobra.MaximumNArgs(2),
		Short:             "Show the resources and connections of an application, an environment, a project, a file, or all that you may read",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example: `  radial graph app/shop -e production
  radial graph -e staging -o mermaid
  radial graph -p shop
  radial graph shop.bicep`,
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			ctx, filter := c.Context(), graphview.FilterOf(c, group)
			root := resolve.Resource{ParsedID: resolve.Plane, APIVersion: setup.GroupVersion}
			project := cmp.Or(project, graphview.ProjectShorthand(c))
			service, isService := serviceIn(args)
			switch {
			case (isService || project != "") && cmp.Or(filter.Application, filter.Environment, filter.Group) != "":
				err = exit.Usagef("the graph of a project cannot be limited to an application, an environment or a group")
			case isService, project != "" && len(args) == 0:
				root, err = findProject(ctx, f, f.Project(project), service)
			case project != "":
				err = exit.Usagef("--project needs service/NAME or no argument")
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
				return cp.Names.ExplainOutline(ctx, args, err)
			}
			return graphview.Show(ctx, cp, root.ParsedID, root.APIVersion, true)
		},
	})
	f.GroupFlag(c, &group, "resource group of the application or the environment (default: search all groups)")
	f.ServiceProjectFlag(c, &project, "")
	graphview.AcceptFile(f, c, &group)
	c.Flag("environment").Usage = `environment to show, that of the application, or to pass as the "environment" parameter of FILE`
	c.Flag("application").Usage = `application to show, or to pass as the "application" parameter of FILE`
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// serviceIn returns the service that the arguments name, if they name one.
func serviceIn(args []string) (name string, ok bool) {
	if len(args) == 0 {
		return "", false
	}
	ref, err := resolve.Parse(args...)
	return ref.Name, err == nil && ref.Kind == resolve.Service
}

// findProject returns the resource of a project, which must have the service unless that is empty.
func findProject(ctx context.Context, f *cmdutil.Factory, project, service string) (resolve.Resource, error) {
	path, err := "/projects/"+project, cmdutil.ValidateName("project", project)
	if service != "" {
		path = cmdutil.ServicePath(project, service)
		_, err = cmdutil.ServiceID(project, service)
	}
	if err == nil {
		err = f.CallProjectAPI(ctx, http.MethodGet, path, nil, nil, &struct{}{})
	}
	if err != nil {
		return resolve.Resource{}, err
	}

	id := core.GroupID(v1alpha1.Namespace(project)).Resource("Radial.Services/projects", project)
	return f.Connection.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Member)
}
