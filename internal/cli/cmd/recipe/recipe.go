// Package recipe implements radial recipe.
package recipe

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/preview"
	"github.com/radial-project/radial/internal/cli/recipeset"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/cli/watch"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/recipe"
)

// recipeOptions select the environment of the recipe commands.
type recipeOptions struct {
	environments repeated
	group        string
}

// repeated is the value of a flag of which some commands use all occurrences, and the others the last.
type repeated []string

func (r *repeated) Set(value string) error { *r = append(*r, value); return nil }
func (r *repeated) Type() string           { return "string" }

func (r *repeated) String() string {
	if len(*r) == 0 {
		return ""
	}
	return (*r)[len(*r)-1]
}

// environment finds the environment that -e selects.
func (o *recipeOptions) environment(ctx context.Context, res *resolve.Resolver) (resolve.Resource, error) {
	return res.FindEnvironment(ctx, o.group, o.environments.String())
}

// NewCommand returns radial recipe.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	o := &recipeOptions{}
	c := &cobra.Command{
		Use: "recipe", Aliases: []string{"recipes"}, Short: "Manage the recipes that provision resources in an environment",
		Example: `  radial recipe list -e production
  radial recipe register default -e staging --resource-type redisCaches --template-path builtin:valkey`,
	}
	c.PersistentFlags().VarP(&o.environments, "environment", "e",
		"environment name or id (default: the one set by radial env switch, or \"default\")")
	c.PersistentFlags().StringVarP(&o.group, "group", "g", "", "resource group of the environment (default: search all groups)")
	f.CompleteFlag(c, "environment", cmdutil.CompleteKindInGroup(resolve.Environment))
	f.CompleteFlag(c, "group", cmdutil.CompleteGroups)
	c.AddCommand(recipeList(f, o), recipeShow(f, o), recipeRegister(f, o), recipeUnregister(f, o), recipePublish(f))
	c.AddCommand(recipeTest(f), recipePreview(f, o), recipeRollout(f, o))
	return c
}

func recipeList(f *cmdutil.Factory, o *recipeOptions) *cobra.Command {
	c := &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the recipes of an environment", Args: cobra.NoArgs,
		Annotations: cmdutil.Formats("wide", "name"),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, _ []string) error {
			env, all, err := o.recipes(ctx, cp)
			if err != nil {
				return err
			}
			t := ui.NewTable("RECIPE", "TYPE", "KIND", "TEMPLATE").WithWide("VERSION", "DELETION POLICY", "PARAMETERS", "PACK")
			for _, r := range all {
				t.Add(r.Name, r.ResourceType, r.Kind, r.Path, r.Version, r.DeletionPolicy,
					strings.Join(slices.Sorted(maps.Keys(r.Parameters)), ","), packText(r))
			}
			return ui.ShowList(f.Term, all, t,
				fmt.Sprintf("No recipes are registered in environment %q. Add one with radial recipe register.", env.Name))
		}),
	}
	watch.AddFlag(f, c, "/environments")
	return c
}

func recipeShow(f *cmdutil.Factory, o *recipeOptions) *cobra.Command {
	var typeName string
	var withDigest bool
	c := &cobra.Command{
		Use: "show NAME --resource-type TYPE", Short: "Show a recipe", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeRecipes),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			env, all, err := o.recipes(ctx, cp)
			if err != nil {
				return err
			}
			r, err := findRecipe(ctx, cp.Names, env.Name, all, typeName, args[0])
			if err == nil && withDigest {
				r.Digest, err = currentDigest(ctx, cp, env, r)
			}
			if err != nil {
				return err
			}
			pairs := []string{
				"Name", r.Name, "Type", r.ResourceType, "Environment", env.Name, "Kind", r.Kind, "Template", r.Path, "Version", r.Version,
				"Digest", r.Digest, "Recipe pack", packText(r),
			}
			if r.DeletionPolicy != "" {
				pairs = append(pairs, "Deletion policy", r.DeletionPolicy)
			}
			if r.PlainHTTP {
				pairs = append(pairs, "Plain HTTP", "yes")
			}
			pairs = append(pairs, constraintFields(r.Template)...)
			for _, name := range slices.Sorted(maps.Keys(r.Parameters)) {
				pairs = append(pairs, "Parameter "+name, preview.ValueText(r.Parameters[name]))
			}
			outputs, _ := r.Outputs.(map[string]any)
			for _, m := range (recipe.Definition{Outputs: outputs}).Mappings() {
				if m.Secret {
					if outputs["secrets"].(map[string]any)[m.Name] == nil {
						m.From = preview.ValueText(nil)
					}
					m.Name = "secrets." + m.Name
				} else if m.Grant {
					m.Name = "grants." + m.Name
				}
				pairs = append(pairs, "Result "+m.Name, m.From)
			}
			return f.Term.Show(ui.View{Data: r, Text: ui.Fields(pairs...)})
		}),
	}
	typeFlag(f, c, &typeName)
	c.Flags().BoolVar(&withDigest, "digest", false, "have the server fetch the recipe, and show its current digest")
	watch.AddFlag(f, c, "/environments")
	return c
}

