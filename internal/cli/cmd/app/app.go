// Package app implements radial app.
package app

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial app.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "app", Aliases: []string{"application", "apps", "applications"}, Short: "List and delete applications",
	}
	group := f.PersistentGroupFlag(c, "resource group (default: all groups)")
	c.AddCommand(applicationList(f, group), applicationDelete(f, group))
	cmdutil.AddAliases(c, applicationShow(f, group), applicationGraph(f, group))
	return c
}

func addFilterFlags(f *cmdutil.Factory, c *cobra.Command, filter *resolve.Filter) {
	f.EnvironmentFlag(c, &filter.Environment, "environment of the application (default: the current one, or else all)")
	f.NamespaceFlag(c, &filter.Namespace, "namespace of the application")
}

func applicationList(f *cmdutil.Factory, group *string) *cobra.Command {
	var environment, namespace string
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the applications with their environments and health", Args: cobra.NoArgs,
		Example:     "  radial app list\n  radial app list -e production",
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			filter := resolve.Filter{Group: *group, Environment: environment, Namespace: namespace}
			all, err := cp.Names.ListApplications(ctx, filter)
			if err != nil {
				return err
			}
			if len(all) == 0 {
				if err := cp.Names.CheckEnvironment(ctx, filter); err != nil {
					return err
				}
			}
			health, hints := readHealth(ctx, cp)
			t := applicationTable(ctx, cp, all, health)
			switch {
			case namespace != "":
				t.Empty = fmt.Sprintf("There are no such applications in namespace %q.", namespace)
			case environment != "":
				t.Empty = fmt.Sprintf("There are no applications in environment %q.", environment)
			case len(all) == 0 && !readsAll(ctx, cp):
				t.Empty = "There are no applications that you may read. For all that you may see, run: radial graph"
			default:
				t.Empty = "There are no applications yet."
			}
			if err := f.Term.Show(ui.View{Data: ui.OrEmpty(all), Table: t, Watch: hints}); err != nil {
				return err
			}
			adviseOnFailure(ctx, cp, all, health)
			return nil
		}),
	}
	f.EnvironmentFlag(c, &environment, "list only the applications of this environment")
	f.NamespaceFlag(c, &namespace, "list only the applications in this namespace")
	watch.AddFlag(f, c, "/applications")
	return c
}

// readsAll reports whether the user may read the whole installation for certain.
func readsAll(ctx context.Context, cp *cmdutil.ControlPlane) bool {
	p, err := cp.API.Permissions(ctx, resolve.Plane)
	if err != nil {
		return false
	}
	_, denied := p.Denied["read"]
	return !denied
}

// adviseOnFailure says how to find the cause of the first failure in a list. It is silent during a watch, which would repeat it.
func adviseOnFailure(ctx context.Context, cp *cmdutil.ControlPlane, listed []arm.Resource, health map[string]arm.HealthReport) {
	i := slices.IndexFunc(listed, func(r arm.Resource) bool {
		h := health[strings.ToLower(r.ID)].Health
		return h == arm.HealthFailed || h == arm.HealthDegraded
	})
	if i < 0 || cp.Term.Capture != nil {
		return
	}

	failed := listed[i]
	all, _ := cp.Names.ListKind(ctx, resolve.Application, resolve.AnyGroup) // The flags may have hidden namesakes.
	cp.Term.PrintLine(fmt.Sprintf("%s is %s. For the cause, run: radial why %s",
		failed.Name, health[strings.ToLower(failed.ID)].Health, argumentsFor(failed, all)))
}

// argumentsFor returns the shortest arguments that tell an application from all others.
func argumentsFor(application arm.Resource, all []arm.Resource) string {
	arguments := application.Name
	for _, other := range all {
		if !strings.EqualFold(other.Name, application.Name) || other.ID == application.ID {
			continue
		}
		if strings.EqualFold(environmentOf(other), environmentOf(application)) {
			return application.Name + " -g " + ui.GroupFromID(application.ID)
		}
		arguments = application.Name + " -e " + environmentOf(application)
	}
	return arguments
}

func environmentOf(r arm.Resource) string {
	return ui.NameFromID(core.StringAt(r.Properties, "environment"))
}

