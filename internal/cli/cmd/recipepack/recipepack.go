// Package recipepack implements radial recipe-pack.
package recipepack

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/input"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/recipesource"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
)

// NewCommand returns radial recipe-pack.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	c := &cobra.Command{
		Use: "recipe-pack", Aliases: []string{"recipe-packs"}, Short: "Manage the recipe packs that environments share",
	}
	group := f.PersistentGroupFlag(c, "resource group (default: search all groups, create in \"default\")")
	c.AddCommand(packList(f, group), packShow(f, group), packCreate(f, group), packDelete(f, group))
	return c
}

func packList(f *cmdutil.Factory, group *string) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the recipe packs", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			all, err := cp.Names.ListKind(ctx, resolve.Pack, *group)
			if err != nil {
				return err
			}
			t := ui.NewTable("RECIPE PACK", "TYPES", "STATE").WithWide("GROUP", "ID").Qualifying("RECIPE PACK")
			for _, r := range all {
				recipes, _ := r.Properties["recipes"].(map[string]any)
				t.Add(r.Name, strings.Join(slices.Sorted(maps.Keys(recipes)), ","), ui.State(r), ui.GroupFromID(r.ID), r.ID)
			}
			return ui.ShowList(f.Term, all, t, "There are no recipe packs. Create one with radial recipe-pack create NAME.")
		}),
	}
	watch.AddFlag(f, c, "/recipepacks")
	return c
}

func packShow(f *cmdutil.Factory, group *string) *cobra.Command {
	c := &cobra.Command{
		Use: "show NAME", Aliases: []string{"get"}, Short: "Show a recipe pack", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompletePacks),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindKind(ctx, resolve.Pack, *group, args[0])
			if err != nil {
				return err
			}
			rows := ui.Table{Columns: []string{"TYPE", "KIND", "TEMPLATE", "PARAMETERS", "LOCKED"}, Empty: "(no recipes)"}
			for _, one := range recipeset.PackRecipes(r) {
				var parameters []string
				for _, name := range slices.Sorted(maps.Keys(one.Parameters)) {
					parameters = append(parameters, name+"="+preview.ValueText(one.Parameters[name]))
				}
				rows.Add(one.ResourceType, one.Kind, one.Path, strings.Join(parameters, ", "), strings.Join(one.LockedParameters, ", "))
			}
			out := ui.Fields("Name", r.Name, "Group", ui.GroupFromID(r.ID), "State", ui.State(*r.Resource), "Id", r.ID)
			return f.Term.Show(ui.View{Data: r.Resource, Text: out + "\n" + rows.String()})
		}),
	}
	watch.AddFlag(f, c, "/recipepacks")
	return c
}

func packCreate(f *cmdutil.Factory, group *string) *cobra.Command {
	var file string
	var common setup.Template
	var recipes []string
	var yes bool
	c := &cobra.Command{
		Use: "create NAME", Aliases: []string{"apply"}, Short: "Create or replace a recipe pack",
		Args:        cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"),
		Long: `Create a recipe pack from --recipe TYPE=TEMPLATE flags, from a JSON or YAML file of properties, or
from both. A file can also set each recipe's parameters and output names.

To use the pack, run radial env update ENVIRONMENT --recipe-pack NAME. A recipe that is registered
in the environment replaces that of the pack.`,
		Example: `  radial recipe-pack create base --recipe Radius.Data/redisCaches=registry.example.com/recipes/redis:1.0`,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			if file == "" && len(recipes) == 0 {
				return exit.Usagef("no recipes specified: use --recipe TYPE=TEMPLATE or --file")
			}
			cp, err := f.Connect()
			if err != nil {
				return err
			}
			t, err := cp.Names.FindType(ctx, resolve.PackType)
			if err != nil {
				return err
			}
			body, err := input.Body(file, f.Term, t.Outline())
			if err != nil {
				return err
			}
			all := setup.Object(body.Properties, "recipes")
			id := resolve.GroupOrDefault(*group).Resource(resolve.PackType, args[0])
			replaced, err := replacedTemplates(ctx, cp, id, t.Version())
			if err == nil {
				err = addPackRecipes(ctx, f, cp.Names, all, recipes, common, replaced)
			}
			if err != nil {
				return err
			}
			return savePack(ctx, cp, id, t.Version(), body, yes)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "file with the properties, or - for standard input")
	c.Flags().StringArrayVar(&recipes, "recipe", nil, "recipe as TYPE=TEMPLATE (may be repeated)")
	c.Flags().StringVar(&common.Kind, "template-kind", "template", "kind of the templates in --recipe: template, bicep, terraform or helm")
	f.CompleteFlag(c, "template-kind", cmdutil.OneOf("bicep", "helm", "template", "terraform"))
	c.Flags().BoolVar(&common.PlainHTTP, "plain-http", false, "connect to the registries in --recipe without TLS")
	cmdutil.ConnectionSecretsFlag(c, &common.ConnectionSecrets)
	f.LockedFlag(c)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

// savePack checks and writes a pack.
func savePack(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, version string, body *arm.Resource, yes bool) error {
	all := setup.Object(body.Properties, "recipes")
	checked, err := recipeset.Check(ctx, cp, id, version, all)
	if err != nil {
		return err
	}
	if err := recipeset.ConfirmReplacing(ctx, cp, id, all, yes); err != nil {
		return err
	}

	affected := recipeset.Affected(ctx, cp.Names, checked)
	r, err := cp.Write(ctx, id, version, *body, "writing the recipe pack")
	if err != nil {
		return err
	}
	return cp.Term.ShowResult(r, "Recipe pack %q saved with %s. To use it, run: radial env update ENVIRONMENT --recipe-pack %s%s",
		id.Name(), ui.Pluralize(len(all), "recipe"), id.Name(), affected)
}

// replacedTemplates returns the current templates of a pack by their lower-case types.
func replacedTemplates(ctx context.Context, cp *cmdutil.ControlPlane, id core.ID, version string) (map[string]setup.Template, error) {
	pack, _, err := cp.API.Get(ctx, id, version)
	if core.IsCode(err, core.CodeNotFound) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}

	templates := map[string]setup.Template{}
	for _, r := range recipeset.PackRecipes(resolve.Resource{Resource: pack, ParsedID: id}) {
		templates[strings.ToLower(r.ResourceType)] = r.Template
	}
	return templates, nil
}

