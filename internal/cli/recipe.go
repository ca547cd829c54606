package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/setup"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/oci"
)

// recipeOptions select the environment of the recipe commands.
type recipeOptions struct{ environment, group string }

func recipeCommand(f *factory) *cobra.Command {
	o := &recipeOptions{}
	c := &cobra.Command{
		Use: "recipe", Aliases: []string{"recipes"}, Short: "Recipes: what provisions the resources of a type in an environment",
	}
	c.PersistentFlags().StringVarP(&o.environment, "environment", "e", "",
		"environment, by name or id (the one in use, see radial env switch; else default)")
	c.PersistentFlags().StringVarP(&o.group, "group", "g", "", "resource group of the environment (any unless set)")
	c.AddCommand(recipeList(f, o), recipeShow(f, o), recipeRegister(f, o), recipeUnregister(f, o), recipePublish(f))
	return c
}

// registered is one recipe of an environment.
type registered struct {
	Name         string `json:"name"`
	ResourceType string `json:"resourceType"`
	setup.Template
}

// registrations reads the recipes of an environment, in the order of type and name.
func registrations(env *arm.Resource) []registered {
	all := []registered{}
	types, _ := env.Properties["recipes"].(map[string]any)
	for resourceType, v := range types {
		byName, _ := v.(map[string]any)
		for name, v := range byName {
			entry, _ := v.(map[string]any)
			all = append(all, registered{Name: name, ResourceType: resourceType, Template: setup.TemplateOf(entry)})
		}
	}
	slices.SortFunc(all, func(a, b registered) int {
		return cmp.Or(cmp.Compare(a.ResourceType, b.ResourceType), cmp.Compare(a.Name, b.Name))
	})
	return all
}

// environmentForRecipes finds the environment of -e, which must be of the kind that holds recipes itself.
func environmentForRecipes(ctx context.Context, res *resolver, o *recipeOptions) (resolved, error) {
	name, err := res.environmentInUse(o.environment)
	if err != nil {
		return resolved{}, err
	}
	env, err := res.findKind(ctx, environmentKind, o.group, name)
	if err == nil && !strings.EqualFold(env.id.Type(), setup.EnvironmentType) {
		return env, usagef("environment %q is a %s: its recipes are in the recipe packs that it names, not in itself (radial resource show %s)",
			env.Name, env.id.Type(), env.id)
	}
	return env, err
}

func recipeList(f *factory, o *recipeOptions) *cobra.Command {
	return &cobra.Command{
		Use: "list", Aliases: []string{"ls"}, Short: "List the recipes of an environment", Args: cobra.NoArgs,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, _ []string) error {
			env, err := environmentForRecipes(ctx, cp.names, o)
			if err != nil {
				return err
			}
			all := registrations(env.Resource)
			t := newTable("RECIPE", "TYPE", "KIND", "TEMPLATE")
			for _, r := range all {
				t.add(r.Name, r.ResourceType, r.Kind, r.Path)
			}
			return showList(f.term, all, t, fmt.Sprintf("No recipes are registered in environment %q: radial recipe register adds one.", env.Name))
		}),
	}
}

func recipeShow(f *factory, o *recipeOptions) *cobra.Command {
	var of string
	c := &cobra.Command{
		Use: "show NAME --resource-type TYPE", Short: "Show a recipe", Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			env, err := environmentForRecipes(ctx, cp.names, o)
			if err != nil {
				return err
			}
			r, err := oneRecipe(ctx, cp.names, env.Resource, of, args[0])
			if err != nil {
				return err
			}
			pairs := []string{
				"Name", r.Name, "Type", r.ResourceType, "Environment", env.Name, "Kind", r.Kind, "Template", r.Path, "Version", r.Version,
			}
			if r.PlainHTTP {
				pairs = append(pairs, "Plain HTTP", "yes")
			}
			for _, name := range sortedKeys(r.Parameters) {
				value := "(hidden)" // The server shows a sealed value as null.
				if v := r.Parameters[name]; v != nil {
					value = fmt.Sprint(v)
				}
				pairs = append(pairs, "Parameter "+name, value)
			}
			return f.term.show(view{data: r, text: fields(pairs...)})
		}),
	}
	typeFlag(c, &of)
	return c
}

