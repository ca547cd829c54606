// Package resource implements radial resource.
package resource

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/workload"
	"github.com/radial-project/radial/internal/engine/recipe"
)

const deploymentType = "Microsoft.Resources/deployments"

// NewCommand returns radial resource.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{Use: "resource", Aliases: []string{"resources"}, Short: "Manage resources of any type"}
	c.AddCommand(resourceList(f), resourceShow(f), resourceCreate(f), resourceDelete(f), resourceForget(f), resourceResetState(f))
	c.AddCommand(resourceReconcile(f), resourceRotatePassword(f), resourceCopy(f))
	return c
}

func resourceList(f *cmdutil.Factory) *cobra.Command {
	var filter resolve.Filter
	var retained bool
	c := &cobra.Command{
		Use: "list [TYPE]", Aliases: []string{"ls"}, Short: "List resources of one or all types", Args: cobra.MaximumNArgs(1),
		Annotations: cmdutil.Formats("wide", "name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			all, err := cp.Names.ListMembers(ctx, filter, args...)
			if err != nil {
				return err
			}
			if len(all) == 0 {
				if err := cp.Names.CheckEnvironment(ctx, filter); err != nil { // A script may list what a deleted one has left.
					f.Term.PrintLine(ui.Printable("Warning: " + err.Error()))
				}
			}
			environments := cp.Names.EnvironmentsOf(ctx, all...)
			if retained {
				return showRetained(f, all, environments)
			}
			t := ui.NewTable("RESOURCE", "TYPE", "ENVIRONMENT", "STATE", "APPLICATION").WithWide("GROUP", "OWNER")
			for _, r := range all {
				if len(args) == 0 && strings.EqualFold(r.Type, deploymentType) { // It is only the record of a run.
					continue
				}
				t.Add(r.Name, typeText(r, f.Term.Wide), environments[r.ID], ui.State(r),
					ui.NameFromID(core.StringAt(r.Properties, "application")), ui.GroupFromID(r.ID), ui.OwnerText(r.Owner))
			}
			return ui.ShowList(f.Term, all, t, "No resources found.")
		}),
	}
	f.ListFlags(c, &filter)
	c.Flags().BoolVar(&retained, "retained", false, "list only resources that were retained, or that have retained objects")
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

// typeText returns the type of a resource. Unless wide is set, an adopted workload has the kind by which its team knows it.
func typeText(r arm.Resource, wide bool) string {
	if !wide && r.Owner != nil && workload.KindNamed(r.Owner.Kind) != nil {
		return r.Owner.Kind
	}
	return r.Type
}

// showRetained prints the resources that outlived their owner, or have objects that their recipe no longer creates.
func showRetained(f *cmdutil.Factory, all []arm.Resource, environments map[string]string) error {
	retained := []arm.Resource{}
	t := ui.NewTable("RESOURCE", "TYPE", "ENVIRONMENT", "OWNER", "RETAINED").WithWide("GROUP")
	for _, r := range all {
		status, _ := r.Properties["status"].(map[string]any)
		outputs, _ := status["retainedOutputs"].([]any)
		what := ui.Pluralize(len(outputs), "object")
		if since := r.Tags[radapp.TagRetained]; since != "" {
			what = "since " + since
			if r.Tags[radapp.TagPendingDeletion] != "" {
				what += ", until its deletion is approved"
			}
		} else if len(outputs) == 0 {
			continue
		}
		owner := ""
		if o := r.Owner; o != nil {
			owner = fmt.Sprintf("%s %s/%s", o.Kind, o.Namespace, o.Name)
		}
		retained = append(retained, r)
		t.Add(r.Name, r.Type, environments[r.ID], owner, what, ui.GroupFromID(r.ID))
	}
	return ui.ShowList(f.Term, retained, t, "No retained resources found.")
}

