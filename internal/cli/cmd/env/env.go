// Package env implements radial env.
package env

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/envsettings"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/client/contexts"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial env.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "env", Aliases: []string{"environment", "environments", "envs"}, Short: "Manage environments",
		Example: `  radial env list
  radial env create staging production --from default
  radial env update production --approval Destructive`,
	}
	group := f.PersistentGroupFlag(c, "resource group (default: search all groups, create in \"default\")")
	c.AddCommand(environmentList(f, group), environmentShow(f, group), environmentCreate(f, group), environmentUpdate(f, group),
		environmentDiff(f, group), environmentExport(f, group), environmentDelete(f, group), environmentSwitch(f, group))
	cmdutil.AddAliases(c, environmentGraph(f, group))
	return c
}

func environmentList(f *cmdutil.Factory, group *string) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the environments", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.Names.ListKind(ctx, resolve.Environment, *group)
			if err != nil {
				return err
			}
			t := ui.NewTable("ENVIRONMENT", "NAMESPACE", "ALLOWED NAMESPACES", "STATE").
				WithWide("GROUP", "TYPE", "RECIPES", "PACKS", "DELETION POLICY", "DEFAULT GROUP").Qualifying("ENVIRONMENT")
			for _, r := range all {
				packs, _ := r.Properties["recipePacks"].([]any)
				t.Add(r.Name, resolve.NamespaceOf(r), strings.Join(envsettings.AllowedNamespaces(r), ","), ui.State(r), ui.GroupFromID(r.ID),
					r.Type, fmt.Sprint(len(recipeset.Registrations(&r))), fmt.Sprint(len(packs)), core.StringAt(r.Properties, "deletionPolicy"),
					resolve.DefaultGroup(&r))
			}
			return ui.ShowList(f.Term, all, t, "There are no environments. Create one with radial env create NAME.")
		}),
	}
	watch.AddFlag(f, c, "/environments")
	return c
}

func environmentShow(f *cmdutil.Factory, group *string) *cobra.Command {
	c := &cobra.Command{
		Use: "show [NAME]", Short: "Show an environment, by default the current one", Args: cobra.MaximumNArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Environment)),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindEnvironment(ctx, *group, cmp.Or(args...))
			if err != nil {
				return err
			}
			return showWithIdentity(ctx, cp, r)
		}),
	}
	watch.AddFlag(f, c, "/environments")
	return c
}

func environmentDelete(f *cmdutil.Factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete an environment", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Environment)),
		Long: `Delete an environment. If applications or resources use it, the command fails and lists them. Use
--cascade to delete them and their contents first. Its namespace and its default group are never deleted.

Even --cascade refuses resources that Kubernetes objects manage, such as Recipes. Remove those objects
or their annotations first.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindKind(ctx, resolve.Environment, *group, args[0])
			if err != nil {
				return err
			}
			err = cp.RemoveWith(ctx, cmdutil.Removal{
				ID: r.ParsedID, Version: r.APIVersion, What: fmt.Sprintf("environment %q", r.ParsedID.Name()), Cascade: cascade, Yes: yes,
				Dependents: cmdutil.Members(cp.Names, resolve.Plane, core.ID{}, r.ParsedID),
			})
			if own := resolve.DefaultGroup(r.Resource); err == nil && own != "" {
				f.Term.PrintLine(ui.Printable(fmt.Sprintf("Its namespace %s and its group %s remain.", resolve.NamespaceOf(*r.Resource), own)))
			}
			return err
		}),
	}
	cmdutil.ConfirmFlag(c, &yes)
	cmdutil.CascadeFlag(c, &cascade, "first delete the applications and resources that use the environment")
	return c
}

func environmentSwitch(f *cmdutil.Factory, group *string) *cobra.Command {
	var unset bool
	c := &cobra.Command{
		Use: "switch NAME | --unset", Short: "Set the current environment", Args: cobra.MaximumNArgs(1),
		ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteKindInGroup(resolve.Environment)),
		Long: `Set the current environment for this control plane. Without --environment or --group, commands create
things there and in its default group, and look up names there. A command that changes nothing
also finds a name that only another environment has. Lists still show all environments.

It is stored in the contexts file (RADIAL_CONTEXTS or
~/.radial/contexts.yaml).`,
		RunE: func(c *cobra.Command, args []string) error {
			if unset == (len(args) == 1) {
				return exit.Usagef("specify either an environment name or --unset")
			}
			path, err := contexts.Path(f.Getenv)
			if err != nil {
				return err
			}
			file, err := contexts.Load(path)
			if err != nil {
				return err
			}
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			if unset {
				delete(file.Environments, cp.API.URL())
				if err := file.Save(); err != nil {
					return err
				}
				return f.Term.ShowResult(map[string]any{"server": cp.API.URL()}, "Unset the current environment on %s.", cp.API.URL())
			}
			r, err := cp.Names.FindKind(c.Context(), resolve.Environment, *group, args[0])
			if err != nil {
				return err
			}
			if file.Environments == nil {
				file.Environments = map[string]string{}
			}
			file.Environments[cp.API.URL()] = r.ParsedID.String()
			if err := file.Save(); err != nil {
				return err
			}
			return f.Term.ShowResult(map[string]any{"server": cp.API.URL(), "environment": r.ID}, "Switched to environment %q on %s.",
				r.Name, cp.API.URL())
		},
	}
	c.Flags().BoolVar(&unset, "unset", false, "unset the current environment")
	return c
}