// isRecipeName reports whether arg is NAME or TYPE/NAME of a recipe.
func isRecipeName(arg, typeName, name string) bool {
	ref, _ := resolve.Parse(arg)
	return strings.EqualFold(arg, name) || strings.EqualFold(ref.Name, name) && resolve.IsType(ref.Type, typeName)
}

// findRecipe finds a recipe by name. typeName may be empty if the name is unique.
func findRecipe(
	ctx context.Context, res *resolve.Resolver, environment string, all []recipeset.Registered, typeName, name string,
) (recipeset.Registered, error) {
	if typeName != "" {
		if _, err := res.FindTypes(ctx, typeName); err != nil {
			return recipeset.Registered{}, err
		}
	}
	var found []recipeset.Registered
	var names []string
	for _, r := range all {
		names = append(names, r.Name)
		if isRecipeName(name, r.ResourceType, r.Name) && (typeName == "" || resolve.IsType(typeName, r.ResourceType)) {
			found = append(found, r)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0 && typeName != "":
		return recipeset.Registered{}, core.Errorf(core.CodeNotFound,
			"environment %q has no recipe %q for %s (see radial recipe list -e %s)", environment, name, typeName, environment)
	case len(found) == 0:
		return recipeset.Registered{}, resolve.NotFound("recipe", name, names, "radial recipe list -e "+environment)
	}
	var types []string
	for _, r := range found {
		types = append(types, r.ResourceType)
	}
	return recipeset.Registered{}, exit.Usagef("recipe %q is registered for more than one type: set --resource-type to one of %s",
		name, strings.Join(types, ", "))
}

const registerHelp = `Register a recipe in an environment. Resources of the type use the recipe named "default" unless
they specify another. Those that already use the recipe are provisioned again. Repeat -e to register
it in several environments.

The server first fetches the template. A parameter that the template refuses is an error, and a
template that cannot be fetched is a warning.

To change a recipe that is in use, run radial recipe rollout. A registration replaces all parameters.
Before it writes, the command names those that it drops and the resources that would lose data, and
asks in a terminal.

The template path is an OCI reference (host/repository:tag or host/repository@sha256:...), a .bicep
or ARM JSON file, or the folder of a Terraform module or a Helm chart. --publish pushes such a file or
folder to a registry and registers it by its digest. Developer mode needs no registry: it reads the
path, or a file:// URL, each time it runs the recipe. A .bicepparam file registers the template that
it uses, with its values.

With --template-kind terraform, the path is a module address: [HOST/]NAMESPACE/NAME/SYSTEM with
--template-version, git::https://HOST/REPOSITORY//DIRECTORY?ref=REF, https://HOST/ARCHIVE or
oci://HOST/REPOSITORY:TAG.

With --template-kind helm, the path is oci://HOST/REPOSITORY/CHART or https://HOST/REPOSITORY/CHART,
and --template-version is a version or a range. The parameters are the chart's values: -f and -p read
them as Helm's --values and --set do. --result reads a value, or with secrets.NAME a secret, from a
field of the chart's objects. Registering a chart again keeps its other results.`

const registerExample = `  radial recipe register default --resource-type Radius.Data/redisCaches \
    --template-path redis.bicep --publish registry.example.com/recipes/redis:1.0 -e staging -e production
  radial recipe register default --resource-type Radius.Data/redisCaches \
    --template-kind terraform --template-path terraform.example.com/acme/redis/kubernetes --template-version 1.2.0
  radial recipe register default --resource-type Radius.Data/redisCaches \
    --template-kind helm --template-path oci://registry.example.com/charts/redis --template-version 1.2.0 \
    --result 'host=Service/*-master:metadata.name' --result secrets.password=Secret:data.redis-password`

func recipeRegister(f *cmdutil.Factory, o *recipeOptions) *cobra.Command {
	r := &registerOptions{recipeOptions: o, template: setup.Template{Parameters: map[string]any{}}}
	c := &cobra.Command{
		Use:         "register NAME --resource-type TYPE --template-path PATH",
		Short:       "Register a recipe, or replace it",
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeRecipes),
		Long: registerHelp, Example: registerExample, Args: cobra.ExactArgs(1),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			return r.run(ctx, f, cp, args[0])
		}),
	}
	typeFlag(f, c, &r.typeName)
	templateFlags(f, c, &r.template)
	c.Flags().StringVar(&r.target, "publish", "", "push the local template to this `HOST/REPOSITORY:TAG`, and register it from there")
	f.CompleteFlag(c, "publish", nil)
	r.parameters.addTo(c, "recipe parameter as name=value; the value may be JSON (may be repeated)")
	cmdutil.ConnectionSecretsFlag(c, &r.template.ConnectionSecrets)
	pinFlag(c, &r.pin)
	r.settings.addTo(f, c)
	f.LockedFlag(c)
	cmdutil.ConfirmFlag(c, &r.yes)
	cmdutil.RequireFlags(c, "resource-type", "template-path")
	return c
}

