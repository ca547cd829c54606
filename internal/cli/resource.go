package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/api/radapp"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

func resourceCommand(f *factory) *cobra.Command {
	c := &cobra.Command{Use: "resource", Aliases: []string{"resources"}, Short: "Manage resources of any type"}
	c.AddCommand(resourceList(f), resourceShow(f), resourceCreate(f), resourceDelete(f), resourceResetState(f))
	return c
}

func resourceList(f *factory) *cobra.Command {
	var group string
	var application, environment string
	var retained bool
	c := &cobra.Command{
		Use: "list [TYPE]", Aliases: []string{"ls"}, Short: "List resources of one or all types", Args: cobra.MaximumNArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			all, err := listResources(ctx, cp.names, group, args)
			if err != nil {
				return err
			}
			all = slices.DeleteFunc(all, func(r arm.Resource) bool {
				return application != "" && !strings.EqualFold(nameFromID(stringAt(r.Properties, "application")), application) ||
					environment != "" && !strings.EqualFold(nameFromID(stringAt(r.Properties, "environment")), environment)
			})
			if retained {
				return showRetained(f, all)
			}
			t := newTable("RESOURCE", "TYPE", "GROUP", "STATE").withWide("APPLICATION", "ENVIRONMENT", "OWNER")
			for _, r := range all {
				t.add(r.Name, r.Type, groupFromID(r.ID), state(r),
					nameFromID(stringAt(r.Properties, "application")), nameFromID(stringAt(r.Properties, "environment")), ownerText(r.Owner))
			}
			return showList(f.term, all, t, "No resources found.")
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group (default: all groups)")
	c.Flags().StringVarP(&application, "application", "a", "", "filter by application")
	c.Flags().StringVarP(&environment, "environment", "e", "", "filter by environment")
	c.Flags().BoolVar(&retained, "retained", false, "list only resources that were retained, or that have retained objects")
	return c
}

// showRetained prints the resources that outlived their owner, or have objects that their recipe no longer creates.
func showRetained(f *factory, all []arm.Resource) error {
	retained := []arm.Resource{}
	t := newTable("RESOURCE", "TYPE", "GROUP", "OWNER", "RETAINED")
	for _, r := range all {
		status, _ := r.Properties["status"].(map[string]any)
		outputs, _ := status["retainedOutputs"].([]any)
		what := pluralize(len(outputs), "object")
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
		t.add(r.Name, r.Type, groupFromID(r.ID), owner, what)
	}
	return showList(f.term, retained, t, "No retained resources found.")
}

// listResources lists the resources of the given types, or of all types if none are given.
func listResources(ctx context.Context, res *resolver, group string, types []string) ([]arm.Resource, error) {
	if len(types) == 0 {
		var err error
		if types, err = typesInUse(ctx, res, group); err != nil {
			return nil, err
		}
	}
	var all []arm.Resource
	for _, name := range types {
		t, err := res.findType(ctx, name)
		if err != nil {
			return nil, err
		}
		list, err := res.list(ctx, group, t)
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
func typesInUse(ctx context.Context, res *resolver, group string) ([]string, error) {
	all, err := res.api.Members(ctx, groupScope(group), core.ID{}, core.ID{})
	used := map[string]bool{}
	for _, r := range all {
		if groupFromID(r.ID) != "" {
			used[r.Type] = true
		}
	}
	return sortedKeys(used), err
}

func resourceShow(f *factory) *cobra.Command {
	var group string
	c := &cobra.Command{
		Use: "show TYPE NAME | ID", Aliases: []string{"get"}, Short: "Show a resource", Args: cobra.RangeArgs(1, 2),
		PreRunE: checkTarget,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			id, t, err := cp.names.target(ctx, group, args)
			if err != nil {
				return err
			}
			r, _, err := cp.api.Get(ctx, id, t.version())
			if err != nil {
				return err
			}
			return f.term.showResource(r)
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group (default: search all groups)")
	return c
}

func resourceCreate(f *factory) *cobra.Command {
	var group string
	var file string
	var set []string
	var application, environment string
	c := &cobra.Command{
		Use: "create TYPE NAME", Aliases: []string{"put", "apply"}, Short: "Create or update a resource", Args: cobra.ExactArgs(2),
		Long: `Create or update a resource and wait until it is provisioned.

Properties are read from a JSON or YAML file (- for standard input) that contains either the
properties alone or a whole resource. Values from --set override the file. Use --environment and
--application to set the environment and application that the resource belongs to.`,
		Example: `  radial resource create Applications.Datastores/redisCaches cache --environment default
  radial resource create Radius.Data/postgreSqlDatabases db -e default --set size=S`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			t, err := cp.names.findType(ctx, args[0])
			if err != nil {
				return err
			}
			body, err := readBody(file, f.term.In)
			if err != nil {
				return err
			}
			if err := assign("set", body.Properties, set); err != nil {
				return err
			}
			if err := setMembership(ctx, cp.names, body, environment, application); err != nil {
				return err
			}
			id := groupOrDefault(group).Resource(t.Name, args[1])
			r, err := cp.write(ctx, id, t.version(), body, fmt.Sprintf("provisioning %s (%s)", args[1], t.Name))
			if core.IsCode(err, core.CodeInvalidContent) && body.Properties["environment"] == nil &&
				strings.Contains(err.Error(), "environment: is required") {
				return fmt.Errorf("%w (use --environment NAME, or set a default with radial env switch NAME)", err)
			}
			if err != nil {
				return err
			}
			return f.term.showResource(r)
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group (default \"default\")")
	c.Flags().StringVarP(&file, "file", "f", "", "file with the properties, or - for standard input")
	c.Flags().StringArrayVar(&set, "set", nil, "set a property as path=value; the value may be JSON (may be repeated)")
	c.Flags().StringVarP(&environment, "environment", "e", "",
		"environment name or id (default without an application: the one set by radial env switch)")
	c.Flags().StringVarP(&application, "application", "a", "", "application name or id")
	return c
}

// setMembership sets the environment and the application of a resource. Both may be in a different group.
func setMembership(ctx context.Context, res *resolver, body *arm.Resource, environment, application string) (err error) {
	if environment == "" && application == "" && body.Properties["environment"] == nil && body.Properties["application"] == nil {
		// Use only an environment that the user selected; do not fall back to "default".
		if environment, err = res.currentEnvironment(); err != nil {
			return err
		}
	}
	if environment != "" {
		r, err := res.findKind(ctx, environmentKind, anyGroup, environment)
		if err != nil {
			return err
		}
		body.Properties["environment"] = r.id.String()
	}
	if application != "" {
		r, err := res.findKind(ctx, applicationKind, anyGroup, application)
		if err != nil {
			return err
		}
		body.Properties["application"] = r.id.String()
	}
	return nil
}

func resourceDelete(f *factory) *cobra.Command {
	var group string
	var yes, force bool
	c := &cobra.Command{
		Use: "delete TYPE NAME | ID", Aliases: []string{"rm"}, Short: "Delete a resource and everything that its recipe created",
		Args:    cobra.RangeArgs(1, 2),
		PreRunE: checkTarget,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			id, t, err := cp.names.target(ctx, group, args)
			if err != nil {
				return err
			}
			return cp.remove(ctx, id, t.version(), fmt.Sprintf("%s %q", t.Name, id.Name()), yes, force)
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group (default: search all groups)")
	c.Flags().BoolVar(&force, "force", false, "delete the resource even if it is retained or its deletion policy is Retain")
	confirmFlag(c, &yes)
	return c
}

func resourceResetState(f *factory) *cobra.Command {
	var group, token string
	c := &cobra.Command{
		Use: "reset-state TYPE NAME | ID", Short: "Continue after the Terraform state of a resource was lost",
		Long: `Accept the loss of a resource's Terraform state, and run its recipe again.

The recipe takes over its Kubernetes objects, but generates new passwords. Resources outside
Kubernetes are no longer managed. A state that can be read is never reset.`,
		Args:    cobra.RangeArgs(1, 2),
		PreRunE: checkTarget,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			id, t, err := cp.names.target(ctx, group, args)
			if err != nil {
				return err
			}
			operation, err := cp.api.SetTag(ctx, id, t.version(), recipe.TagResetState, token)
			if err != nil {
				return err
			}
			if err := cp.wait(ctx, fmt.Sprintf("provisioning %s (%s)", id.Name(), t.Name), operation); err != nil {
				return err
			}
			r, _, err := cp.api.Get(ctx, id, t.version())
			if err != nil {
				return err
			}
			return f.term.showResource(r)
		}),
	}
	c.Flags().StringVarP(&group, "group", "g", "", "resource group (default: search all groups)")
	c.Flags().StringVar(&token, "token", "", "token from the error that reported the lost state (required)")
	_ = c.MarkFlagRequired("token")
	return c
}