func resourceShow(f *cmdutil.Factory) *cobra.Command {
	filter := resolve.Filter{ReadOnly: true}
	c := &cobra.Command{
		Use: "show " + resolve.Usage, Aliases: []string{"get"}, Short: "Show a resource", Args: cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE: resolve.CheckArgs,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.Lookup(ctx, filter, args, resolve.Member, resolve.Application)
			if err != nil {
				return err
			}
			return f.Term.ShowResource(r.Resource)
		}),
	}
	f.NarrowingFlags(c, &filter)
	watch.AddFlag(f, c, watch.AnyType)
	return c
}

func resourceCreate(f *cmdutil.Factory) *cobra.Command {
	var in resolve.Filter
	var file string
	var set []string
	var write client.Precondition
	c := &cobra.Command{
		Use: "create TYPE NAME | TYPE/NAME | ID", Aliases: []string{"put", "apply"}, Short: "Create or update a resource",
		Args:        cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes, cmdutil.CompleteResources),
		Long: `Create or update a resource and wait until it is provisioned.

Properties are read from a JSON or YAML file (- for standard input) that contains either the
properties alone or a whole resource. Values from --set override the file. Use --environment and
--application to set the environment and application that the resource belongs to.`,
		Example: `  radial resource create Radius.Data/redisCaches cache --environment default
  radial resource create Radius.Data/postgreSqlDatabases db -e default --set size=S`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			t, name, err := nameToCreate(ctx, cp.Names, &in, args)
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
			group, err := place(ctx, cp.Names, body, in)
			if err == nil {
				err = assignParameters(ctx, cp, t.Name, body.Properties, set)
			}
			if err != nil {
				return err
			}
			id := resolve.GroupOrDefault(group).Resource(t.Name, name)
			r, err := cp.Write(ctx, id, t.Version(), body, fmt.Sprintf("provisioning %s (%s)", name, t.Name), write)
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
	f.GroupFlag(c, &in.Group, cmdutil.EnvironmentGroupUsage)
	c.Flags().StringVarP(&file, "file", "f", "", "file with the properties, or - for standard input")
	c.Flags().StringArrayVar(&set, "set", nil, "set a property as path=value; the value may be JSON (may be repeated)")
	f.EnvironmentFlag(c, &in.Environment,
		"environment name or id (default without an application: the one set by radial env switch)")
	f.ApplicationFlag(c, &in.Application, "application name or id")
	cmdutil.MoveFlag(c, &write.Move)
	cmdutil.ForceConflictsFlag(c, &write.ForceConflicts)
	return c
}

// nameToCreate returns the type and the name in the arguments, and sets the group if they are an id. If a short type name is ambiguous and
// exactly one matching resource exists, the type of that resource is used.
func nameToCreate(ctx context.Context, res *resolve.Resolver, in *resolve.Filter, args []string) (t resolve.Type, _ string, _ error) {
	ref, err := resolve.Parse(args...)
	switch {
	case err != nil:
		return t, "", err
	case ref.Type == "":
		return t, "", exit.Usagef("%.200q has no type: use TYPE NAME (see radial catalog)", ref.Name)
	case !ref.ID.IsZero() && !ref.ID.Equal(core.GroupID(cmp.Or(in.Group, ref.ID.Group())).Resource(ref.Type, ref.Name)):
		return t, "", exit.Usagef("%s is in no group, or not in that of --group", ref.ID)
	case !ref.ID.IsZero():
		in.Group = ref.ID.Group()
	}
	if t, err = res.FindType(ctx, ref.Type); exit.Code(err) == exit.Usage {
		if existing, findErr := res.Find(ctx, *in, ref, resolve.Member); findErr == nil {
			t, err = res.FindType(ctx, existing.Type)
		}
	}
	return t, ref.Name, err
}

