// Package graph implements radial graph.
package graph

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/graphview"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial graph.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var group, project string
	cluster := cmdutil.KubernetesFlags{Development: true}
	c := graphview.WithFormats(&cobra.Command{
		Use: "graph [NAME | app/NAME | env/NAME | service/NAME | ID | FILE]", Args: cobra.MaximumNArgs(2),
		Short:             "Show the resources and connections of an application, an environment, a project, a file, or all that you may read",
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Example: `  radial graph
  radial graph app/shop -e production
  radial graph -n shop
  radial graph -e staging -o mermaid
  radial graph shop.bicep`,
		RunE: func(c *cobra.Command, args []string) error {
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			ctx, filter := c.Context(), graphview.FilterOf(c, group)
			cluster.PreferDevelopmentCluster(f)
			filter.PreferredNamespace = cluster.ContextNamespace()

			var root resolve.Resource
			o := ui.GraphOptions{HealthInData: true}
			project := cmp.Or(project, graphview.ProjectShorthand(c))
			service, isService := serviceIn(args)
			switch {
			case (isService || project != "") && cmp.Or(filter.Application, filter.Environment, filter.Group, filter.Namespace) != "":
				err = exit.Usagef("the graph of a project cannot be limited to an application, an environment, a namespace or a group")
			case isService, project != "" && len(args) == 0:
				root, err = findProject(ctx, f, f.Project(project), service)
			case project != "":
				err = exit.Usagef("--project needs service/NAME or no argument")
			default:
				root, o.Applications, err = findRoot(ctx, cp.Names, filter, args)
			}
			if err != nil {
				return cp.Names.ExplainOutline(ctx, args, err)
			}
			o.Root = root.ParsedID
			return graphview.Show(ctx, cp, o, root.APIVersion)
		},
	})
	c.Long += `

The text has a tree for each application, which begins where traffic enters. A row is used by the one
that it hangs from, and ALSO USES has its other connections. Settings that many workloads share are one
row. In a long tree, workloads with the same connections share a row, and are listed below it.
Among applications of one name, the namespace of the kubeconfig's context decides.
radial app graph also lists the Kubernetes objects and the cloud roles of each resource.`
	cluster.Add(f, c)
	f.GroupFlag(c, &group, "resource group of the application or the environment (default: search all groups)")
	f.ServiceProjectFlag(c, &project, "")
	graphview.AcceptFile(f, c, &group, false)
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
	if core.IsCode(err, core.CodeNotFound) && service == "" {
		err = fmt.Errorf("%w; for an application, run radial graph %s", err, project)
	}
	if err != nil {
		return resolve.Resource{}, err
	}

	id := core.GroupID(v1alpha1.Namespace(project)).Resource("Radial.Services/projects", project)
	return f.Connection.Names.Find(ctx, resolve.Filter{}, resolve.RefTo(id), resolve.Member)
}