// registerOptions are the flags of radial recipe register.
type registerOptions struct {
	*recipeOptions
	typeName, target string
	template         setup.Template
	parameters       parameterFlags
	pin, yes         bool
	settings         settingFlags
}

func (o *registerOptions) run(ctx context.Context, f *cmdutil.Factory, cp *cmdutil.ControlPlane, name string) error {
	known, err := cp.Names.FindType(ctx, o.typeName)
	r := setup.Registration{ResourceType: known.Name, Name: name, Template: o.template}
	if err == nil {
		err = locateRecipe(ctx, f, &r.Template, o.target != "")
	}
	if err == nil {
		r.Parameters, err = o.parameters.apply(r.Kind, r.Parameters, f.Term.In)
		err = cmp.Or(err, o.settings.apply(&r, f.Term.In))
	}
	if err != nil {
		return err
	}
	environments, err := o.registering(ctx, cp.Names)
	pinned := ""
	if err == nil && o.target != "" {
		r.Path, err = publishedPath(ctx, f, r.Template, o.target)
		pinned = " as " + r.Path
	} else if err == nil && o.pin {
		r.Path, err = pinnedPath(ctx, cp, environments[0], r.Template)
		pinned = " as " + r.Path
	}
	if err != nil {
		return err
	}
	affected, err := register(ctx, cp, environments, r, o.yes)
	if err != nil {
		return err
	}
	return f.Term.ShowNamed(known.Name+"/"+r.Name, r,
		"Recipe %q registered for %s in %s%s.%s", name, known.Name, describeEnvironments(environments), pinned, affected)
}

func templateFlags(f *cmdutil.Factory, c *cobra.Command, t *setup.Template) {
	c.Flags().StringVar(&t.Kind, "template-kind", "",
		"template or its synonym bicep (Bicep and ARM JSON), terraform or helm (default: the kind of a local folder, otherwise template)")
	f.CompleteFlag(c, "template-kind", cmdutil.OneOf("bicep", "helm", "template", "terraform"))
	c.Flags().StringVar(&t.Path, "template-path", "",
		"an OCI reference, the address or folder of a module or chart, a Bicep or JSON file, or a file:// URL")
	c.Flags().StringVar(&t.Version, "template-version", "", "version of the template, for kinds that have one")
	c.Flags().BoolVar(&t.PlainHTTP, "plain-http", false, "connect to the registry without TLS")
}

func pinFlag(c *cobra.Command, pin *bool) {
	c.Flags().BoolVar(pin, "pin", false, "add the current digest to the path, so that no other content can run")
}

func recipeUnregister(f *cmdutil.Factory, o *recipeOptions) *cobra.Command {
	var typeName string
	var yes bool
	c := &cobra.Command{
		Use: "unregister NAME --resource-type TYPE", Short: "Remove a recipe from an environment", Args: cobra.ExactArgs(1),
		Annotations: cmdutil.Formats("name"), ValidArgsFunction: f.CompleteArgs(completeRecipes),
		Long: `Remove a recipe from an environment. Anything that it has provisioned remains until the resource
that owns it is deleted. The command names such resources, and asks in a terminal.`,
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
			env, all, err := o.recipes(ctx, cp)
			if err != nil {
				return err
			}
			r, err := findRecipe(ctx, cp.Names, env.Name, all, typeName, args[0])
			if err != nil {
				return err
			}
			if pack := ui.NameFromID(r.Pack); pack != "" {
				return exit.Usagef("environment %[1]q gets this recipe from recipe pack %[2]q: change the pack, "+
					"or run radial env update %[1]s --remove-recipe-pack %[2]s", env.Name, pack)
			}
			what := fmt.Sprintf("recipe %q for %s", r.Name, r.ResourceType)
			if err := f.Term.ConfirmRemoval(yes, recipeset.InUse(ctx, cp, what, env.ParsedID, r)); err != nil {
				return err
			}
			err = setup.UpdateEnvironment(ctx, cp.API, env.ParsedID, setup.CoreVersion, func(env *arm.Resource) bool {
				return setup.Unregister(env, r.ResourceType, r.Name)
			})
			if err != nil {
				return err
			}
			return f.Term.ShowResult(r, "Recipe %q for %s is no longer registered in environment %q.", r.Name, r.ResourceType, env.Name)
		}),
	}
	typeFlag(f, c, &typeName)
	cmdutil.ConfirmFlag(c, &yes)
	return c
}

func typeFlag(f *cmdutil.Factory, c *cobra.Command, typeName *string) {
	c.Flags().StringVar(typeName, "resource-type", "", "type of the resources that the recipe provisions")
	f.CompleteFlag(c, "resource-type", cmdutil.CompleteTypes)
}