// addPackRecipes adds the TYPE=TEMPLATE values of --recipe to the recipes of a pack. The flag cannot state results or locks, so a chart
// keeps the results of the chart that it replaces, and a bundled recipe has the locks that it would have in an environment.
func addPackRecipes(
	ctx context.Context, f *cmdutil.Factory, res *resolve.Resolver, all map[string]any, recipes []string, common setup.Template,
	replaced map[string]setup.Template,
) error {
	for _, one := range recipes {
		typeName, template, ok := strings.Cut(one, "=")
		if !ok || typeName == "" || template == "" {
			return exit.Usagef("--recipe %q is not of the form TYPE=TEMPLATE", one)
		}
		known, err := res.FindType(ctx, typeName)
		if err != nil {
			return err
		}
		t := setup.Template{Kind: common.Kind, Path: template, Parameters: map[string]any{}}
		if err := recipesource.ResolveBicep(ctx, f, &t); err != nil {
			return err
		}
		if template, err = recipesource.RegisteredPath(common.Kind, t.Path); err != nil {
			return err
		}
		entry := map[string]any{"kind": common.Kind, "source": template}
		if len(t.Parameters) > 0 {
			entry["parameters"] = t.Parameters
		}
		if common.PlainHTTP {
			entry["plainHttp"] = true
		}
		if common.ConnectionSecrets != nil {
			entry["connectionSecrets"] = *common.ConnectionSecrets
		}

		current := replaced[strings.ToLower(known.Name)]
		if outputs, _ := setup.ResultsAfter(current, setup.Registration{Template: t}); outputs != nil {
			entry["outputs"] = outputs
		}
		if locks := setup.BundledLocks(template, current); len(locks) > 0 {
			entry["lockedParameters"] = locks
		}
		all[known.Name] = entry
	}
	return nil
}

func packDelete(f *cmdutil.Factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a recipe pack", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(cmdutil.CompletePacks),
		Long: `Delete a recipe pack. If environments use it, the command fails and lists them. Use --cascade to
remove it from them first. Anything that its recipes have provisioned remains until the resource
that owns it is deleted.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			r, err := cp.Names.FindKind(ctx, resolve.Pack, *group, args[0])
			if err != nil {
				return err
			}
			what := fmt.Sprintf("recipe pack %q", r.Name)
			f.Term.WarnOfUsers(recipeset.InUse(ctx, cp, what, r.ParsedID, recipeset.PackRecipes(r)...))
			if err := f.Term.Confirm(yes, "Delete "+what+"?"); err != nil {
				return err
			}
			if cascade {
				if err := detachPack(ctx, cp, r.ParsedID); err != nil {
					return err
				}
			}
			return cp.RemoveWith(ctx, cmdutil.Removal{
				ID: r.ParsedID, Version: r.APIVersion, What: what, Yes: true,
				Remedy: "use --cascade to remove the pack from them, which deletes no environment",
			})
		}),
	}
	cmdutil.ConfirmFlag(c, &yes)
	cmdutil.CascadeFlag(c, &cascade, "first remove the pack from the environments that use it")
	return c
}

// detachPack removes a recipe pack from every environment that refers to it.
func detachPack(ctx context.Context, cp *cmdutil.ControlPlane, pack core.ID) error {
	environments, err := cp.Names.ListKind(ctx, resolve.Environment, resolve.AnyGroup)
	if err != nil {
		return err
	}
	for _, env := range environments {
		if !slices.ContainsFunc(recipeset.PackIDs(&env), pack.Equal) {
			continue
		}
		id, err := core.ParseID(env.ID)
		if err != nil {
			return err
		}
		t, err := cp.Names.FindType(ctx, id.Type())
		if err != nil {
			return err
		}
		err = setup.UpdateEnvironment(ctx, cp.API, id, t.Version(), func(env *arm.Resource) bool { return recipeset.RemovePack(env, pack) })
		if err != nil {
			return fmt.Errorf("cannot remove the recipe pack from environment %q: %w", env.Name, err)
		}
	}
	return nil
}
