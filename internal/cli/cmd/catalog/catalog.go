// Package catalog implements radial catalog.
package catalog

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/cli/access"
	"github.com/radial-project/radial/internal/cli/cmdutil"
	"github.com/radial-project/radial/internal/cli/exit"
	"github.com/radial-project/radial/internal/cli/resolve"
	"github.com/radial-project/radial/internal/cli/ui"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/core/identity"
)

const (
	manifestFormat = "manifest"
	schemaFormat   = "schema"
)

type options struct{ environment, namespace, recipe string }

// NewCommand returns radial catalog.
func NewCommand(f *cmdutil.Factory) *cobra.Command {
	var o options
	c := &cobra.Command{
		Use: "catalog [TYPE]", Aliases: []string{"catalogue"}, Short: "Show what you can request, and how", Args: cobra.MaximumNArgs(1),
		Long: `List the types that the environments offer, through their own recipes or through recipe packs.

With TYPE, print a Recipe object that requests it, the fields that most teams set, the annotation
that connects a workload to it, and the variables that the workload gets. -o wide adds all other
parameters, and -o manifest prints only the Recipe.
TYPE may be a product, such as postgres or redis.

-o schema prints a JSON Schema of the Recipes that are offered. Editors complete spec.parameters
with it, and radial validate --schema checks a chart against it without a sign-in.`,
		Example: `  radial catalog -e production
  radial catalog postgres
  radial catalog redis -o manifest > templates/redis.yaml
  radial catalog -e production -o schema > recipes.schema.json`,
		Annotations: cmdutil.Formats("wide", "name", manifestFormat, schemaFormat), ValidArgsFunction: f.CompleteArgs(cmdutil.CompleteTypes),
		RunE: f.Connected(func(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error { return o.run(ctx, cp, args) }),
	}
	f.EnvironmentFlag(c, &o.environment, "show only what this environment offers (default: all environments)")
	f.NamespaceFlag(c, &o.namespace, "show only what the environment of this namespace offers")
	c.Flags().StringVar(&o.recipe, "recipe", "", "with TYPE, the `name` of the recipe to request (default: \"default\", or the first)")
	return c
}

func (o options) run(ctx context.Context, cp *cmdutil.ControlPlane, args []string) error {
	if len(args) == 0 && (o.recipe != "" || cp.Term.Output == manifestFormat) {
		return exit.Usagef("--recipe and -o manifest need a type: run radial catalog TYPE")
	}
	environment, err := o.selectedEnvironment(ctx, cp.Names)
	if err != nil {
		return err
	}
	id, where := "", "any environment that you may read"
	if environment != "" {
		env, err := cp.Names.FindKind(ctx, resolve.Environment, resolve.AnyGroup, environment)
		if err != nil {
			return err
		}
		id, where = env.ParsedID.String(), fmt.Sprintf("environment %q", env.ParsedID.Name())
	}
	catalog, err := cp.API.Catalog(ctx, id, "", "")
	if err != nil {
		return err
	}
	for _, warning := range catalog.Warnings {
		fmt.Fprintln(cp.Term.Err, "Warning: "+ui.Printable(warning))
	}
	if cp.Term.Output == schemaFormat {
		return o.printSchema(ctx, cp, catalog, id, args)
	}
	if len(args) == 0 {
		return cp.Term.Show(listView(catalog, where))
	}
	name, err := findType(ctx, cp, catalog, args[0])
	if err == nil {
		catalog, err = o.example(ctx, cp, id, name)
	}
	switch {
	case err != nil:
		return err
	case catalog.Example == nil:
		return notOffered(ctx, cp, name, where)
	case cp.Term.Output == manifestFormat:
		for _, note := range catalog.Example.Notes {
			fmt.Fprintln(cp.Term.Err, "Note: "+ui.Printable(note))
		}
		_, err = fmt.Fprint(cp.Term.Out, catalog.Example.Manifest)
		return err
	}
	return cp.Term.Show(ui.View{Data: catalog, Text: exampleText(catalog.Types[0], catalog.Example, cp.Term.Wide), Names: []string{name}})
}

// selectedEnvironment returns the name or the id of the environment that the flags select, or "" for all.
func (o options) selectedEnvironment(ctx context.Context, names *resolve.Resolver) (string, error) {
	if o.namespace == "" || o.environment != "" {
		return o.environment, nil
	}
	ids, err := access.EnvironmentsOf(ctx, names, o.namespace)
	if err != nil {
		return "", err
	}
	if len(ids) > 1 {
		return "", exit.Usagef("namespace %s uses the environments %s: specify --environment",
			o.namespace, resolve.Resource{Environments: ids}.EnvironmentName())
	}

	names.Announce(ids[0])
	return ids[0], nil
}

func (o options) printSchema(ctx context.Context, cp *cmdutil.ControlPlane, c arm.Catalog, environment string, args []string) (err error) {
	if o.recipe != "" {
		return exit.Usagef("a schema has all recipes of a type: remove --recipe")
	}
	name := ""
	if len(args) > 0 {
		if name, err = findType(ctx, cp, c, args[0]); err != nil {
			return err
		}
	}

	schema, err := cp.API.CatalogSchema(ctx, environment, name)
	if err != nil {
		return err
	}
	out := json.NewEncoder(cp.Term.Out)
	out.SetIndent("", "  ")
	return out.Encode(schema)
}

// example returns the catalog of one type. Without an environment, it is that of the current one if that offers the type.
func (o options) example(ctx context.Context, cp *cmdutil.ControlPlane, environment, typeName string) (arm.Catalog, error) {
	current, err := cp.Names.ImpliedEnvironment(resolve.Filter{Environment: environment})
	if err != nil {
		return arm.Catalog{}, err
	}
	if current != "" {
		if catalog, err := cp.API.Catalog(ctx, current, typeName, o.recipe); err == nil && catalog.Example != nil {
			cp.Names.Announce(current)
			return catalog, nil
		}
	}
	return cp.API.Catalog(ctx, environment, typeName, o.recipe)
}

// findType prefers the offered types for a short name, and among those the one without a successor.
func findType(ctx context.Context, cp *cmdutil.ControlPlane, catalog arm.Catalog, name string) (string, error) {
	matches := slices.DeleteFunc(slices.Clone(catalog.Types), func(t arm.CatalogType) bool {
		return !strings.EqualFold(t.Name, name) && (t.Successor != "" || !resolve.IsType(name, t.Name))
	})
	if len(matches) == 1 {
		return matches[0].Name, nil
	}
	t, err := cp.Names.FindType(ctx, name)
	if !core.IsCode(err, core.CodeNotFound) {
		return t.Name, err
	}

	switch products := typesOfProduct(catalog, name); len(products) {
	case 0:
		return "", err
	case 1:
		return products[0], nil
	default:
		return "", exit.Usagef("%q may mean several types: specify one of %s", name, strings.Join(products, ", "))
	}
}

// synonyms maps the usual names of products to the start of their type's name.
var synonyms = map[string]string{
	"pg": "postgres", "psql": "postgres", "mariadb": "mysql", "mongodb": "mongo", "mssql": "sqlserver", "valkey": "redis",
	"bucket": "objectstorage", "s3": "objectstorage",
}

// typesOfProduct returns the offered types without a successor whose names begin with a word, such as postgres.
func typesOfProduct(catalog arm.Catalog, word string) (names []string) {
	word = strings.ToLower(word)
	for _, t := range catalog.Types {
		_, short, _ := strings.Cut(strings.ToLower(t.Name), "/")
		if t.Successor == "" && (strings.HasPrefix(short, word) || strings.HasPrefix(short, cmp.Or(synonyms[word], word))) {
			names = append(names, t.Name)
		}
	}
	return names
}

func notOffered(ctx context.Context, cp *cmdutil.ControlPlane, name, where string) error {
	if identity.IsType(name) {
		return core.Errorf(core.CodeNotFound, "%s is not in the catalog, because only Radial creates such resources: to get a role, connect a "+
			"workload to a resource. `radial recipe list` shows whether an environment has the recipe", name)
	}

	advice := "an administrator can offer it with radial recipe register"
	if all, err := cp.API.Catalog(ctx, "", name, ""); err == nil && all.Example != nil {
		advice = "it is offered in " + offeredIn(all.Types[0], environmentLabels(all.Types))
	}
	return core.Errorf(core.CodeNotFound, "%s has no recipe in %s: %s", name, where, advice)
}

// environmentLabels returns the names of environments by id. Namesakes also have their group.
func environmentLabels(types []arm.CatalogType) map[string]string {
	labels, count := map[string]string{}, map[string]int{}
	for _, t := range types {
		for _, o := range t.Offers {
			if labels[o.Environment] == "" {
				labels[o.Environment] = ui.NameFromID(o.Environment)
				count[labels[o.Environment]]++
			}
		}
	}
	for id, name := range labels {
		if count[name] > 1 {
			labels[id] = fmt.Sprintf("%s (group %s)", name, ui.GroupFromID(id))
		}
	}
	return labels
}

func offeredIn(t arm.CatalogType, labels map[string]string) string {
	var names []string
	for _, o := range t.Offers {
		names = append(names, labels[o.Environment])
	}
	slices.Sort(names)
	return strings.Join(names, ", ")
}

func recipeNames(offers ...arm.CatalogOffer) string {
	var names []string
	for _, o := range offers {
		names = append(names, o.Recipes...)
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func description(t arm.CatalogType) string {
	if t.Successor != "" {
		return "Prefer " + t.Successor + "."
	}
	line, _, _ := strings.Cut(strings.TrimSpace(t.Description), "\n")
	if sentence, _, more := strings.Cut(line, ". "); more {
		return sentence + "."
	}
	return line
}

func listView(catalog arm.Catalog, where string) ui.View {
	table := ui.NewTable("TYPE", "OFFERED IN", "RECIPES", "DESCRIPTION")
	table.Empty = fmt.Sprintf("Nothing is offered in %s. An administrator can add a recipe with radial recipe register.", where)
	table.Footer = "\nTo request one, run radial catalog TYPE."
	labels, names := environmentLabels(catalog.Types), []string{}
	for _, t := range catalog.Types {
		table.Add(t.Name, offeredIn(t, labels), recipeNames(t.Offers...), description(t))
		names = append(names, t.Name)
	}
	return ui.View{Data: catalog, Table: table, Names: names}
}
