package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
)

// packType is the type of recipe packs.
const packType = "Radius.Core/recipePacks"

func recipePackCommand(f *factory) *cobra.Command {
	c := &cobra.Command{
		Use: "recipe-pack", Aliases: []string{"recipe-packs"}, Short: "Manage the recipe packs that Radius.Core environments share",
	}
	group := c.PersistentFlags().StringP("group", "g", "", "resource group (default: search all groups, create in \"default\")")
	c.AddCommand(packList(f, group), packShow(f, group), packCreate(f, group), packDelete(f, group))
	return c
}

func listPacks(ctx context.Context, res *resolver, group string) ([]arm.Resource, error) {
	t, err := res.findType(ctx, packType)
	if err != nil {
		return nil, err
	}
	return res.list(ctx, group, t)
}

func packList(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the recipe packs", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			all, err := listPacks(ctx, cp.names, *group)
			if err != nil {
				return err
			}
			t := newTable("RECIPE PACK", "GROUP", "TYPES", "STATE").withWide("ID")
			for _, r := range all {
				recipes, _ := r.Properties["recipes"].(map[string]any)
				t.add(r.Name, groupFromID(r.ID), strings.Join(sortedKeys(recipes), ","), state(r), r.ID)
			}
			return showList(f.term, all, t, "There are no recipe packs. Create one with radial recipe-pack create NAME.")
		}),
	}
}

func packShow(f *factory, group *string) *cobra.Command {
	return &cobra.Command{
		Use: "show NAME", Aliases: []string{"get"}, Short: "Show a recipe pack", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := findPack(ctx, cp.names, *group, args[0])
			if err != nil {
				return err
			}
			rows := table{columns: []string{"TYPE", "KIND", "TEMPLATE"}, empty: "(no recipes)"}
			recipes, _ := r.Properties["recipes"].(map[string]any)
			for _, t := range sortedKeys(recipes) {
				rows.add(t, stringAt(recipes, t, "kind"), stringAt(recipes, t, "source"))
			}
			out := fields("Name", r.Name, "Group", groupFromID(r.ID), "State", state(*r.Resource), "Id", r.ID)
			return f.term.show(view{data: r.Resource, text: out + "\n" + rows.String()})
		}),
	}
}

func findPack(ctx context.Context, res *resolver, group, name string) (resolvedResource, error) {
	t, err := res.findType(ctx, packType)
	if err != nil {
		return resolvedResource{}, err
	}
	all, err := res.candidates(ctx, group, name, t)
	if err != nil {
		return resolvedResource{}, err
	}
	return res.pick(ctx, all, "recipe pack", name, "radial recipe-pack list", hasNameOrID)
}

