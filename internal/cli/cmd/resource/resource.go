// Package resource implements radial resource.
package resource

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// NewCommand returns radial resource.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "resource", Aliases: []string{"resources"}, Short: "Manage resources of any type"}
	c.AddCommand(resourceList(f), resourceShow(f), resourceCreate(f), resourceDelete(f), resourceResetState(f))
	return c
}

func resourceList(f *cmdutil.Factory) *cobra.Command {
	var group string
	var application, environment string
	var retained bool
	c := &cobra.Command{
		Use: "list [TYPE]", Aliases: []string{"ls"}, Short: "List resources of one or all types", Args: cobra.MaximumNArgs(1),
		Annotations: cmdutil.Formats("wide", "name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			all, err := listResources(ctx, cp.Names, group, args)
			if err != nil {
				return err
			}
			all = slices.DeleteFunc(all, func(r arm.Resource) bool {
				return !refersTo(r, "application", application) || !refersTo(r, "environment", environment)
			})
			if retained {
				return showRetained(f, all)
			}
			t := ui.NewTable("RESOURCE", "TYPE", "GROUP", "STATE").WithWide("APPLICATION", "ENVIRONMENT", "OWNER")
			for _, r := range all {
				t.Add(r.Name, r.Type, ui.GroupFromID(r.ID), ui.State(r),
					ui.NameFromID(core.StringAt(r.Properties, "application")),
					ui.NameFromID(core.StringAt(r.Properties, "environment")), ui.OwnerText(r.Owner))
			}
			return ui.ShowList(f.Term, all, t, "No resources found.")
		}),
	}
	f.GroupFlag(c, &group, "resource group (default: all groups)")
	f.ApplicationFlag(c, &application, "filter by application")
	f.EnvironmentFlag(c, &environment, "filter by environment")
	c.Flags().BoolVar(&retained, "retained", false, "list only resources that were retained, or that have retained objects")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// refersTo reports whether a property of a resource has the id of the given name, or that id. An empty one matches all.
func refersTo(r arm.Resource, property, nameOrID string) bool {
	id := core.StringAt(r.Properties, property)
	return nameOrID == "" || strings.EqualFold(id, nameOrID) || strings.EqualFold(ui.NameFromID(id), nameOrID)
}

// showRetained prints the resources that outlived their owner, or have objects that their recipe no longer creates.
func showRetained(f *cmdutil.Factory, all []arm.Resource) error {
	retained := []arm.Resource{}
	t := ui.NewTable("RESOURCE", "TYPE", "GROUP", "OWNER", "RETAINED")
	for _, r := range all {
		status, _ := r.Properties["status"].(map[string]any)
		outputs, _ := status["retainedOutputs"].([]any)
		what := ui.Pluralize(len(outputs), "object")
		if since := r.Tags[radapp.TagRetained]; since != "" {
			what = "since " + since
		} else if len(outputs) == 0 {
			continue
		}
		owner := ""
		if o := r.Owner; o != nil {
			owner = fmt.Sprintf("%s %s/%s", o.Kind, o.Namespace, o.Name)
		}
		retained = append(retained, r)
		t.Add(r.Name, r.Type, ui.GroupFromID(r.ID), owner, what)
	}
	return ui.ShowList(f.Term, retained, t, "No retained resources found.")
}

// listResources lists the resources of the given types, or of all types if none are given.
func listResources(ctx context.Context, res *resolve.Resolver, group string, types []string) ([]arm.Resource, error) {
	if len(types) == 0 {
		var err error
		if types, err = typesInUse(ctx, res, group); err != nil {
			return nil, err
		}
	}
	var all []arm.Resource
	for _, name := range types {
		t, err := res.FindType(ctx, name)
		if err != nil {
			return nil, err
		}
		list, err := res.List(ctx, group, t)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.SortFunc(all, func(a, b arm.Resource) int {
		return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	})
	return all, nil
}

// typesInUse returns the types of the resources in a group, or in all groups if group is empty.
func typesInUse(ctx context.Context, res *resolve.Resolver, group string) ([]string, error) {
	all, err := res.API.Members(ctx, resolve.GroupScope(group), core.ID{}, core.ID{})
	used := map[string]bool{}
	for _, r := range all {
		if ui.GroupFromID(r.ID) != "" {
			used[r.Type] = true
		}
	}
	return slices.Sorted(maps.Keys(used)), err
}

// selection has the flags that tell resources of one name apart.
type selection struct{ resolve.Filter }

func (s *selection) addFlags(f *cmdutil.Factory, c *cobra.Command) {
	f.GroupFlag(c, &s.Group, "resource group (default: search all groups)")
	f.EnvironmentFlag(c, &s.Environment, "environment of the resource (default: the current one, or else all)")
}

func resourceShow(f *cmdutil.Factory) *cobra.Command {
	in := selection{resolve.Filter{ReadOnly: true}}
	c := &cobra.Command{
		Use: "show TYPE NAME | ID", Aliases: []string{"get"}, Short: "Show a resource", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE: resolve.CheckTarget,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			id, t, err := cp.Names.Target(ctx, in.Filter, args)
			if err != nil {
				return err
			}
			r, _, err := cp.API.Get(ctx, id, t.Version())
			if err != nil {
				return err
			}
			return f.Term.ShowResource(r)
		}),
	}
	in.addFlags(f, c)
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func resourceCreate(f *cmdutil.Factory) *cobra.Command {
	var group string
	var file string
	var set []string
	var application, environment string
	var write client.Precondition
	c := &cobra.Command{
		Use: "create TYPE NAME", Aliases: []string{"put", "apply"}, Short: "Create or update a resource", Args: cobra.ExactArgs(2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes, cmdutil.CompleteResources),
		Long: `Create or update a resource and wait until it is provisioned.

Properties are read from a JSON or YAML file (- for standard input) that contains either the
properties alone or a whole resource. Values from --set override the file. Use --environment and
--application to set the environment and application that the resource belongs to.`,
		Example: `  radial resource create Radius.Data/redisCaches cache --environment default
  radial resource create Radius.Data/postgreSqlDatabases db -e default --set size=S`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			t, err := cp.Names.FindType(ctx, args[0])
			if err != nil {
				return err
			}
			body, err := input.Body(file, f.Term, t.Outline())
			if err != nil {
				return err
			}
			if err := input.Assign("set", body.Properties, slices.DeleteFunc(slices.Clone(set), setsParameter)); err != nil {
				return err
			}
			group, err := place(ctx, cp, body, environment, application, group)
			if err == nil {
				err = assignParameters(ctx, cp, t.Name, body.Properties, set)
			}
			if err != nil {
				return err
			}
			id := resolve.GroupOrDefault(group).Resource(t.Name, args[1])
			r, err := cp.Write(ctx, id, t.Version(), body, fmt.Sprintf("provisioning %s (%s)", args[1], t.Name), write)
			if core.IsCode(err, core.CodeInvalidContent) && body.Properties["environment"] == nil &&
				slices.ContainsFunc(core.AsError(err).Details, func(d core.Error) bool { return d.Target == "environment" }) {
				return fmt.Errorf("%w (use --environment NAME, or set a default with radial env switch NAME)", err)
			}
			if err != nil {
				return err
			}
			return f.Term.ShowResource(r)
		}),
	}
	f.GroupFlag(c, &group, cmdutil.EnvironmentGroupUsage)
	c.Flags().StringVarP(&file, "file", "f", "", "file with the properties, or - for standard input")
	c.Flags().StringArrayVar(&set, "set", nil, "set a property as path=value; the value may be JSON (may be repeated)")
	f.EnvironmentFlag(c, &environment,
		"environment name or id (default without an application: the one set by radial env switch)")
	f.ApplicationFlag(c, &application, "application name or id")
	cmdutil.MoveFlag(c, &write.Move)
	cmdutil.ForceConflictsFlag(c, &write.ForceConflicts)
	return c
}