// oneRecipe finds a recipe by name, and by type where the name is not the only one.
func oneRecipe(ctx context.Context, res *resolver, env *arm.Resource, of, name string) (registered, error) {
	if of != "" {
		t, err := res.typeNamed(ctx, of)
		if err != nil {
			return registered{}, err
		}
		of = t.Name
	}
	var found []registered
	var names []string
	for _, r := range registrations(env) {
		names = append(names, r.Name)
		if strings.EqualFold(r.Name, name) && (of == "" || strings.EqualFold(r.ResourceType, of)) {
			found = append(found, r)
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case len(found) == 0 && of != "":
		return registered{}, core.Errorf(core.CodeNotFound,
			"environment %q has no recipe %q for %s (radial recipe list -e %s shows what there is)", env.Name, name, of, env.Name)
	case len(found) == 0:
		return registered{}, notFound("recipe", name, names, "radial recipe list -e "+env.Name)
	}
	var types []string
	for _, r := range found {
		types = append(types, r.ResourceType)
	}
	return registered{}, usagef("recipe %q is registered for more than one type: say which with --resource-type, of %s",
		name, strings.Join(types, ", "))
}

func recipeRegister(f *factory, o *recipeOptions) *cobra.Command {
	var of string
	var t setup.Template
	var parameters []string
	c := &cobra.Command{
		Use:   "register NAME --resource-type TYPE --template-path PATH",
		Short: "Register a recipe, or change the one that has the name",
		Long: `Registers a recipe in an environment. Resources of the type use the recipe named default unless they name
another. The path is an OCI reference, host/repository:tag or host/repository@sha256:..., or in developer
mode a file:// URL.`,
		Example: `  radial recipe register default --resource-type Applications.Datastores/redisCaches \
    --template-path registry.example.com/recipes/redis:1.0 -p memory=256Mi`,
		Args: cobra.ExactArgs(1),
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			known, err := cp.names.typeNamed(ctx, of)
			if err != nil {
				return err
			}
			t.Parameters = map[string]any{}
			if err := assign("parameters", t.Parameters, parameters); err != nil {
				return err
			}
			env, err := environmentForRecipes(ctx, cp.names, o)
			if err != nil {
				return err
			}
			r := setup.Registration{ResourceType: known.Name, Name: args[0], Template: t}
			err = setup.Change(ctx, cp.api, env.id, setup.CoreVersion, func(env *arm.Resource) bool { return setup.Register(env, r, true) })
			if err != nil {
				return err
			}
			return f.term.done(r, "Recipe %q registered for %s in environment %q.", args[0], known.Name, env.id.Name())
		}),
	}
	typeFlag(c, &of)
	c.Flags().StringVar(&t.Kind, "template-kind", "template", "kind of template: template (ARM JSON) or bicep, which is compiled to it")
	c.Flags().StringVar(&t.Path, "template-path", "", "where the template lies")
	c.Flags().StringVar(&t.Version, "template-version", "", "version of the template, for kinds that have one")
	c.Flags().BoolVar(&t.PlainHTTP, "plain-http", false, "speak to the registry without TLS")
	c.Flags().StringArrayVarP(&parameters, "parameter", "p", nil, "one parameter, as name=value; the value may be JSON (may be repeated)")
	required(c, "resource-type", "template-path")
	return c
}

func recipeUnregister(f *factory, o *recipeOptions) *cobra.Command {
	var of string
	c := &cobra.Command{
		Use: "unregister NAME --resource-type TYPE", Short: "Take a recipe out of an environment", Args: cobra.ExactArgs(1),
		Long: `Takes a recipe out of an environment. What it has provisioned stays, and is still deleted with its resource.`,
		RunE: f.connected(func(ctx context.Context, cp *controlPlane, args []string) error {
			env, err := environmentForRecipes(ctx, cp.names, o)
			if err != nil {
				return err
			}
			r, err := oneRecipe(ctx, cp.names, env.Resource, of, args[0])
			if err != nil {
				return err
			}
			err = setup.Change(ctx, cp.api, env.id, setup.CoreVersion, func(env *arm.Resource) bool {
				return setup.Unregister(env, r.ResourceType, r.Name)
			})
			if err != nil {
				return err
			}
			return f.term.done(r, "Recipe %q for %s is no longer registered in environment %q.", r.Name, r.ResourceType, env.Name)
		}),
	}
	typeFlag(c, &of)
	return c
}

func typeFlag(c *cobra.Command, of *string) {
	c.Flags().StringVar(of, "resource-type", "", "type of the resources that the recipe provisions")
}

// published is what recipe publish answers.
type published struct {
	Target string `json:"target"`
	Digest string `json:"digest"`
}

func recipePublish(f *factory) *cobra.Command {
	var file string
	var ref oci.Reference
	var force bool
	c := &cobra.Command{
		Use: "publish --file FILE --target HOST/REPOSITORY:TAG", Short: "Push a template to a registry, for recipes to use", Args: cobra.NoArgs,
		Long: `Pushes a template (ARM JSON, or what bicep build makes of a Bicep module) to an OCI registry, in the form of a
Bicep module. Credentials are those that Docker keeps for you (docker login, or the file that DOCKER_CONFIG
names). The control plane is not asked: it reads the template when a recipe runs.`,
		Example: "  radial recipe publish --file redis.json --target registry.example.com/recipes/redis:1.0",
		RunE: func(c *cobra.Command, _ []string) error {
			template, err := readFile(file, f.term.In)
			if err != nil {
				return err
			}
			digest, err := oci.NewPublisher(nil).Publish(c.Context(), ref, template, force)
			if err != nil {
				return err
			}
			return f.term.done(published{ref.Path, digest}, "Published to %s, digest %s.", ref.Path, digest)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "the template, - for standard input")
	c.Flags().StringVar(&ref.Path, "target", "", "where to push it: HOST/REPOSITORY:TAG")
	c.Flags().BoolVar(&ref.PlainHTTP, "plain-http", false, "speak to the registry without TLS")
	c.Flags().BoolVar(&force, "force", false, "move a tag that stands for another template")
	required(c, "file", "target")
	return c
}