func packCreate(f *factory, group *string) *cobra.Command {
	var file, kind string
	var recipes []string
	var plain bool
	c := &cobra.Command{
		Use: "create NAME", Aliases: []string{"apply"}, Short: "Create or replace a recipe pack",
		Args: cobra.ExactArgs(1),
		Long: `Create a recipe pack from --recipe TYPE=TEMPLATE flags, from a JSON or YAML file of properties, or
from both. A file can also set each recipe's parameters and output names.

To use the pack, add it to the recipePacks property of a Radius.Core environment.`,
		Example: `  radial recipe-pack create base --recipe Applications.Datastores/redisCaches=registry.example.com/recipes/redis:1.0`,
		RunE: func(c *cobra.Command, args []string) error {
			ctx := c.Context()
			if file == "" && len(recipes) == 0 {
				return usagef("no recipes specified: use --recipe TYPE=TEMPLATE or --file")
			}
			cp, err := f.connect()
			if err != nil {
				return err
			}
			t, err := cp.names.findType(ctx, packType)
			if err != nil {
				return err
			}
			body, err := readBody(file, f.term.In)
			if err != nil {
				return err
			}
			all := setup.Object(body.Properties, "recipes")
			if err := addPackRecipes(ctx, f, cp.names, all, recipes, kind, plain); err != nil {
				return err
			}
			id := groupOrDefault(*group).Resource(packType, args[0])
			r, err := cp.write(ctx, id, t.version(), *body, "writing the recipe pack")
			if err != nil {
				return err
			}
			return f.term.showResult(r, "Recipe pack %q saved with %s. To use it, add %s to an environment's recipePacks.",
				args[0], pluralize(len(all), "recipe"), r.ID)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "file with the properties, or - for standard input")
	c.Flags().StringArrayVar(&recipes, "recipe", nil, "recipe as TYPE=TEMPLATE (may be repeated)")
	c.Flags().StringVar(&kind, "template-kind", "template", "kind of the templates in --recipe: template, bicep or terraform")
	c.Flags().BoolVar(&plain, "plain-http", false, "connect to the registries in --recipe without TLS")
	return c
}

// addPackRecipes adds the TYPE=TEMPLATE values of --recipe to the recipes of a pack.
func addPackRecipes(ctx context.Context, f *factory, res *resolver, all map[string]any, recipes []string, kind string, plain bool) error {
	for _, one := range recipes {
		typeName, template, ok := strings.Cut(one, "=")
		if !ok || typeName == "" || template == "" {
			return usagef("--recipe %q is not of the form TYPE=TEMPLATE", one)
		}
		known, err := res.findType(ctx, typeName)
		if err != nil {
			return err
		}
		t := setup.Template{Kind: kind, Path: template, Parameters: map[string]any{}}
		if err := resolveBicepRecipe(ctx, f, &t); err != nil {
			return err
		}
		if template, err = registeredPath(kind, t.Path); err != nil {
			return err
		}
		entry := map[string]any{"kind": kind, "source": template}
		if len(t.Parameters) > 0 {
			entry["parameters"] = t.Parameters
		}
		if plain {
			entry["plainHttp"] = true
		}
		all[known.Name] = entry
	}
	return nil
}

func packDelete(f *factory, group *string) *cobra.Command {
	var yes, cascade bool
	c := &cobra.Command{
		Use: "delete NAME", Aliases: []string{"rm"}, Short: "Delete a recipe pack", Args: cobra.ExactArgs(1),
		Long: `Delete a recipe pack. If environments use it, the command fails and lists them. Use --cascade to
remove it from them first. Anything that its recipes have provisioned remains until the resource
that owns it is deleted.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			r, err := findPack(ctx, cp.names, *group, args[0])
			if err != nil {
				return err
			}
			what := fmt.Sprintf("recipe pack %q", r.Name)
			if err := f.term.confirm(yes, "Delete "+what+"?"); err != nil {
				return err
			}
			if cascade {
				if err := detachPack(ctx, cp, r.id); err != nil {
					return err
				}
			}
			return cp.removeWith(ctx, removal{id: r.id, version: r.version, what: what, yes: true})
		}),
	}
	confirmFlag(c, &yes)
	cascadeFlag(c, &cascade, "first remove the pack from the environments that use it")
	return c
}

// detachPack removes a recipe pack from every environment that refers to it.
func detachPack(ctx context.Context, cp *controlPlane, pack core.ID) error {
	environments, err := cp.names.listKind(ctx, environmentKind, anyGroup)
	if err != nil {
		return err
	}
	refersToPack := func(env arm.Resource, ref any) bool {
		id, err := core.ParseID(fmt.Sprint(ref))
		if err != nil { // A bare name refers to a pack in the environment's group.
			own, _ := core.ParseID(env.ID)
			id = own.Scope().Resource(packType, fmt.Sprint(ref))
		}
		return id.Equal(pack)
	}
	for _, env := range environments {
		list, _ := env.Properties["recipePacks"].([]any)
		if !slices.ContainsFunc(list, func(ref any) bool { return refersToPack(env, ref) }) {
			continue
		}
		id, err := core.ParseID(env.ID)
		if err != nil {
			return err
		}
		t, err := cp.names.findType(ctx, id.Type())
		if err != nil {
			return err
		}
		err = setup.UpdateEnvironment(ctx, cp.api, id, t.version(), func(env *arm.Resource) bool {
			list, _ := env.Properties["recipePacks"].([]any)
			left := slices.DeleteFunc(slices.Clone(list), func(ref any) bool { return refersToPack(*env, ref) })
			env.Properties["recipePacks"] = left
			return len(left) < len(list)
		})
		if err != nil {
			return fmt.Errorf("cannot remove the recipe pack from environment %q: %w", env.Name, err)
		}
	}
	return nil
}