// place sets the environment and the application of a resource, and returns its group. Both may be in a different group.
func place(
	ctx context.Context, cp *cmdutil.ControlPlane, body *arm.Resource, environment, application, group string,
) (_ string, err error) {
	if environment == "" && application == "" && body.Properties["environment"] == nil && body.Properties["application"] == nil {
		// Use only an environment that the user selected; do not fall back to "default".
		if environment, err = cp.Names.CurrentEnvironment(); err != nil {
			return "", err
		}
	}
	if environment != "" {
		r, err := cp.FindEnvironment(ctx, environment, group)
		if err != nil {
			return "", err
		}
		body.Properties["environment"] = r.ParsedID.String()
	}
	environment = core.StringAt(body.Properties, "environment")
	if application != "" {
		r, err := cp.FindApplication(ctx, application, environment, group)
		if err != nil {
			return "", err
		}
		body.Properties["application"] = r.ParsedID.String()
		environment = cmp.Or(environment, core.StringAt(r.Properties, "environment"))
	}
	return cp.GroupFor(ctx, group, environment)
}

func resourceDelete(f *cmdutil.Factory) *cobra.Command {
	var in selection
	var yes, force, purge bool
	c := &cobra.Command{
		Use: "delete TYPE NAME | ID", Aliases: []string{"rm"}, Short: "Delete a resource and everything that its recipe created",
		Args:        cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE: resolve.CheckTarget,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			id, t, err := cp.Names.Target(ctx, in.Filter, args)
			if err != nil {
				return err
			}
			what := fmt.Sprintf("%s %q", t.Name, id.Name())
			if err := cp.WarnOfUsers(ctx, id, t.Version(), what); err != nil {
				return err
			}
			entries, err := cp.ShowOutlook(ctx, id, purge)
			if err == nil {
				err = cp.Remove(ctx, id, t.Version(), what, yes, force)
			}
			if err != nil {
				return err
			}
			return cp.Purge(ctx, entries)
		}),
	}
	in.addFlags(f, c)
	c.Flags().BoolVar(&force, "force", false, "delete the resource even if it is retained or its deletion policy is Retain")
	cmdutil.PurgeFlag(c, &purge)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func resourceResetState(f *cmdutil.Factory) *cobra.Command {
	var in selection
	var token string
	c := &cobra.Command{
		Use: "reset-state TYPE NAME | ID", Short: "Continue after the Terraform state of a resource was lost",
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Accept the loss of a resource's Terraform state, and run its recipe again.

The recipe takes over its Kubernetes objects, but generates new passwords. Resources outside
Kubernetes are no longer managed. A state that can be read is never reset.`,
		Args:    cobra.RangeArgs(1, 2),
		PreRunE: resolve.CheckTarget,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			id, t, err := cp.Names.Target(ctx, in.Filter, args)
			if err != nil {
				return err
			}
			operation, err := cp.API.SetTag(ctx, id, t.Version(), recipe.TagResetState, token)
			if err != nil {
				return err
			}
			if err := cp.Wait(ctx, fmt.Sprintf("provisioning %s (%s)", id.Name(), t.Name), operation); err != nil {
				return err
			}
			r, _, err := cp.API.Get(ctx, id, t.Version())
			if err != nil {
				return err
			}
			return f.Term.ShowResource(r)
		}),
	}
	in.addFlags(f, c)
	c.Flags().StringVar(&token, "token", "", "token from the error that reported the lost state (required)")
	_ = c.MarkFlagRequired("token")
	return c
}