// place sets the environment and the application of a resource, and returns its group. Both may be in a different group.
func place(ctx context.Context, res *resolve.Resolver, body *arm.Resource, in resolve.Filter) (_ string, err error) {
	if in.Environment == "" && in.Application == "" && body.Properties["environment"] == nil && body.Properties["application"] == nil {
		// Use only an environment that the user selected; do not fall back to "default".
		if in.Environment, err = res.CurrentEnvironmentFor(ctx, in.Group); err != nil {
			return "", err
		}
	}
	if in.Environment != "" {
		r, err := res.EnvironmentFor(ctx, in.Group, in.Environment)
		if err != nil {
			return "", err
		}
		if own := core.StringAt(body.Properties, "environment"); own != "" && !resolve.SameEnvironment(own, r.ID) {
			return "", exit.Usagef("--environment is %s, but the properties have the environment %.300q: omit one of them", r.Name, own)
		}
		body.Properties["environment"] = r.ParsedID.String()
		res.Choose(r.ID)
	}
	environment := core.StringAt(body.Properties, "environment")
	if in.Application != "" {
		r, err := res.ApplicationFor(ctx, resolve.Filter{Group: in.Group, Environment: environment}, in.Application)
		if err != nil {
			return "", err
		}
		body.Properties["application"] = r.ParsedID.String()
		environment = cmp.Or(environment, core.StringAt(r.Properties, "environment"))
	}
	return res.GroupFor(ctx, in.Group, environment)
}

func resourceDelete(f *cmdutil.Factory) *cobra.Command {
	var filter resolve.Filter
	var yes, force, purge bool
	c := &cobra.Command{
		Use: "delete " + resolve.Usage, Aliases: []string{"rm"}, Short: "Delete a resource and everything that its recipe created",
		Args:        cobra.RangeArgs(1, 2),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		PreRunE: resolve.CheckArgs,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.Lookup(ctx, filter, args, resolve.Member, resolve.Application)
			if missing, ok := errors.AsType[resolve.Missing](err); ok && !missing.ID.IsZero() {
				return f.Term.ShowResult(cmdutil.DeleteResult{ID: missing.ID.String()}, "%s %q does not exist; nothing to delete.",
					missing.ID.Type(), missing.ID.Name())
			} else if err != nil {
				return err
			}
			what := fmt.Sprintf("%s %q", r.Type, r.Name)
			if err := cp.WarnOfUsers(ctx, r.Resource, what); err != nil {
				return err
			}
			entries, err := cp.ShowOutlook(ctx, r.ParsedID, purge)
			if err == nil {
				err = cp.RemoveWith(ctx, cmdutil.Removal{
					ID: r.ParsedID, Version: r.APIVersion, What: what, Environment: r.EnvironmentName(), Force: force, Yes: yes,
				})
			}
			if err != nil {
				return err
			}
			return cp.Purge(ctx, entries)
		}),
	}
	f.NarrowingFlags(c, &filter)
	c.Flags().BoolVar(&force, "force", false, "delete the resource even if it is retained or its deletion policy is Retain")
	cmdutil.PurgeFlag(c, &purge)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func resourceResetState(f *cmdutil.Factory) *cobra.Command {
	var filter resolve.Filter
	var token string
	c := &cobra.Command{
		Use: "reset-state " + resolve.Usage, Short: "Continue after the Terraform state of a resource was lost",
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypesOrIDs, cmdutil.CompleteResources),
		Long: `Accept the loss of a resource's Terraform state, and run its recipe again.

The recipe takes over its Kubernetes objects, but generates new passwords. Resources outside
Kubernetes are no longer managed. A state that can be read is never reset.`,
		Args:    cobra.RangeArgs(1, 2),
		PreRunE: resolve.CheckArgs,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			found, err := cp.Names.Lookup(ctx, filter, args, resolve.Member)
			if err != nil {
				return err
			}
			operation, err := cp.StartInTurn(ctx, found.ParsedID, func() (string, error) {
				return cp.API.SetTag(ctx, found.ParsedID, found.APIVersion, recipe.TagResetState, token)
			})
			if err != nil {
				return err
			}
			return showProvisioned(ctx, cp, found, operation)
		}),
	}
	f.NarrowingFlags(c, &filter)
	c.Flags().StringVar(&token, "token", "", "token from the error that reported the lost state (required)")
	_ = c.MarkFlagRequired("token")
	return c
}