// applicationTable adds the cluster and the group if an environment has several applications with one name. They come last, because
// scripts read the other columns by their positions.
func applicationTable(ctx context.Context, cp *cmdutil.ControlPlane, all []arm.Resource, health map[string]arm.HealthReport) ui.Table {
	namesakes := map[[2]string]int{}
	for _, r := range all {
		namesakes[[2]string{r.Name, environmentOf(r)}]++
	}

	t := ui.NewTable("APPLICATION", "ENVIRONMENT", "STATE", "HEALTH")
	if cp.Term.Wide {
		t.Columns = append(t.Columns, "GROUP", "TYPE", "ID", "REASON")
	} else if len(namesakes) < len(all) {
		t.Columns = append(t.Columns, "LOCATION")
	}

	for _, r := range all {
		h, environment := health[strings.ToLower(r.ID)], environmentOf(r)
		row := []string{r.Name, environment, ui.State(r), cmp.Or(h.Health, arm.HealthUnknown)}
		if cp.Term.Wide {
			row = append(row, ui.GroupFromID(r.ID), r.Type, r.ID, ui.OneLine(h.Reason))
		} else if namesakes[[2]string{r.Name, environment}] > 1 && !cp.Term.PrintsData() {
			row = append(row, locate(ctx, cp, r))
		}
		t.Add(row...)
	}
	return t
}

// locate names the clusters of an application's members, and its group.
func locate(ctx context.Context, cp *cmdutil.ControlPlane, application arm.Resource) string {
	id, _ := core.ParseID(application.ID)                         // The server has formatted it.
	list, _ := cp.API.Health(ctx, client.HealthQuery{ID: id}, "") // Without the clusters, the group still tells the rows apart.
	var names []string
	for _, report := range list.Value {
		for _, m := range report.Members {
			if m.Cluster != "" && !slices.Contains(names, "cluster "+m.Cluster) {
				names = append(names, "cluster "+m.Cluster)
			}
		}
	}
	return strings.Join(append(names, "group "+id.Group()), ", ")
}

// readHealth returns the health of all applications by their keys, if the format shows it.
func readHealth(ctx context.Context, cp *cmdutil.ControlPlane) (map[string]arm.HealthReport, ui.WatchHints) {
	if cp.Term.PrintsData() {
		return nil, ui.WatchHints{}
	}
	list, err := cp.API.Health(ctx, client.HealthQuery{}, "")
	if err != nil {
		cp.Term.PrintLine(ui.Printable("Warning: cannot read the health of the applications: " + err.Error()))
		return nil, ui.WatchHints{}
	}
	health := map[string]arm.HealthReport{}
	for _, report := range list.Value {
		health[strings.ToLower(report.ID)] = report
	}
	return health, ui.WatchHints{Follow: func(ctx context.Context, changed func()) error {
		return cp.API.FollowHealth(ctx, client.HealthQuery{}, list.Revision, changed)
	}}
}

func applicationShow(f *cmdutil.Factory, group *string) *cobra.Command {
	filter := resolve.Filter{ReadOnly: true}
	c := &cobra.Command{
		Use: "show NAME", Short: "Like radial show app/NAME, but with the stored properties instead of the health", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			filter.Group = *group
			r, err := cp.Names.Lookup(ctx, filter, args, resolve.Application)
			if err != nil {
				return err
			}
			return f.Term.ShowResource(r.Resource)
		}),
	}
	addFilterFlags(f, c, &filter)
	watch.AddFlag(f, c, "/applications")
	return c
}

func applicationDelete(f *cmdutil.Factory, group *string) *cobra.Command {
	var yes, cascade bool
	filter := resolve.Filter{OnlyKnownNamespace: true}
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete an application and everything in it", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Application)),
		Long: `Delete an application, all of its resources, and everything that their recipes created.

The command refuses an application with resources that Kubernetes objects manage, such as Recipes.
Remove those objects or their annotations first.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			filter.Group = *group
			r, err := cp.Names.Lookup(ctx, filter, args, resolve.Application)
			if err != nil {
				return err
			}
			what := fmt.Sprintf("application %q", r.Name)
			return cp.RemoveWith(ctx, cmdutil.Removal{
				ID: r.ParsedID, Version: r.APIVersion, What: what, Environment: r.EnvironmentName(), Cascade: cascade, Yes: yes,
				Dependents: cmdutil.Members(cp.Names, resolve.Plane, r.ParsedID, core.ID{}),
			})
		}),
	}
	addFilterFlags(f, c, &filter)
	cmdutil.ConfirmFlag(c, &yes)
	c.Flags().BoolVar(&cascade, "cascade", true, "delete the application's resources first; if false, only an empty application is deleted")
	return c
}
